package import LinuxPlatform
package import PoolModel

/// VIEW-3's quarantine: no write of this host's former lives can land any more.
///
/// Within a boot: a lock file in the run directory, held by the process for its life. The kernel frees it
/// only after the last thread of the former process has left its last system call, so a write that hangs
/// keeps it taken. Then, as the transport wants it: after a boot, or after a write that failed or was cut
/// off, a stated waiting time, for the array or the server to have finished what it had taken; or until the
/// device has ended every former session.
///
/// Of writes that failed the lock file itself tells: it holds the instant until which one of this host may
/// still land, or `underWay` while one is under way whose end nobody may be there to see.
package struct StaleWriteGuard: ~Copyable, Sendable {
    private let lockPath: String
    private let bound: FormerWritesBound
    private var lock: Descriptor?
    private var lockedAt: MonotonicInstant?
    private var isSettled = false
    /// Until when a write of the former process may still land, as it said itself.
    private var formerWritesEnd = MonotonicInstant.distantPast

    private static let underWay = Int64.max

    /// What keeps the quarantine, for status.
    package enum Obstacle: Hashable, Sendable, CustomStringConvertible {
        /// The lock file cannot be made.
        case noLockFile(SystemError)
        /// The former process is still there, or another daemon runs.
        case lockTaken(path: String)
        /// The waiting time since boot, or since a former write failed, is not over.
        case waiting(until: MonotonicInstant)
        /// A way over which a former life may have written was not taken over by this one yet.
        case path(String, until: MonotonicInstant?)

        /// The sentence for status.
        package var description: String {
            switch self {
            case .noLockFile(let error):
                "\(error): the lock that tells this daemon from a former one cannot be made; the host does not join"
            case .lockTaken(let path):
                "\(path) is locked: the former daemon process still hangs in an I/O, or another daemon runs; "
                    + "the host joins when it is gone"
            case .waiting(let until):
                "writes of this host's former lives may still land until \(until) of this boot's clock "
                    + "(statefile.late-write-wait); the host joins then"
            case .path(let path, let until):
                "writes of this host's former lives may still land by way of \(path), which was not reached since this "
                    + "daemon started; the host joins when it is reached"
                    + (until.map { ", or at \($0) of this boot's clock (statefile.late-write-wait)" }
                        ?? "; where that way is gone for good, set statefile.late-write-wait to the longest time for "
                        + "which the storage may hold a write back")
            }
        }
    }

    /// The obstacle found last; nil once settled.
    package private(set) var obstacle: Obstacle?

    /// The quarantine with this lock file and bound.
    package init(lockPath: String, bound: FormerWritesBound) {
        self.lockPath = lockPath
        self.bound = bound
    }

    /// The quarantine with this lock file and waiting time since boot.
    package init(lockPath: String, lateWriteWait: TimeSpan) {
        self.init(lockPath: lockPath, bound: .sinceBoot(lateWriteWait))
    }

    /// Whether no former process of this host is there any more; once true it stays true.
    ///
    /// Does not block.
    package mutating func isAlone(now: MonotonicInstant) -> Bool {
        guard lockedAt == nil else { return true }
        if let error = takeLock(now: now) {
            obstacle = error.code == 11 ? .lockTaken(path: lockPath) : .noLockFile(error)
            return false
        }
        lockedAt = now
        return true
    }

    /// Whether no former life's write can land any more; once true it stays true.
    ///
    /// `openPath` is the device's `pathOfFormerWrites`. Does not block.
    package mutating func isOver(now: MonotonicInstant, openPath: String? = nil) -> Bool {
        if isSettled { return true }
        guard isAlone(now: now) else { return false }
        obstacle = findObstacle(now: now, openPath)
        isSettled = obstacle == nil
        return isSettled
    }

    private func findObstacle(now: MonotonicInstant, _ openPath: String?) -> Obstacle? {
        switch bound {
        case .sinceBoot(let wait):
            // The boot clock starts at 0 with the boot.
            let end = max(MonotonicInstant(nanoseconds: 0) + wait, formerWritesEnd)
            return now < end ? .waiting(until: end) : nil
        case .untilTakenOver(let wait):
            guard let openPath, let lockedAt else { return nil }
            guard let wait else { return .path(openPath, until: nil) }
            // Counted from when the last former process was surely gone.
            return now < lockedAt + wait ? .path(openPath, until: lockedAt + wait) : nil
        }
    }

    // MARK: word for the next process

    /// Leaves word that a write begins to a place that must not be written twice; false when that failed, and
    /// then it must not begin.
    ///
    /// Where time is what bounds late writes; else there is nothing to leave.
    package func noteWriteUnderWay() -> Bool { leave(StaleWriteGuard.underWay) }

    /// Leaves word that no write is under way, and until when one that was given up may still land.
    package func noteWrites(mayLandUntil end: MonotonicInstant) { _ = leave(max(end.nanoseconds, 0)) }

    private func leave(_ word: Int64) -> Bool {
        guard case .sinceBoot(let wait) = bound, wait > .zero else { return true }
        switch lock {
        case .some(let file): return file.setFirstWord(word)
        case nil: return false
        }
    }

    private mutating func takeLock(now: MonotonicInstant) -> SystemError? {
        do throws(SystemError) {
            let file = try Descriptor.open(lockPath, [.read, .write, .create], permissions: 0o600)
            try file.lock(path: lockPath)
            if case .sinceBoot(let wait) = bound, wait > .zero, let word = file.firstWord(), word > 0 {
                // At the latest it was given up just before the lock was free. The word stays for a process
                // that follows before the time is over.
                formerWritesEnd = min(MonotonicInstant(nanoseconds: word), now + wait)
                _ = file.setFirstWord(formerWritesEnd.nanoseconds)
            }
            // Kept open, and thereby locked, until the process ends.
            lock = consume file
            return nil
        } catch {
            return error
        }
    }
}

/// What bounds the writes of a host's former lives on a transport, once their processes are gone.
package enum FormerWritesBound: Sendable, Equatable {
    /// File and block device: a stated time since the boot.
    case sinceBoot(TimeSpan)
    /// iSCSI and NFS: until the device has ended every former session (`pathOfFormerWrites` is nil); or for
    /// the ways that cannot be reached a stated time since the former process was gone.
    case untilTakenOver(orAfter: TimeSpan?)
}
