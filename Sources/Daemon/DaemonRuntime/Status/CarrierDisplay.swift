package import Config
import DaemonAPI
import LinuxPlatform
package import PoolModel

/// Reports port carriers and links of unknown state, for the status and the log only.
///
/// It has its own netlink socket, separate from the engine's.
package struct CarrierDisplay: ~Copyable {
    private let networks: [HeartbeatNetwork]
    private let file: String
    private var monitor: CarrierMonitor?
    /// A ping target that has not answered by this time causes a warning.
    private let pingTargetsDue: MonotonicInstant

    /// Watches the ports of the configured networks, if netlink is available.
    package init(_ settings: DaemonSettings, now: MonotonicInstant) {
        networks = settings.heartbeat.networks
        file = settings.file
        monitor = try? CarrierMonitor(networks: networks.map(\.interfaces))
        pingTargetsDue = now + settings.timing.derived.firstPingWait
    }

    /// Updates the shared state and logs each new link warning.
    package mutating func show(on shared: DaemonSharedState, _ log: DaemonLog, now: MonotonicInstant) {
        _ = monitor?.observe()
        let states = monitor?.states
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
                warnings.append(SafetyWarnings.pingTargetUnheard(pingTarget, network))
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
