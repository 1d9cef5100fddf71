import Config
import LinuxPlatform
import PoolModel

/// A firewall front end whose rules the setup reads, and never changes.
enum Firewall: String, CaseIterable {
    case firewalld, ufw

    /// Heartbeats that a firewall must admit.
    struct Traffic {
        /// An address, or a network such as 10.0.0.0/24.
        var source: String
        var port: UInt16
        /// firewalld's zone; nil for the default one.
        var zone: String?
    }

    /// The command that admits the traffic, now and after a boot.
    func command(admitting traffic: Traffic) -> String {
        switch self {
        case .firewalld:
            let rule =
                "rule family=ipv\(traffic.source.contains(":") ? 6 : 4) source address=\(traffic.source)"
                + " port port=\(traffic.port) protocol=udp accept"
            return "firewall-cmd --permanent\(traffic.zone.map { " --zone=\($0)" } ?? "")"
                + " --add-rich-rule='\(rule)' && firewall-cmd --reload"
        case .ufw: return "ufw allow proto udp from \(traffic.source) to any port \(traffic.port)"
        }
    }

    /// Whether any rule in the output of `rules` could admit the UDP port, from whichever source.
    func mayAdmit(_ port: UInt16, rules: String) -> Bool {
        rules.split(separator: "\n").contains { line in
            let words = line.split { " ,\"=".contains($0) }
            switch self {
            case .firewalld:
                if words.first == "rule", !words.contains("accept") { return false }
                let isForAllPorts =
                    words.first == "rule" && !words.contains { ["port", "service", "protocol"].contains($0) }
                return words == ["target:", "ACCEPT"] || isForAllPorts
                    || words.contains("holdfast") && port == Firewall.profilePort
                    || !words.contains("tcp") && words.contains { Firewall.covers($0, port) }
            case .ufw:
                if words.starts(with: ["Default:", "allow"]) { return true }
                guard let action = words.firstIndex(where: { $0 == "ALLOW" || $0 == "LIMIT" }),
                    words.dropFirst(action + 1).first == "IN"
                else { return false }
                // ufw writes the protocol once, after a list of ports.
                let target = line.split(separator: " ").prefix { $0 != "ALLOW" && $0 != "LIMIT" }
                let ports = target.filter { !$0.hasSuffix("/tcp") }.flatMap { $0.split(separator: ",") }
                return words.first == "Anywhere" || ports.contains { Firewall.covers($0, port) }
            }
        }
    }

    /// The port in the profiles of integrations/firewall.
    private static let profilePort: UInt16 = 694

    /// Whether a word such as `694`, `600-700/udp` or `600:700/udp` includes the UDP port.
    private static func covers(_ word: Substring, _ port: UInt16) -> Bool {
        let range = word.hasSuffix("/udp") ? word.dropLast(4) : word
        let ends = range.split { $0 == "-" || $0 == ":" }.map { UInt16($0) }
        guard ends.count <= 2, let low = ends.first ?? nil, let high = ends.last ?? nil else { return false }
        return low <= port && port <= high
    }
}

/// What this host's firewall says.
extension Firewall {
    /// The rules in force; nil unless this firewall is active.
    private var rules: String? {
        switch self {
        case .firewalld:
            // One block for each zone.
            return HostSetup.output(of: "firewall-cmd", "--list-all-zones")?.split(separator: "\n\n").filter {
                let title = $0.prefix { !$0.isNewline }
                return title.contains("active") || title.contains("default")
            }.joined(separator: "\n")
        case .ufw:
            return HostSetup.output(of: "ufw", "status", "verbose").flatMap {
                $0.contains("Status: active") ? $0 : nil
            }
        }
    }

    /// One warning for each source of heartbeats that this host's firewall blocks.
    static func warnings(_ settings: DaemonSettings, _ own: OwnPorts?) -> [String] {
        allCases.flatMap { firewall -> [String] in
            guard let rules = firewall.rules else { return [] }
            let blocked = settings.heartbeat.networks.filter {
                !firewall.mayAdmit($0.bind.port, rules: rules)
            }
            return blocked.flatMap { network in
                let zone = network.interface(among: own).flatMap { interface in
                    firewall == .firewalld
                        ? HostSetup.output(of: "firewall-cmd", "--get-zone-of-interface=\(interface)") : nil
                }
                let subnet = Subnet(of: network.bind.address)
                let routed = network.peers.values.map(\.address).filter { !subnet.contains($0) }
                return (["\(subnet)"] + routed.map { "\($0)" }.sorted()).map { source in
                    let traffic = Traffic(
                        source: source,
                        port: network.bind.port,
                        zone: zone?.filter { !$0.isWhitespace }
                    )
                    return
                        "\(firewall) blocks UDP port \(traffic.port), so other hosts cannot join. To open it, run:\n"
                        + "               " + firewall.command(admitting: traffic)
                }
            }
        }
    }

    /// The commands that admit this host's heartbeats on a peer, whose firewall is not known.
    static func adviceForPeers(_ settings: DaemonSettings) -> String {
        let traffic = settings.heartbeat.networks.map {
            Traffic(source: "\(Subnet(of: $0.bind.address))", port: $0.bind.port)
        }
        return allCases.map { firewall in
            "\nWith \(firewall), run on each host of the pool:"
                + traffic.map { "\n  " + firewall.command(admitting: $0) }.joined()
        }.joined()
    }
}

/// The network in which one of this host's addresses lies.
private struct Subnet: CustomStringConvertible {
    private let address: NetworkAddress
    private let prefixLength: Int

    /// Only the address itself, if iproute2 does not tell its prefix.
    init(of address: NetworkAddress) {
        self.address = address
        let words = HostSetup.output(of: "ip", "-brief", "address", "show", "to", "\(address)")?.split(
            separator: "/"
        )
        prefixLength =
            words?.dropFirst().first.flatMap { Int($0.prefix(while: \.isNumber)) } ?? address.bytes.count * 8
    }

    private func masked(_ bytes: [UInt8]) -> [UInt8] {
        bytes.enumerated().map { $1 & ~(UInt8.max >> max(0, prefixLength - $0 * 8)) }
    }

    func contains(_ other: NetworkAddress) -> Bool { masked(other.bytes) == masked(address.bytes) }

    var description: String {
        "\(SocketAddress(bytes: masked(address.bytes), port: 0)?.host ?? "\(address)")/\(prefixLength)"
    }
}
