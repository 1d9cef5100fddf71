package import NodeRuntime
package import PoolModel
import Synchronization

/// The storage thread's report on the statefile, for the log and the status.
package final class StatefileProgress: Sendable {
    package struct Content: Sendable, Equatable {
        /// Whether the path is open.
        package var isOpen = false
        /// The properties found by the last `open`; nil before the first.
        package var facts: DeviceFacts?
        /// What went wrong last; nil after a round without errors.
        package var error: StatefileError?
        /// Why VIEW-3's late-write wait continues; nil once it is over.
        package var lateWriteWait: StaleWriteGuard.Obstacle?
        /// A storage path on which a delayed write of this run may still land; ballot writes wait while it is
        /// set.
        package var openPath: String?
        /// How often the path was opened again after an error.
        package var reopenCount = 0

        /// Whether the page cache is bypassed.
        package var isDirect: Bool { facts?.isDirect == true }
    }

    /// What the storage thread is doing, which makes a hung call visible.
    package enum Activity: UInt8, Sendable {
        /// Waiting for the next round.
        case idle
        case opening
        case writingSlot
        case writingBallot
        case readingSlots
        case readingBallots
    }

    private let content = Mutex(Content())
    private let waker: (any LoopWaker)?
    private let activityCode = Atomic<UInt8>(Activity.idle.rawValue)
    private let activitySince = Atomic<Int64>(0)
    /// The live status of each path to the medium.
    package let paths: [PathFigures]

    /// A report whose reader is woken when the error changes.
    package init(bridge: (any LoopWaker)? = nil, paths: [PathFigures] = []) {
        waker = bridge
        self.paths = paths
    }

    package var current: Content { content.withLock { $0 } }

    /// What the storage thread does now, and since when.
    ///
    /// During a change, the two values may belong to consecutive activities.
    package var activity: (doing: Activity, since: MonotonicInstant) {
        let code = activityCode.load(ordering: .acquiring)
        let since = activitySince.load(ordering: .relaxed)
        return (Activity(rawValue: code) ?? .idle, MonotonicInstant(nanoseconds: since))
    }

    func begin(_ activity: Activity, at now: MonotonicInstant) {
        activitySince.store(now.nanoseconds, ordering: .relaxed)
        activityCode.store(activity.rawValue, ordering: .releasing)
    }

    func update(_ change: (inout Content) -> Void) {
        let isNews = content.withLock { content in
            let before = content.error
            change(&content)
            return (before == nil) != (content.error == nil)
        }
        if isNews { waker?.wake() }
    }
}
