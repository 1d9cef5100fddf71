import ManagerAPI

/// Finds the storage that dies with one host of the pool.
struct ServingHosts {
    private var owners: [String: Set<Int>] = [:]
    private let own: Int
    private let floating: Set<String>

    /// `floating` is the pool's `floating-addresses`.
    init(_ reports: [Int: ManagerReport], own: Int, floating: String?) {
        self.own = own
        self.floating = Set((floating ?? "").split(separator: ",").map(String.init))
        for (row, report) in reports {
            for address in report.facts?.addresses ?? [] { owners[address, default: []].insert(row) }
        }
    }

    /// The row of the host that has all of `servers`; nil if there is none.
    func host(of servers: [StorageServerName]) -> Int? {
        let hosts = Set(
            servers.map { server -> Int? in
                // Ignore floating addresses and those that several hosts have, such as libvirt's bridge.
                guard !floating.contains(server.name), owners[server.name]?.count ?? 1 == 1 else {
                    return nil
                }
                return server.isOwn ? own : owners[server.name]?.first
            }
        )
        return hosts.count == 1 ? hosts.first ?? nil : nil
    }
}
