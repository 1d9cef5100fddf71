import Config
import PoolChange

extension DaemonSettings {
    /// The settings of lab1 in a pool with the profile `fast` and one network.
    static func sample(_ addresses: [String], network: String = "a") throws -> DaemonSettings {
        let names = addresses.indices.map { "lab\($0 + 1)" }
        let table = Dictionary(uniqueKeysWithValues: zip(names, addresses))
        var shared = PoolSettings(networks: [PoolSettings.Network(name: network, addresses: table)])
        shared.profile = "fast"
        let hosts = names.enumerated().map { PoolHost(row: $0, name: $1, publicKey: "", machine: 0) }
        var pool = PoolConfiguration(
            id: 7,
            settings: shared,
            hostCapacity: hosts.count,
            founder: hosts[0],
            key: ""
        )
        (pool.hosts, pool.rowsUsed) = (hosts, hosts.count)
        let own = "host.name = 'lab1'\nstatefile.path = '/srv/statefile'"
        return try DaemonSettings(toml: own, file: "h.toml", shared: pool)
    }
}
