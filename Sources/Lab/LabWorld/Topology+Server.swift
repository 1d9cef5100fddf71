import LabPlatform

/// The cables of a real server of the statefile.
extension Topology {
    /// Creates the server's namespace and its cables.
    func buildServer(_ storage: StorageNetwork) throws(LabError) {
        try Processes.run(ip, ["netns", "add", storage.namespace])
        // Both cables end at one switch. Each interface must answer ARP only for its own address, or an
        // unplugged portal would stay reachable.
        try Processes.run(
            ip,
            [
                "netns", "exec", storage.namespace, "/bin/sh", "-c",
                "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore && echo 2 >/proc/sys/net/ipv4/conf/all/arp_announce",
            ]
        )
        try batch(plan.switchNamespace, storage.cableBatch)
        try batch(storage.namespace, storage.serverBatch)
    }

    /// Adds a host's addresses on the server's networks.
    func connectStorage(_ host: Int, _ storage: StorageNetwork) throws(LabError) {
        try batch(plan.namespace(host), storage.hostBatch(host))
    }

    /// Pulls the cable of a portal at the switch, or plugs it in.
    func setPortal(_ portal: Int, isOut: Bool, _ storage: StorageNetwork) throws(LabError) {
        try batch(plan.switchNamespace, storage.setCable(of: portal, isOut: isOut))
    }

    /// Limits the bandwidth to a host on its storage cable; nil removes the limit.
    func slowStorage(_ host: Int, bitsPerSecond: Int64?) throws(LabError) {
        let port = LabLink.stor.port(host)
        let words =
            bitsPerSecond.map {
                ["qdisc", "replace", "dev", port, "root", "tbf", "rate", "\($0)", "burst", "4000"]
            }
            ?? ["qdisc", "del", "dev", port, "root"]
        try Processes.run(
            ip,
            ["netns", "exec", plan.switchNamespace, Topology.tool("tc", package: "iproute2")] + words
                + (bitsPerSecond == nil ? [] : ["limit", "300000"])
        )
    }
}
