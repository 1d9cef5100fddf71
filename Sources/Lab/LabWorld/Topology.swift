import LabPlatform

/// The namespaces of a lab, built with ip(8) and nft(8).
struct Topology {
    let plan: NetworkPlan
    let ip: String
    private let nft: String

    /// Fails when ip or nft is not installed.
    init(_ plan: NetworkPlan) throws(LabError) {
        self.plan = plan
        ip = try Topology.tool("ip", package: "iproute2")
        nft = try Topology.tool("nft", package: "nftables")
    }

    static func tool(_ name: String, package: String) throws(LabError) -> String {
        for directory in ["/usr/sbin", "/sbin", "/usr/bin", "/bin"]
        where FileTree.isExecutable("\(directory)/\(name)") {
            return "\(directory)/\(name)"
        }
        throw LabError("\(name) is not installed: the lab needs it; 'apt-get install \(package)'")
    }

    func batch(_ namespace: String, _ commands: String) throws(LabError) {
        try Processes.run(ip, ["-n", namespace, "-batch", "-"], input: commands)
    }

    /// Creates the switch and its bridges.
    func buildSwitch() throws(LabError) {
        try Processes.run(ip, ["netns", "add", plan.switchNamespace])
        try batch(plan.switchNamespace, plan.switchBatch)
        try apply(NetworkFaults())
    }

    /// Creates a host's namespace and cables.
    func connect(_ host: Int, faults: NetworkFaults) throws(LabError) {
        try Processes.run(ip, ["netns", "add", plan.namespace(host)])
        try batch(plan.switchNamespace, plan.cableBatch(host, pulled: faults.pulled(of: host)))
        try batch(plan.namespace(host), plan.hostBatch(host))
    }

    /// Removes a host's cables and namespace, and with them every socket and packet of its last incarnation.
    func disconnect(_ host: Int) {
        for link in LabLink.allCases {
            _ = try? Processes.run(ip, ["-n", plan.switchNamespace, "link", "del", link.port(host)])
        }
        _ = try? Processes.run(ip, ["netns", "del", plan.namespace(host)])
    }

    /// Applies the faults to the switch.
    ///
    /// Cables of powered-off hosts are skipped.
    func apply(_ faults: NetworkFaults, hosts: [Int] = []) throws(LabError) {
        try rule(faults.ruleset, in: plan.switchNamespace)
        let commands = hosts.flatMap { host in
            LabLink.allCases.map { link in
                "link set \(link.port(host)) \(faults.pulled.contains(LabPort(host, link)) ? "down" : "up")"
            }
        }
        if !commands.isEmpty { try batch(plan.switchNamespace, commands.joined(separator: "\n") + "\n") }
    }

    /// Loads nft(8) rules in a namespace.
    func rule(_ rules: String, in namespace: String) throws(LabError) {
        try Processes.run(ip, ["netns", "exec", namespace, nft, "-f", "-"], input: rules)
    }

    /// Removes every namespace whose name begins with `prefix`; returns whether there were any.
    @discardableResult
    static func removeAll(prefix: String) -> Bool {
        let names = FileTree.names(in: "/run/netns").filter { $0.hasPrefix(prefix) }
        guard !names.isEmpty, let ip = try? tool("ip", package: "iproute2") else { return false }
        for name in names { _ = try? Processes.run(ip, ["netns", "del", name]) }
        return true
    }
}
