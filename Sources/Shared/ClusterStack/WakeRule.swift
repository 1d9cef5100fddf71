package import PoolModel

/// Decides when XAPI's monitor is woken, so that it need not wait for its next poll.
package struct WakeRule {
    /// Which role's monitor has something to do.
    package enum Call: Sendable {
        /// The liveset has changed.
        case coordinator
        /// XAPI is restarting as the coordinator, so the call can fail.
        case newCoordinator
        /// The master lock has changed hands.
        case supporter
    }

    /// How long a new coordinator's takeover may last.
    ///
    /// Its XAPI restarts, and then sleeps twice before it starts VMs. No event marks these moments.
    package static let takeOverTime = TimeSpan.seconds(90)
    private static let repeatInterval = TimeSpan.seconds(2)

    private var reported: (liveness: HostSet, master: HostIndex?)?
    private var lastHolder: HostIndex?
    private var repeats: (next: MonotonicInstant, until: MonotonicInstant)?

    package init() {}

    /// The call that is due; ask only while no earlier call runs.
    package mutating func call(liveness: HostSet, master: HostIndex?, own: HostIndex, now: MonotonicInstant)
        -> Call?
    {
        defer { (reported, lastHolder) = ((liveness, master), master ?? lastHolder) }
        // While HA is being enabled, XAPI asks by itself.
        guard let reported, let lastHolder else { return nil }
        guard master == own else { return master == reported.master ? nil : .supporter }
        if lastHolder != own { repeats = (now, now + WakeRule.takeOverTime) }
        if let due = repeats, now < due.until, now >= due.next {
            repeats?.next = now + WakeRule.repeatInterval
            return .newCoordinator
        }
        return liveness == reported.liveness ? nil : .coordinator
    }
}
