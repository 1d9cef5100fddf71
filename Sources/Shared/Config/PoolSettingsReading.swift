import LinuxPlatform
package import PoolChange
import PoolModel

extension PoolSettings {
    /// Reads the pool's settings from TOML; `file` is its name for messages.
    ///
    /// Throws every mistake.
    package init(toml: String, file: String) throws(ConfigError) {
        var tree = try ConfigTree(toml: toml, file: file)
        let mistakes = ConfigMistakes()
        let root = ConfigReader(tree.values, at: "", mistakes: mistakes)
        self.init(networks: [])
        let timing = TimingSettings(reading: root.table("timing"))
        majorityLease = timing.majorityLease
        switch timing.choice {
        case .conservative: profile = "conservative"
        case .fast: profile = "fast"
        case .storageStallTolerance(let stall): stallNanoseconds = stall.nanoseconds
        case .standard, .xapi: break
        }
        read(heartbeat: root.table("heartbeat", isRequired: true))
        for section in ["policy", "fencing"] { _ = root.value(section) }
        root.close()
        guard mistakes.list.isEmpty else { throw ConfigError(file: file, mistakes: mistakes.list) }
        (tree["timing"], tree["heartbeat"]) = (nil, nil)
        other = tree.toml
        // The other sections are checked as the smallest possible host would read them.
        let name = networks.first?.addresses.keys.min() ?? ""
        var host = ConfigTree()
        host.set("statefile.path", toText: "/")
        host.set("host.name", toText: name)
        let founder = PoolHost(row: 0, name: name, publicKey: "", machine: 0)
        let candidate = PoolConfiguration(id: 1, settings: self, hostCapacity: 1, founder: founder, key: "")
        _ = try DaemonSettings(toml: host.toml, file: file, shared: candidate)
    }

    private mutating func read(heartbeat table: ConfigReader) {
        port = UInt16(
            table.integer("port", default: 694, in: 1...65535, "a UDP port that is free on every host")
        )
        var seen: Set<NetworkAddress> = []
        for inner in table.tables("network") {
            let network = Network(reading: inner, seen: &seen)
            if networks.contains(where: { $0.name == network.name }) {
                inner.complain("name", "another network has the same name")
            }
            networks.append(network)
        }
        if !(1...HeartbeatSettings.networkLimit).contains(networks.count) {
            table.complainHidden("network", "a pool has 1 to 4 heartbeat networks, not \(networks.count)")
        }
        table.close()
    }

    package var toml: String {
        var tree = (try? ConfigTree(toml: other, file: "")) ?? ConfigTree()
        func span(_ nanoseconds: Int64) -> ConfigValue {
            let milliseconds = nanoseconds / 1_000_000
            return .text(milliseconds % 1000 == 0 ? "\(milliseconds / 1000)s" : "\(milliseconds)ms")
        }
        tree["timing.majority-lease"] = span(majorityLease.nanoseconds)
        if let stallNanoseconds {
            tree["timing.storage-stall-tolerance"] = span(stallNanoseconds)
        } else {
            tree["timing.profile"] = .text(profile)
        }
        tree["heartbeat.port"] = .integer(Int(port))
        tree["heartbeat.network"] = .list(
            networks.map { network in
                var table: [String: ConfigValue] = ["name": .text(network.name)]
                table["addresses"] = .table(network.addresses.mapValues { .text($0) })
                table["ping-target"] = network.pingTarget.map { .text($0) }
                return .table(table)
            }
        )
        return tree.toml
    }
}

extension PoolSettings.Network {
    fileprivate init(reading table: ConfigReader, seen: inout Set<NetworkAddress>) {
        self.init(
            name: table.requiredText("name", "a name for messages, such as \"storage-a\""),
            addresses: [:]
        )
        if name.contains(where: { $0 == "." || $0.isWhitespace }) {
            table.complain("name", "must not hold a dot or a space")
        }
        let inner = table.table("addresses", isRequired: true)
        var first: NetworkAddress?
        for host in inner.allKeys {
            guard let text = inner.text(host) else { continue }
            guard let address = NetworkAddress(text), !address.isLinkLocal else {
                inner.complain(host, "must be a numeric IPv4 or IPv6 address that is not link-local")
                continue
            }
            if let obstacle = HeartbeatNetwork.obstacle(toPeer: address, first) {
                inner.complain(host, obstacle)
            } else if !seen.insert(address).inserted {
                inner.complain(host, "is used twice; each host needs its own address on each network")
            }
            first = first ?? address
            addresses[host] = address.description
        }
        if inner.allKeys.isEmpty { table.complainHidden("addresses", "needs the address of every host") }
        if let text = table.text("ping-target") {
            pingTarget = HeartbeatNetwork.address(text, "ping-target", table)?.description
        }
        table.close()
    }
}

extension HeartbeatSettings {
    /// This host's part of the pool's networks; `table` may name the ports below them.
    init(_ shared: PoolSettings?, own: String, reading table: ConfigReader) {
        _ = (table.value("port"), table.value("network"))
        let named = table.table("interfaces")
        table.close()
        guard let shared else { return }
        port = shared.port
        networks = shared.networks.compactMap { network in
            var peers = network.addresses.compactMapValues { AddressAndPort($0, defaultPort: shared.port) }
            guard let bind = peers.removeValue(forKey: own) else { return nil }
            return HeartbeatNetwork(
                name: network.name,
                bind: bind,
                interfaces: named.texts(network.name),
                findsPorts: named.value(network.name) == nil,
                pingTarget: network.pingTarget.flatMap { NetworkAddress($0) },
                peers: peers,
                owner: own
            )
        }
    }
}
