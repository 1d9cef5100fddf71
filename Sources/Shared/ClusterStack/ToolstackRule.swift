package import PoolModel

/// Decides what follows when XAPI fails its health check ([XAPI-3]).
package struct ToolstackRule: Sendable {
    package enum Remedy: Sendable { case restart, report, handOver, fence }

    private let attempts: Int
    private let fences: Bool
    private var restarts: [MonotonicInstant] = []

    /// The view in which XAPI last answered, and since when another incarnation holds the master lock.
    private var answeredIn: View?
    private var lockMovedAt: MonotonicInstant?
    /// XAPI has failed its last check, and no restart is left.
    package private(set) var isDead = false

    /// How long a new coordinator waits for a live host, and restarts no VM: `ha_monitor_startup_timeout`.
    package static let coordinatorWait = TimeSpan.seconds(1800)

    /// `attempts` restarts are allowed within a day; after that, `fences` selects xhad's behaviour.
    package init(attempts: Int, fences: Bool) { (self.attempts, self.fences) = (attempts, fences) }

    /// XAPI has answered a check that began in `view`.
    package mutating func checkPassed(in view: View) {
        (answeredIn, lockMovedAt, isDead) = (view, nil, false)
    }

    /// Whether a new coordinator waits for this host's dead XAPI, while the VMs of a lost host are down.
    package mutating func blocksCoordinator(own: HostIndex, in view: View, now: MonotonicInstant) -> Bool {
        guard let former = answeredIn, let master = view.master, master != own,
            former.master != master || former.entries[master].number != view.entries[master].number
        else { return false }
        lockMovedAt = lockMovedAt ?? now
        return now - (lockMovedAt ?? now) < Self.coordinatorWait
            && former.members.union(former.removed).contains { host in
                let entry = view.entries[host]
                return entry.standing == .absent
                    ? entry.reason != .left : entry.number != former.entries[host].number
            }
    }

    /// `hasSuccessor` means that another member could take the lock now.
    package mutating func checkFailed(isMaster: Bool, hasSuccessor: Bool, now: MonotonicInstant) -> Remedy {
        restarts.removeAll { now - $0 >= .seconds(86_400) }
        isDead = restarts.count >= attempts
        if !isDead {
            restarts.append(now)
            return .restart
        }
        if fences { return .fence }
        return isMaster && hasSuccessor ? .handOver : .report
    }
}

/// What is known of XAPI's health on this host.
package struct ToolstackHealth: Sendable {
    package var latency = LatencyRange()
    /// When the running check began.
    package var checkingSince: MonotonicInstant?
    /// When XAPI was first restarted for its present failure.
    package var restartedAt: MonotonicInstant?
    /// Why the last check failed.
    package var error: String?

    package init() {}
}

/// The last, longest and shortest of some durations in milliseconds; -1 before the first.
package struct LatencyRange: Sendable {
    package private(set) var last = -1
    package private(set) var most = -1
    package private(set) var least = -1

    package init() {}

    package mutating func record(_ span: TimeSpan) {
        last = span.inMilliseconds
        (most, least) = (max(most, last), least < 0 ? last : min(least, last))
    }
}
