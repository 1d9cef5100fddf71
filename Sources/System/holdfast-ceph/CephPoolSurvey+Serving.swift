import CephAccess

extension CephPoolSurvey: ServedRequest {
    /// The part of `ceph osd dump` that is used.
    private struct OSDMap: Decodable {
        struct PoolEntry: Decodable {
            let poolName: String
            let size: Int
            let minSize: Int
        }
        struct OSDEntry: Decodable {
            /// `IP:PORT/NONCE`, with an IPv6 address in brackets.
            let publicAddr: String
        }
        let pools: [PoolEntry]
        let osds: [OSDEntry]
    }

    func answer(over ceph: CephConnection) throws(CephError) -> Answer {
        let map = try ceph.ask("osd dump", as: OSDMap.self)
        guard let found = map.pools.first(where: { $0.poolName == pool }) else { throw .noPool(pool) }
        try ceph.proveBlocklisting(pool: pool)
        guard let grace = ceph.setting("osd_heartbeat_grace").flatMap({ Int($0) }) else {
            throw CephError(.failed, "this librados does not know osd_heartbeat_grace")
        }
        let addresses = map.osds.map(\.publicAddr).map { text in
            String(text[..<(text.lastIndex(of: ":") ?? text.endIndex)]).filter { $0 != "[" && $0 != "]" }
        }
        return Answer(size: found.size, minSize: found.minSize, graceSeconds: grace, osdAddresses: addresses)
    }
}
