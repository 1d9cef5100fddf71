import Simulator

/// A fault or repair of one heartbeat network; networks are numbered from 1.
package enum NetworkFault: String, CaseIterable, Sendable {
    /// The hosts' cables are pulled; applied to all hosts, this models a dead switch.
    case cut = "cut network {network} of {hosts}"
    /// Nothing gets in or out, the carrier stays.
    case silence = "silence network {network} of {hosts}"
    /// The network works again.
    case plug = "plug network {network} of {hosts}"

    /// Applies the fault or repair to one host; does nothing if the network does not exist.
    func strike(_ network: Int, of host: Int, in world: World) {
        guard (1...world.settings.network.count).contains(network) else { return }
        switch self {
        case .cut: world.cutNetwork(network - 1, of: host)
        case .silence: world.silenceNetwork(network - 1, of: host)
        case .plug: world.healNetwork(network - 1, of: host)
        }
    }

    /// Whether the fault is a repair.
    var isMending: Bool { self == .plug }
}
