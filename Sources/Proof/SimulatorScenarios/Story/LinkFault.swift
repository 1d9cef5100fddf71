import Simulator

/// A fault or repair of the links between two sets of hosts, on all networks.
package enum LinkFault: String, CaseIterable, Sendable {
    /// Datagrams from the first to the second are lost; the other direction is left alone.
    case cut = "cut link from {hosts} to {hosts}"
    /// The datagrams arrive again.
    case plug = "plug link from {hosts} to {hosts}"
    /// No host of the first hears one of the second, and the other way round; carriers stay.
    case split = "split {hosts} from {hosts}"
    /// The two groups of hosts hear each other again.
    case join = "join {hosts} with {hosts}"
    /// Datagrams from the first to the second are queued.
    case clog = "clog link from {hosts} to {hosts}"
    /// All queued datagrams arrive at once.
    case unclog = "unclog link from {hosts} to {hosts}"

    /// Applies the fault or repair between two hosts.
    func strike(_ one: Int, _ other: Int, in world: World) {
        switch self {
        case .cut: world.cutLink(from: one, to: other)
        case .plug: world.healLink(from: one, to: other)
        case .split: world.cutLinks(between: one, and: other)
        case .join: world.healLinks(between: one, and: other)
        case .clog: world.clogLink(from: one, to: other)
        case .unclog: world.unclogLink(from: one, to: other)
        }
    }

    /// Whether the fault is a repair.
    var isMending: Bool {
        switch self {
        case .plug, .join, .unclog: true
        case .cut, .split, .clog: false
        }
    }
}
