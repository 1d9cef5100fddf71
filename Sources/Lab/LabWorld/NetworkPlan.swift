/// A network of the lab.
package enum LabLink: String, Codable, Sendable, CaseIterable {
    /// Management; always carries heartbeats.
    case mgmt
    /// Storage; carries heartbeats where the lab has two heartbeat networks.
    case stor

    var number: Int { self == .mgmt ? 0 : 1 }
    var bridge: String { "br-\(rawValue)" }
    /// The host's end of its cable.
    package var interface: String { rawValue }
    /// The switch's end of a host's cable.
    package func port(_ host: Int) -> String { "\(rawValue)\(host)" }
}

/// Names and addresses of a lab's namespaces, and the texts that ip(8) builds them from.
///
/// Hosts count from 1.
package struct NetworkPlan: Sendable {
    package let id: String
    package let hostCount: Int

    package init(id: String, hostCount: Int) {
        self.id = id
        self.hostCount = hostCount
    }

    package init(_ plan: LabPlan) {
        self.init(id: plan.id, hostCount: plan.hostCount)
    }

    /// The namespace with both bridges.
    package var switchNamespace: String { "hfl-\(id)-sw" }

    /// A host's namespace.
    package func namespace(_ host: Int) -> String { "hfl-\(id)-lab\(host)" }

    /// Every namespace of the lab begins with this.
    package var namespacePrefix: String { "hfl-\(id)-" }

    /// The address for heartbeats of a host on a network, or of the switch (254).
    package func address(_ host: Int, on link: LabLink) -> String {
        "10.77.\(link.number).\(host)"
    }

    /// The address for ip(8).
    func added(_ host: Int, on link: LabLink) -> String {
        address(host, on: link) + "/24"
    }

    /// The MAC address stays the same across boots.
    ///
    /// Otherwise peers would send to the old address for many seconds.
    private func hardwareAddress(_ host: Int, on link: LabLink) -> String {
        "02:77:0\(link.number):00:00:\(host < 10 ? "0" : "")\(host)"
    }

    /// The commands for `ip -n SWITCH -batch -` that make the bridges.
    package var switchBatch: String {
        let bridges = LabLink.allCases.flatMap { link in
            [
                "link add \(link.bridge) type bridge stp_state 0 forward_delay 0 mcast_snooping 0",
                // A bridge would otherwise borrow a port's address, and lose it with that host's power.
                "link set \(link.bridge) address \(hardwareAddress(0, on: link))",
                "addr add \(added(254, on: link)) dev \(link.bridge)",
                "link set \(link.bridge) up",
            ]
        }
        return (["link set lo up"] + bridges).joined(separator: "\n") + "\n"
    }

    /// The commands for `ip -n SWITCH -batch -` that make a host's cables; pulled cables stay down.
    package func cableBatch(_ host: Int, pulled: Set<LabLink>) -> String {
        LabLink.allCases.flatMap { link in
            [
                "link add \(link.port(host)) type veth peer name \(link.interface) address "
                    + "\(hardwareAddress(host, on: link)) netns \(namespace(host))",
                "link set \(link.port(host)) master \(link.bridge)",
            ] + (pulled.contains(link) ? [] : ["link set \(link.port(host)) up"])
        }.joined(separator: "\n") + "\n"
    }

    /// The commands for `ip -n HOST -batch -` that set up the host's side.
    package func hostBatch(_ host: Int) -> String {
        let links = LabLink.allCases.flatMap { link in
            ["addr add \(added(host, on: link)) dev \(link.interface)", "link set \(link.interface) up"]
        }
        return (["link set lo up"] + links).joined(separator: "\n") + "\n"
    }
}
