import AdminProtocol
import DaemonConfig
import LinuxPlatform
import PoolModel

/// Which physical ports have carrier, and which links say nothing, for status and log only: a netlink socket
/// of the bridge's own, apart from the engine's.
struct CarrierDisplay: ~Copyable {
    private let networks: [HeartbeatNetwork]
    private let file: String
    private var watch: CarrierWatch?
    /// A witness that has not answered by then is warned of.
    private let pingTargetsDue: MonotonicInstant

    /// A display of the ports of these networks; empty where netlink is not to be had.
    init(_ settings: DaemonSettings, now: MonotonicInstant) {
        networks = settings.heartbeat.networks
        file = settings.file
        watch = try? CarrierWatch(networks: networks.map(\.interfaces))
        pingTargetsDue = now + settings.timing.derived.networkTimeout * 2
    }

    /// Puts the present state on the board, and tells the log of each link that says nothing any more.
    mutating func show(on shared: DaemonSharedState, _ log: DaemonLog, now: MonotonicInstant) {
        _ = watch?.observe()
        let states = watch?.states
        let answers = shared.pingTargetAnswers
        var place = 0
        var warnings: [WarningReport] = []
        for (index, network) in networks.enumerated() {
            var carriers: [String: Bool] = [:]
            for port in network.interfaces {
                let state = states?[place]
                place += 1
                carriers[port] = state == .up
                if let state, let warning = warning(port, state, network) { warnings.append(warning) }
            }
            shared.note(carriers: carriers, of: index)
            if let pingTarget = network.pingTarget, answers[index] == nil, now > pingTargetsDue {
                warnings.append(SafetyWarnings.pingTargetUnheard(pingTarget, network, file))
            }
        }
        for warning in shared.replacePassing(warnings, of: .links) { log.weakened(warning) }
    }

    private func warning(_ port: String, _ state: PortState, _ network: HeartbeatNetwork) -> WarningReport? {
        switch state {
        case .missing: SafetyWarnings.portMissing(port, network, file)
        case .unused: SafetyWarnings.portUnused(port, network, file)
        case .down, .up: nil
        }
    }
}
