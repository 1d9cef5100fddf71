package import DaemonAPI
package import FailoverPlanner
package import PoolModel

/// The daemon of this host, as the service loop sees it.
///
/// One thread uses it; every call may block up to its timeout.
package protocol ServiceDaemonPort: AnyObject {
    func liveset() throws(DaemonFailure) -> LivesetSnapshot
    func status() throws(DaemonFailure) -> StatusReport
    func incarnations() throws(DaemonFailure) -> IncarnationsReport
    func events(since: UInt64) throws(DaemonFailure) -> EventsReport
    /// Hands over the fence agents' proof that a removed host is off ([DEAD-4]).
    func confirm(_ proof: ConfirmRemovedOffCommand) throws(DaemonFailure)
    /// Asks for high availability to be switched on.
    func enable(by: String) throws(DaemonFailure)
    /// Returns the daemon's sentence.
    func order(_ command: some DaemonOrder) throws(DaemonFailure) -> String
}

/// The clocks of the host, and its worker threads.
///
/// No call blocks.
package protocol WorkPort: AnyObject {
    func now() -> MonotonicInstant
    /// Milliseconds since 1970. No safety rule depends on them.
    var wallMilliseconds: Int64 { get }
    /// Begins a job, which no other job delays; it ends with one result.
    func begin(_ job: ServiceJob)
    /// Kills the program of an agent's call.
    func cancel(call id: Int)
    /// The results since the last call.
    func consumeResults() -> [ServiceJob.Result]
}

/// Where events and incidents go.
///
/// No call blocks.
package protocol AlertPort: AnyObject {
    var hasReceivers: Bool { get }
    /// How long the pool must be without problems before an incident is resolved.
    var resolveAfter: TimeSpan { get }
    /// Keeps an event for `holdfast events`.
    func show(_ event: EventReport)
    /// Writes an event to the journal.
    func log(_ event: EventReport)
    func runHooks(for event: EventReport)
    /// Takes the present incidents for the receivers.
    func submit(_ incidents: [Incident], isSender: Bool)
}

/// What the service loop shares with the manager's loop and the control socket.
///
/// No call blocks.
package protocol ServiceSharedPort: AnyObject {
    /// What the manager's loop has published last.
    var view: ManagerView { get }
    /// What the planner said of the pool last; nil before its first answer.
    var outlook: PoolOutlook? { get }
    /// What operators have planned since the last call; nil cancels a plan.
    func consumeRearmingPlans() -> [RearmingPlan?]
    func publish(_ view: ServiceView)
}
