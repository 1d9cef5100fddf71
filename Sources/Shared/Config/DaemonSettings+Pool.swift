import ByteFormat
package import LinuxPlatform
package import MessageAuthentication
package import PoolChange
import PoolModel
import Statefile
package import StatefileLayout

// The settings of a host whose pool has its configuration on the statefile.
extension DaemonSettings {
    /// This host's copies of the pool configuration.
    package var configurations: ConfigurationDirectory { ConfigurationDirectory(paths.stateDirectory) }

    /// The `PoolHost.identity` of this host, which is new in each pool that it joins; empty without a pool.
    package var hostIdentity: String { pool?.host(named: host.name)?.identity ?? "" }

    /// Where this host's root puts fence agents of its own.
    package var agentDirectory: String { file[..<(file.lastIndex(of: "/") ?? file.startIndex)] + "/agents" }

    mutating func attach(_ shared: PoolConfiguration?, ownText: String, _ mistakes: ConfigMistakes) {
        (pool, self.ownText) = (shared, ownText)
        guard let shared else { return }
        statefile.source.hostRow = shared.host(named: host.name)?.row
        guard statefile.source.hostRow == nil || heartbeat.networks.isEmpty else { return }
        let names = shared.hosts.map(\.name)
        var problem = "is not a host of the pool, which has: \(names.joined(separator: ", "))"
        if let near = NearestWord.of(host.name, among: names) { problem += "; did you mean '\(near)'?" }
        mistakes.add("host.name", .text(host.name), problem)
    }

    /// The settings that this host has with another pool configuration.
    package func with(_ shared: PoolConfiguration) throws(ConfigError) -> DaemonSettings {
        var settings = try DaemonSettings(toml: ownText, file: file, shared: shared)
        if statefile.movedFrom != nil { settings.statefile.move(to: statefile.source.address) }
        return settings
    }

    /// `header` with the hosts and times of the pool configuration, if there is one.
    package func naming(_ header: StatefileHeader) -> StatefileHeader {
        guard let pool, header.geometry.hasConfiguration else { return header }
        return header.naming(
            pool.names,
            largestD: pool.largestD,
            majorityLease: pool.largestMajorityLease,
            timing: pool.settings.choice
        )
    }

    /// Whether a daemon that started with these settings must restart to use `other` fully.
    ///
    /// Hosts, addresses and keys change without a restart.
    package func needsRestart(for other: DaemonSettings) -> Bool {
        func links(_ settings: DaemonSettings) -> [[String]] {
            settings.heartbeat.networks.map { network in
                network.interfaces + (network.pingTarget.map { ["\(network.bind) to \($0)"] } ?? [])
            }
        }
        return timing != other.timing || pool?.largestD != other.pool?.largestD || policy != other.policy
            || pool?.largestMajorityLease != other.pool?.largestMajorityLease || fencing != other.fencing
            || links(self) != links(other)
    }

    /// The heartbeat networks, with each peer in the row that `names` gives it.
    package func endpoints(_ names: [String]) -> [NetworkEndpoint] {
        heartbeat.networks.compactMap { network in
            guard let bind = SocketAddress(network.bind) else { return nil }
            var peers: [HostIndex: SocketAddress] = [:]
            for (name, endpoint) in network.peers {
                if let row = names.firstIndex(of: name) { peers[HostIndex(row)] = SocketAddress(endpoint) }
            }
            return NetworkEndpoint(name: network.name, bind: bind, peers: peers)
        }
    }

    /// The pool's keys, from the pool configuration, or under XAPI from the key file.
    package func keys() throws(ConfigError) -> KeySet {
        guard xapi == nil else { return try KeySet(contentsOf: keyFile) }
        guard let keys = pool.flatMap({ KeySet($0.keys) }) else {
            throw ConfigError(configurations.path, "holds no valid key")
        }
        return keys
    }

    /// This host's own keys, which open the pool configuration.
    package func hostKeys() throws(ConfigError) -> HostKeys {
        let path = keyFile
        guard SmallFile.exists(path) else {
            throw ConfigError(
                path,
                "this host's key is missing; restore it, or run 'holdfast pool join --replace'"
            )
        }
        return try HostKeys(contentsOf: path)
    }
}

extension KeySet {
    /// The keys of a pool configuration; nil if they are malformed.
    package init?(_ secrets: PoolSecrets) {
        self.init(
            current: HexDigits.bytes(secrets.current) ?? [],
            previous: secrets.other.map { HexDigits.bytes($0) ?? [] },
            kept: Set(secrets.kept.compactMap { UInt128($0, radix: 16) })
        )
    }

    /// The keys of a key file.
    package init(contentsOf path: String) throws(ConfigError) {
        let found = try PoolKeys(contentsOf: path)
        guard let keys = KeySet(current: found.current, previous: found.previous) else {
            throw ConfigError(path, "a key is all zeros; make one with 'openssl rand -hex 32'")
        }
        self = keys
    }
}

extension SocketAddress {
    /// The address of a configured endpoint.
    package init?(_ endpoint: AddressAndPort) {
        self.init(bytes: endpoint.address.bytes, port: endpoint.port, zone: endpoint.address.zone)
    }
}

extension ConfigError {
    /// A problem with the file as a whole.
    package init(_ file: String, _ problem: String) {
        self.init(file: file, mistakes: [ConfigMistake(key: "", value: nil, problem: problem)])
    }
}

extension HostSettings {
    /// A hash of the machine-id; 0 where there is none.
    package var machine: UInt64 { HostSettings.machine(machineIDFile) }

    /// A hash of the machine-id in `file`; 0 where there is none.
    package static func machine(_ file: String) -> UInt64 {
        guard let line = SmallFile.firstLine(of: file), !line.isEmpty else { return 0 }
        // The id itself stays on the host. Bit 32 keeps the hash from being 0.
        let id = Array(line.utf8)
        return 1 << 32 | UInt64(CRC32C.checksum(of: id.span))
    }
}
