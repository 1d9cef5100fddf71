import DaemonAPI
import FailoverPlanner
import PoolModel

/// What all deciders of the service loop see in one turn.
struct ServiceSnapshot {
    /// What the manager's loop has published last, with the newest liveset that either loop knows.
    var view: ManagerView
    /// The requests to hosts that stand.
    var tasks: [HostRequest] = []
    @Boxed var outlook: PoolOutlook?
    /// What the daemon said at the last look; nil if it did not answer.
    @Boxed var status: StatusReport?
    /// Why `status` is nil.
    var statusError = "it was not asked yet"
    /// Why the daemon did not report the pool's hosts when it was last asked.
    var incarnationsError: String?
    var hasReceivers = false
    var resolveAfter = TimeSpan.zero
    var now = MonotonicInstant.distantPast
    var wallSeconds: Int64 = 0

    init(_ view: ManagerView) { self.view = view }
}
