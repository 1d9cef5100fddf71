import DaemonAPI
import DaemonRules
import LivesetEngine
import PoolModel

/// The line that `systemctl status` shows.
enum ServiceText {
    /// Shows phase, view, members, master and the lowest recent lease, but nothing that changes every turn.
    static func status(
        _ status: EngineStatus?,
        hosts: [String],
        stop: StopStep?,
        leastLease: TimeSpan? = nil
    ) -> String {
        guard let status else { return "starting" }
        let name = RowNames(hosts).name
        var text = PhaseWord(status.phase).rawValue
        if status.view.epoch != .zero {
            text += ", view \(status.view.epoch) \(PoolStateWord(status.view.state).rawValue)"
            text += ": \(status.view.members.map(name).joined(separator: " "))"
            if let master = status.view.master { text += ", master \(name(master))" }
        }
        if let leastLease { text += ", lease \(leastLease)" }
        if status.watchdog == nil { text += ", disarmed" }
        if let obstacle = status.joinObstacle { text += ", waits: \(JoinObstacleWord(obstacle).rawValue)" }
        switch stop {
        case .refuse: text += "; does not stop while guests run here"
        case .askToLeave, .wait: text += "; is leaving"
        case .exit, nil: break
        }
        return text
    }
}
