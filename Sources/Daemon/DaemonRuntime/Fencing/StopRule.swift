import LivesetEngine
import PoolModel

/// What the daemon does next about a request to stop (SIGTERM, SIGINT).
enum StopStep: Equatable, Sendable {
    /// Nothing here needs the daemon: exit.
    case exit
    /// Ask the engine to leave the liveset, then check again.
    case askToLeave
    /// The host is leaving: check again.
    case wait
    /// Guests run here: the daemon keeps guarding them and logs the refusal.
    case refuse
}

/// Whether the daemon may stop ([LEAVE-1]): never with guests, never with an armed watchdog.
///
/// The rule is pure. It is evaluated with each new status until it returns `exit`.
enum StopRule {
    /// `isArmed` is true while the fence loop reports an open watchdog.
    static func step(status: EngineStatus?, isArmed: Bool, hasGuests: Bool, hasAskedToLeave: Bool) -> StopStep
    {
        guard let status else { return isArmed ? .wait : .exit }
        switch status.phase {
        case .member, .leaving:
            // A disabled view disarms the host, which reports itself as a member until then.
            if hasGuests && !(status.view.state == .disabled) { return .refuse }
            return hasAskedToLeave ? .wait : .askToLeave
        case .empty, .joining, .left, .fenced, .unguarded, .quarantined, .disabled:
            return isArmed ? .wait : .exit
        }
    }
}
