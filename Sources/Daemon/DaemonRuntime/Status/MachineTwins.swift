import Control
import DaemonAPI
import Health
import LivesetEngine
import PoolModel

/// Names the hosts that have this host's machine-id: one disk was cloned for both ([INC-2]).
enum MachineTwins {
    /// Keeps the warning in the status while there is such a host, and logs a new one.
    static func show(
        _ status: EngineStatus?,
        _ hosts: [String],
        on shared: DaemonSharedState,
        _ log: DaemonLog
    ) {
        let names = status.map { twins(in: $0) }?.map { hosts[$0.row] } ?? []
        let warnings = names.isEmpty ? [] : [warning(names)]
        for warning in shared.replacePassing(warnings, of: .clones) { log.weakened(warning) }
    }

    /// The other hosts whose slots show the machine-id of this one.
    static func twins(in status: EngineStatus) -> HostSet {
        let own = status.peers[status.own].origin.machine
        var twins = HostSet()
        for row in 0..<HostIndex.limit where own != 0 && row != status.own.row {
            let host = HostIndex(row)
            if status.peers[host].origin.machine == own { twins.insert(host) }
        }
        return twins
    }

    private static func warning(_ names: [String]) -> Condition {
        Condition(.sameMachineID, ["hosts": names.joined(separator: ", ")])
    }
}
