import PoolModel

// Networks with a fixed list of peers, which only XAPI's pools have.
extension HeartbeatSettings {
    /// The maximum number of networks in the protocol.
    static let networkLimit = 4

    /// Reads the networks that come after XAPI's own, `first`.
    init(reading table: ConfigReader, own: String, first: HeartbeatNetwork) {
        (networks, port) = ([first], first.bind.port)
        let limit = HeartbeatSettings.networkLimit - networks.count
        var names = Set(networks.map(\.name))
        var binds = Set(networks.map(\.bind))
        for inner in table.tables("network") {
            guard let network = HeartbeatNetwork(reading: inner, port: port, own: own) else { continue }
            if !names.insert(network.name).inserted {
                inner.complain(
                    "name",
                    "another network has the same name; names must differ, for messages and status"
                )
            }
            if !binds.insert(network.bind).inserted {
                inner.complain(
                    "bind",
                    "another network binds the same address; one socket cannot serve two networks"
                )
            }
            networks.append(network)
        }
        if case .list(let list)? = table.value("network"), list.count > limit {
            table.complain(
                "network",
                "\(list.count) networks; at most \(limit) are supported"
            )
        }
        table.close()
    }
}

extension HeartbeatNetwork {
    init?(reading table: ConfigReader, port: UInt16, own: String) {
        name = table.requiredText("name", "a name for messages, such as \"storage-a\"")
        interfaces = table.texts("interfaces")
        let bindText = table.requiredText("bind", "this host's own address on the network")
        let bindAddress = HeartbeatNetwork.address(bindText, "bind", table)
        if bindAddress?.isUnspecified == true {
            table.complain(
                "bind",
                "must be one address of this host: with a wildcard the networks cannot be told apart"
            )
        }
        pingTarget = table.text("ping-target").flatMap {
            HeartbeatNetwork.address($0, "ping-target", table, likeBind: bindAddress)
        }
        let inner = table.table("peers")
        peers = HeartbeatNetwork.peers(reading: inner, port: port, own: own, like: bindAddress)
        table.close()
        guard let bindAddress else { return nil }
        bind = AddressAndPort(address: bindAddress, port: port)
        if peers.isEmpty, inner.allKeys.isEmpty {
            table.complain("peers", "at least one peer is needed, such as lab2 = \"10.77.0.2\"")
        }
    }

    /// Parses an address; reports a mistake and returns nil if it is invalid.
    ///
    /// A link-local address without a zone gets the zone of the bind address.
    static func address(
        _ text: String,
        _ key: String,
        _ table: ConfigReader,
        likeBind bind: NetworkAddress? = nil
    ) -> NetworkAddress? {
        guard !text.isEmpty else { return nil }
        guard let address = NetworkAddress(withZone: text) else {
            table.complain(
                key,
                "must be a numeric IPv4 or IPv6 address; names are not resolved, fencing must not wait for DNS"
            )
            return nil
        }
        let completed = address.completed(by: bind)
        if let obstacle = completed.obstacle { table.complain(key, obstacle) }
        return completed
    }

    private static func peers(
        reading table: ConfigReader,
        port: UInt16,
        own: String,
        like bind: NetworkAddress?
    ) -> [String: AddressAndPort] {
        var peers: [String: AddressAndPort] = [:]
        for name in table.allKeys {
            guard let text = table.text(name) else { continue }
            guard name != own else {
                table.complain(name, "is this host itself; list the other hosts only")
                continue
            }
            guard var endpoint = AddressAndPort(text, defaultPort: port) else {
                table.complain(
                    name,
                    "must be a numeric address, with a port if it differs: \"10.77.0.2\", \"[fd00::2]:694\""
                )
                continue
            }
            endpoint.address = endpoint.address.completed(by: bind)
            if let obstacle = obstacle(toPeer: endpoint.address, bind) {
                table.complain(name, obstacle)
            } else if endpoint.address == bind, endpoint.port == port {
                table.complain(name, "is the network's bind address, which is this host's own")
            }
            if let twin = peers.first(where: { $0.value == endpoint }) {
                table.complain(name, "is the same address as that of \(twin.key); each host has its own")
            }
            peers[name] = endpoint
        }
        return peers
    }

    static func obstacle(toPeer address: NetworkAddress, _ bind: NetworkAddress?) -> String? {
        if let obstacle = address.obstacle { return obstacle }
        if address.isUnspecified { return "is not a host address" }
        guard let bind else { return nil }
        if bind.isIPv6 != address.isIPv6 {
            return "is not of the same kind (IPv4, IPv6) as the network's bind address \(bind)"
        }
        if address.isLinkLocal != bind.isLinkLocal || address.zone != bind.zone {
            return
                "cannot be reached from the network's bind address \(bind): link-local addresses (fe80::) of"
                + " one network must all use the same interface"
        }
        return nil
    }
}

extension NetworkAddress {
    /// Gives a link-local address without a zone the zone of `other`.
    func completed(by other: NetworkAddress?) -> NetworkAddress {
        isLinkLocal && zone == nil ? behind(other?.zone) : self
    }

    /// Why no socket could be bound to the address, or send to it; nil when one could.
    var obstacle: String? {
        if isGroup { return "is a multicast or broadcast address; each host needs its own" }
        if let plain = mappedVersion4 { return "is an IPv4 address: write \"\(plain)\"" }
        if isLinkLocal, zone == nil {
            return "is link-local, so it needs the name of a local interface: \"fe80::1%eth0\""
        }
        if !isLinkLocal, let zone {
            return "has a zone, '%\(zone)', which only link-local addresses (fe80::) have; leave it out"
        }
        return nil
    }
}
