package import DaemonAPI
package import PoolModel

/// Tracks whether guests run here, from the manager's reports, the kernel and the permitted starts.
///
/// The history is a pure value. One source is enough for *running*. The manager and the kernel must agree on
/// *none*.
package struct GuestTracker: Equatable, Sendable {
    /// The manager's latest report; nil before the first.
    package private(set) var managerSays: Bool?
    /// Whether the guests' cgroup has processes; nil when none is configured or it cannot be read.
    package var isCgroupPopulated: Bool?
    /// Where the guests write, by the manager's latest report; nil while that is unknown.
    package var routes: WriteRoutes?
    /// Guests of the incarnation that this run resumes may still run, although nobody said so yet.
    package let mayHaveInherited: Bool
    /// Until when a start that was permitted may still happen; nil when none is open.
    package private(set) var permitUntil: MonotonicInstant?

    /// When the manager's report expires that none of the guests here belongs to the pool.
    private var othersOnlyUntil = MonotonicInstant.distantPast

    /// The manager's latest report on whether its VMs pass the gate.
    package private(set) var passage = GatePassage.unknown
    /// The manager's latest `passage` that was not `unknown`: a VM does not start before its disks are
    /// examined.
    package private(set) var settledPassage = GatePassage.unknown

    /// The lifetime of the manager's report that no guest here is the pool's; it repeats every 2 s.
    private static let reportLifetime = TimeSpan.seconds(6)

    /// Creates the history; set `mayHaveInherited` if this run resumes an incarnation of the same boot.
    package init(mayHaveInherited: Bool) { self.mayHaveInherited = mayHaveInherited }

    /// Records a report of the manager.
    ///
    /// The manager reports *running* from before it asks for a permit, so *none* also says that no start is
    /// pending ([ACT-1]).
    package mutating func managerReported(
        running: Bool,
        hasOnlyOthers: Bool = false,
        now: MonotonicInstant = .distantPast
    ) {
        managerSays = running
        othersOnlyUntil = hasOnlyOthers ? now + Self.reportLifetime : .distantPast
        if !running { permitUntil = nil }
    }

    /// The manager says whether the VMs that run or start here pass the gate ([GATE-1]).
    package mutating func setPassage(_ word: GatePassage?) {
        passage = word ?? .unknown
        if passage != .unknown { settledPassage = passage }
    }

    /// What the engine is to be told of the gate; nil for nothing.
    ///
    /// A VM that bypasses the gate overrules the monitor, which may have seen an older report.
    package func gateWord(monitorHolds holds: Bool?) -> Bool? {
        if case .bypasses = settledPassage { false } else { holds }
    }

    /// A start was permitted: a guest may run from now on.
    package mutating func permitted(until end: MonotonicInstant) {
        managerSays = true
        othersOnlyUntil = .distantPast
        permitUntil = max(end, permitUntil ?? end)
    }

    /// Undoes `permitted` when the permit is refused after all.
    package mutating func refused(since before: GuestTracker) {
        managerSays = before.managerSays
        permitUntil = before.permitUntil
        othersOnlyUntil = before.othersOnlyUntil
    }

    /// Whether a guest runs here, or may.
    package var mayRun: Bool { (managerSays ?? mayHaveInherited) || isCgroupPopulated == true }

    /// Whether a permit may still start a guest after every present one was stopped.
    package func mayStillStart(at now: MonotonicInstant) -> Bool {
        guard let permitUntil else { return false }
        return now < permitUntil
    }

    /// Whether no VM of the pool runs here, is being started, or has left a write behind ([LEAVE-5]).
    package func isEmpty(at now: MonotonicInstant) -> Bool {
        now < othersOnlyUntil || hasProvablyNone(at: now)
    }

    /// Whether no guest runs and none can start, which is as good as stopping them ([DEAD-2]).
    package func hasProvablyNone(at now: MonotonicInstant) -> Bool { !mayRun && !mayStillStart(at: now) }
}
