package import LinuxPlatform
package import PoolModel

/// Implements VIEW-3's late-write wait, which lasts until no write of this host's former incarnations can
/// land.
///
/// Within one boot, each process holds a lock file in the run directory. The kernel releases the lock only
/// after the last thread has left its last system call, so a hung write keeps it locked.
///
/// The next condition depends on the transport. Some wait until the device has ended every former session.
/// The others wait a set time after a boot or a failed or interrupted write, so that the storage can finish
/// the writes it has accepted.
///
/// The lock file also records failed writes. It holds the instant until which one may still land. While a
/// write is in flight it holds `underWay`, in case the process dies.
package struct StaleWriteGuard: ~Copyable, Sendable {
    private let lockPath: String
    private let bound: FormerWritesBound
    private var lock: Descriptor?
    private var lockedAt: MonotonicInstant?
    private var isSettled = false
    /// Until when a write of the former process may still land, according to the lock file.
    private var formerWritesEnd = MonotonicInstant.distantPast

    private static let underWay = Int64.max

    /// Why the late-write wait is not over, for status.
    package enum Obstacle: Hashable, Sendable, CustomStringConvertible {
        /// The lock file cannot be made.
        case noLockFile(SystemError)
        /// The former process is still there, or another daemon runs.
        case lockTaken(path: String)
        /// The waiting time since boot, or since a former write failed, is not over.
        case waiting(until: MonotonicInstant)
        /// This run has not yet taken over a path that a former incarnation may have written to.
        case path(String, until: MonotonicInstant?)
        /// The Ceph client of a former run is not blocklisted yet, for this reason.
        case client(String)

        package var description: String {
            switch self {
            case .noLockFile(let error):
                "\(error): the lock that detects a former daemon cannot be created; the host does not join"
                    + " until its run directory is writable"
            case .lockTaken(let path):
                "\(path) is locked: the former daemon process still hangs in an I/O, or another daemon runs; "
                    + "the host joins when that process has ended; find the process with 'pgrep -a holdfastd'"
            case .waiting(let until):
                "writes from before this daemon started may still reach the statefile until \(until) after boot "
                    + "(statefile.late-write-wait); the host joins then"
            case .client(let reason):
                "writes from before this daemon started may still reach the statefile; the host joins when its "
                    + "former Ceph clients are blocklisted: \(reason)"
            case .path(let path, let until):
                "writes from before this daemon started may still reach the statefile through \(path), which was "
                    + "not reached since then; the host joins when that path works"
                    + (until.map { ", or at \($0) after boot (statefile.late-write-wait)" }
                        ?? "; if that path is gone for good, set statefile.late-write-wait to the longest time for "
                        + "which the storage may hold a write back")
            }
        }
    }

    /// The obstacle found last; nil once settled.
    package private(set) var obstacle: Obstacle?

    package init(lockPath: String, bound: FormerWritesBound) {
        self.lockPath = lockPath
        self.bound = bound
    }

    /// The late-write wait with this lock file and waiting time since boot.
    package init(lockPath: String, lateWriteWait: TimeSpan) {
        self.init(lockPath: lockPath, bound: .sinceBoot(lateWriteWait))
    }

    deinit {
        switch lock {
        case .some(let file): file.unlock()
        case nil: break
        }
    }

    /// Whether all former processes of this host are gone; once true it stays true.
    ///
    /// Does not block.
    package mutating func isAlone(now: MonotonicInstant) -> Bool {
        guard lockedAt == nil else { return true }
        if let error = acquireLock(now: now) {
            obstacle = error.code == 11 ? .lockTaken(path: lockPath) : .noLockFile(error)
            return false
        }
        lockedAt = now
        return true
    }

    /// Whether no former incarnation's write can land any more; once true it stays true until `restart`.
    ///
    /// `openPath` is the device's `pathOfFormerWrites`. Does not block.
    package mutating func isOver(now: MonotonicInstant, openPath: String? = nil) -> Bool {
        if isSettled { return true }
        guard isAlone(now: now) else { return false }
        obstacle = findObstacle(now: now, openPath)
        isSettled = obstacle == nil
        return isSettled
    }

    /// Begins the late-write wait again, because an incarnation on another machine may have written until
    /// now.
    ///
    /// A configured waiting time always applies then. That machine may have used another initiator name.
    package mutating func restart(now: MonotonicInstant) {
        isSettled = false
        switch bound {
        case .sinceBoot(let wait), .untilTakenOver(let wait?): formerWritesEnd = now + wait
        case .untilTakenOver(nil), .untilBlocklisted: break
        }
        recordWrites(mayLandUntil: formerWritesEnd)
    }

    private func findObstacle(now: MonotonicInstant, _ openPath: String?) -> Obstacle? {
        switch bound {
        case .sinceBoot(let wait):
            // The boot clock starts at 0 with the boot.
            let end = max(MonotonicInstant(nanoseconds: 0) + wait, formerWritesEnd)
            return now < end ? .waiting(until: end) : nil
        case .untilBlocklisted: return openPath.map { .client($0) }
        case .untilTakenOver(let wait):
            if now < formerWritesEnd { return .waiting(until: formerWritesEnd) }
            guard let openPath, let lockedAt else { return nil }
            guard let wait else { return .path(openPath, until: nil) }
            // Count from the moment when the last former process was known to be gone.
            return now < lockedAt + wait ? .path(openPath, until: lockedAt + wait) : nil
        }
    }

    // MARK: notes for the next process

    /// Records that a write is starting to a place that must not be written twice.
    ///
    /// If this returns false, the write must not start. Nothing is recorded unless a waiting time bounds late
    /// writes.
    package func recordWriteUnderWay() -> Bool { leave(StaleWriteGuard.underWay) }

    /// Records that no write is in flight, and until when an abandoned one may still land.
    package func recordWrites(mayLandUntil end: MonotonicInstant) { _ = leave(max(end.nanoseconds, 0)) }

    private func leave(_ word: Int64) -> Bool {
        guard case .sinceBoot(let wait) = bound, wait > .zero else { return true }
        switch lock {
        case .some(let file): return file.setFirstWord(word)
        case nil: return false
        }
    }

    private mutating func acquireLock(now: MonotonicInstant) -> SystemError? {
        do throws(SystemError) {
            let file = try Descriptor.open(lockPath, [.read, .write, .create], permissions: 0o600)
            try file.lock(path: lockPath)
            if case .sinceBoot(let wait) = bound, wait > .zero, let word = file.firstWord(), word > 0 {
                // The write was abandoned no later than the release of the lock. Keep the time in the file,
                // in case another process starts before it is over.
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
    /// iSCSI and NFS: until the device has ended every former session (`pathOfFormerWrites` is nil).
    ///
    /// For unreachable paths, `orAfter` is the time to wait after the former process has gone.
    case untilTakenOver(orAfter: TimeSpan?)
    /// RADOS: until every former client is blocklisted (`pathOfFormerWrites` is nil).
    case untilBlocklisted
}
