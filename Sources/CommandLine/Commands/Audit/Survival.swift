import Config
import DaemonAPI
import LinuxPlatform
import Statefile

/// Which outage a host with VMs survives, from its cables and the pool's times.
struct Survival: Equatable {
    /// The physical ports below each heartbeat network.
    var networks: [[String]]
    /// The physical ports towards the statefile; empty if they are unknown.
    var storage: [String]
    var hostCount: Int
    var limits: OutageLimits
    /// Nil before the host's daemon runs.
    var isGated: Bool?

    var message: String {
        let (ports, both) = (Set(networks.flatMap(\.self)), "\(limits.bothSeconds) s")
        let alone = limits.storageSeconds.map { "\($0) s" } ?? "any time"
        let without = "\(alone) without its storage\(hostCount == 1 ? " in a pool of two" : "")"
        guard ports.count <= 1 else {
            return "a host survives the loss of any one heartbeat cable or switch, and \(without)"
        }
        guard storage.isEmpty || Set(storage) != ports else {
            if isGated == true, let gated = limits.gated {
                return
                    "a host survives \(gated.bothSeconds) s without its only cable; the switch may be away for"
                    + " \(gated.isolationSeconds) s, because all hosts wait behind their gates"
            }
            return "a host survives \(both) without its only cable; if the switch is away for longer, as in a"
                + " reboot, every host with VMs is reset"
                + (isGated == nil ? " unless it can use the gate" : "")
        }
        return "a host survives \(limits.cableSeconds) s without its heartbeat cable, and \(without)"
            + (storage.isEmpty ? "; if one cable carries both, only \(both)" : "; a switch may reboot")
    }
}

extension Survival {
    /// Describes this host from its settings, before its daemon runs.
    init(_ settings: DaemonSettings, own: OwnPorts?) {
        let towards = own?.interfaces(towards: settings.statefile.source.address.servers) ?? []
        let hostCount = 1 + (settings.heartbeat.networks.first?.peers.count ?? 0)
        self.init(
            networks: settings.heartbeat.networks.map { $0.ports(among: own) ?? [] },
            storage: towards.flatMap { PhysicalPorts.below($0) },
            hostCount: hostCount,
            limits: settings.outageLimits(hostCount: hostCount)
        )
    }
}
