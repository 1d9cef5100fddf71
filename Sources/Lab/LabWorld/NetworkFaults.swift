/// The end of a host's cable at the switch.
package struct LabPort: Hashable, Codable, Sendable, Comparable, CustomStringConvertible {
    /// The host, from 1.
    package var host: Int
    package var link: LabLink

    package init(_ host: Int, _ link: LabLink) {
        self.host = host
        self.link = link
    }

    /// The port's name at the switch.
    package var description: String { link.port(host) }

    package static func < (left: LabPort, right: LabPort) -> Bool { left.description < right.description }
}

/// The direction from one host to another.
package struct LabDirection: Hashable, Codable, Sendable, Comparable {
    /// The sender, from 1.
    package var from: Int
    /// The receiver, from 1.
    package var to: Int

    package init(from: Int, to: Int) {
        self.from = from
        self.to = to
    }

    package static func < (left: LabDirection, right: LabDirection) -> Bool {
        (left.from, left.to) < (right.from, right.to)
    }
}

/// The current network faults, from which the switch's rules are derived.
package struct NetworkFaults: Equatable, Codable, Sendable {
    /// Unplugged cables: the host sees no carrier.
    package var pulled: Set<LabPort> = []
    /// Ports that drop all traffic while the link stays up.
    package var silent: Set<LabPort> = []
    /// Percent of frames lost at a port, each way.
    package var loss: [LabPort: Int] = [:]
    /// Directions in which all traffic is dropped, on every network.
    package var oneWay: Set<LabDirection> = []

    package init() {}

    package var isEmpty: Bool { self == NetworkFaults() }

    /// The unplugged cables of one host.
    package func pulled(of host: Int) -> Set<LabLink> { Set(pulled.filter { $0.host == host }.map(\.link)) }

    /// Repairs all faults of one host.
    package mutating func repair(host: Int) {
        pulled = pulled.filter { $0.host != host }
        silent = silent.filter { $0.host != host }
        loss = loss.filter { $0.key.host != host }
        oneWay = oneWay.filter { $0.from != host && $0.to != host }
    }

    /// Repairs all faults of one port.
    package mutating func repair(port: LabPort) {
        pulled.remove(port)
        silent.remove(port)
        loss[port] = nil
    }

    /// For `nft -f -` in the switch's namespace: the whole table, replaced in one step.
    package var ruleset: String {
        var rules: [String] = []
        for direction in oneWay.sorted() {
            for link in LabLink.allCases {
                rules.append(
                    "iifname \"\(link.port(direction.from))\" oifname \"\(link.port(direction.to))\" "
                        + "counter drop"
                )
            }
        }
        for port in silent.sorted() {
            rules += ["iifname \"\(port)\" counter drop", "oifname \"\(port)\" counter drop"]
        }
        for (port, percent) in loss.sorted(by: { $0.key < $1.key }) {
            rules.append("iifname \"\(port)\" numgen random mod 100 < \(percent) counter drop")
            rules.append("oifname \"\(port)\" numgen random mod 100 < \(percent) counter drop")
        }
        func chain(_ hook: String, _ rules: [String]) -> String {
            let lines = ["type filter hook \(hook) priority 0; policy accept;"] + rules
            return "  chain \(hook) {\n" + lines.map { "    \($0)\n" }.joined() + "  }\n"
        }
        // The switch itself is the ping target. That traffic passes its input and output chains.
        let input = rules.filter { !$0.contains("oifname") }
        let output = rules.filter { !$0.contains("iifname") }
        return "table bridge lab {}\ndelete table bridge lab\ntable bridge lab {\n" + chain("forward", rules)
            + chain("input", input) + chain("output", output) + "}\n"
    }

    /// A description of each fault.
    package var messages: [String] {
        pulled.sorted().map { "cable \($0) pulled" } + silent.sorted().map { "port \($0) silent" }
            + loss.sorted { $0.key < $1.key }.map { "port \($0.key) loses \($0.value) %" }
            + oneWay.sorted().map { "all traffic is dropped from lab\($0.from) to lab\($0.to)" }
    }
}
