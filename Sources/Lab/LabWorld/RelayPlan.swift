/// The addresses of a lab in loopback mode, where every host sends to the relay.
struct RelayPlan: Sendable {
    private let third: Int
    let hostCount: Int

    init(_ plan: LabPlan) {
        // Two labs usually get different third bytes. If they collide, binding fails with a clear error.
        third = 1 + Int(plan.id.utf8.reduce(UInt32(7)) { ($0 &* 31 &+ UInt32($1)) % 247 })
        hostCount = plan.hostCount
    }

    /// Where a host listens.
    func address(_ host: Int, on link: LabLink) -> String { "127.\(10 + link.number).\(third).\(host)" }

    /// The relay's own address on a network.
    func relay(_ link: LabLink) -> String { "127.\(10 + link.number).\(third).100" }

    /// The relay port for traffic from one host to another.
    func port(from: Int, to: Int) -> Int { 7800 + from * 16 + to }

    /// The peer address in a host's configuration.
    func endpoint(from: Int, to: Int, on link: LabLink) -> String {
        "\(relay(link)):\(port(from: from, to: to))"
    }
}
