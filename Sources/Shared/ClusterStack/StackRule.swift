package import LivesetEngine
package import PoolModel

/// What a daemon must know of its earlier runs since `ha_start_daemon`.
package struct StackMemory: Equatable, Sendable {
    /// The newest view that XAPI may have seen; zero until this host is online.
    package var epoch = Epoch.zero
    /// This host is disarmed, so a new run must not resume the membership.
    package var isDisarmed = false
    /// XAPI has failed here, and the master lock is being released.
    package var isHandingOver = false
    /// The lock was handed over, and this host still waits for its own XAPI to answer again.
    package var isRecovering = false
    /// After a handover, this host leaves the lock to the others until then.
    package var declinesUntil = MonotonicInstant.distantPast
    /// XAPI may have been told FALSE since its last proposal, which clears this.
    package var wasRefused = false
    /// A disarmed daemon keeps running until then, because armed hosts needed its heartbeats.
    package var staysUntil = MonotonicInstant.distantPast
    /// Until when XAPI's starting monitor may wait for disabled hosts; `distantFuture` before the first run.
    package var monitorWaitsUntil = MonotonicInstant.distantFuture

    package init() {}
}

/// Decides the answers to XAPI's scripts ([XAPI-1], [XAPI-2]).
///
/// XAPI acts on every answer, and sets no time limit. So a script waits whenever the answer is in doubt.
package struct StackRule {
    /// What the daemon does about a request.
    package enum Step: Equatable, Sendable {
        /// The script asks again.
        case wait
        /// The daemon passes this to the engine, and the script asks again.
        case ask(OperatorRequest)
        case reply(StackReply)
        /// The daemon replies with the liveset.
        case liveset
        /// The daemon exits, and the script waits for that.
        case stop
        /// The daemon restarts gracefully.
        case restart
    }

    /// Nil before the engine runs.
    package let status: EngineStatus?
    package private(set) var memory: StackMemory
    package let now: MonotonicInstant
    private let isWatchdogOpen: Bool
    private let isFencing: Bool

    /// How long a host declines the lock after a handover: three of XAPI's default polls.
    package static let declineTime = TimeSpan.seconds(60)

    /// Takes in the present state; the caller stores `memory` before it acts on a step.
    package init(
        _ status: EngineStatus?,
        memory: StackMemory,
        isWatchdogOpen: Bool,
        isFencing: Bool,
        now: MonotonicInstant
    ) {
        (self.status, self.memory, self.now) = (status, memory, now)
        (self.isWatchdogOpen, self.isFencing) = (isWatchdogOpen, isFencing)
        guard let status else { return }
        if status.phase == .unguarded || isPoolDisabled, status.watchdog == nil, !isWatchdogOpen {
            self.memory.isDisarmed = true
        }
        if isNeededByPeers, memory.staysUntil < now + status.timing.grace {
            self.memory.staysUntil = now + status.timing.grace + status.timing.heartbeatInterval
        }
        guard isOnline else { return }
        self.memory.epoch = status.view.epoch
        if memory.isHandingOver, status.view.master != status.own {
            (self.memory.isHandingOver, self.memory.isRecovering) = (false, true)
            self.memory.declinesUntil = now + StackRule.declineTime
        }
        // A claim can outlast the proposal that made it, so the lock can arrive after any FALSE.
        if isLockStuck || status.view.master != status.own { self.memory.wasRefused = true }
    }

    /// Whether the lock should move, but this host has no statefile to move it with.
    private var isLockStuck: Bool {
        guard let status else { return false }
        return !status.isStorageLive && (status.view.master == nil || memory.isHandingOver)
    }

    /// The master that the liveset shows.
    ///
    /// After FALSE, XAPI follows the master that it finds there. It must never find itself.
    package var shownMaster: HostIndex? {
        memory.wasRefused && status?.view.master == status?.own ? nil : status?.view.master
    }

    /// Whether this host was disarmed without the statefile, and an armed host needs its heartbeats.
    ///
    /// Only the heartbeats say that this host is disarmed. A peer without storage also needs them for its
    /// lease.
    private var isNeededByPeers: Bool {
        guard let status, memory.isDisarmed, status.phase == .unguarded, !status.isStorageLive else {
            return false
        }
        return status.view.members.without(status.own).contains {
            status.peers[$0].isHeard && ![.unguarded, .disabled, .left].contains(status.peers[$0].phase)
        }
    }

    /// Whether a disarmed daemon must not exit yet; the last peer to disarm still waits for its echo.
    ///
    /// Host A loses its storage and is disarmed by echoes, while it still counts as storage-live. If its
    /// daemon exited now, its slot would say *member* for good. B's next daemon would then certify A dead.
    package var isStaying: Bool {
        let isUnwritten = status.map { $0.phase == .unguarded && $0.isStorageLive && !$0.isUnguardedWritten }
        return now < memory.staysUntil || isUnwritten == true
    }

    private var isArmedMember: Bool {
        guard let status else { return false }
        return status.phase == .member && status.watchdog != nil && status.leaseUntil > now && !isFencing
    }

    /// Whether XAPI may act on this host's view.
    ///
    /// XAPI starts VMs without a permit, so the engine must already assume that some run. A restarted daemon
    /// can learn an older view from a peer, and must not show it.
    package var isOnline: Bool {
        guard let status, isArmedMember else { return false }
        return status.view.state == .active && status.view.epoch >= memory.epoch
            && status.peers[status.own].hasGuests
    }

    package var isPoolDisabled: Bool {
        status?.view.state == .disabled || status?.joinObstacle == .poolDisabled
    }

    /// Whether a member may still need this daemon to learn that the pool is disabled ([LEAVE-2]).
    package var isPeerBehind: Bool {
        guard let status else { return false }
        return status.view.members.contains {
            status.peers[$0].isHeard && status.peers[$0].epoch < status.view.epoch
        }
    }

    package func step(_ request: StackRequest) -> Step {
        if isPoolDisabled {
            // The daemon exits by itself. Only then may XAPI see code 14 and detach the statefile.
            let isDone = memory.isDisarmed && [.invalidate, .disarm, .restart].contains(request)
            return isDone ? .reply(StackReply(.success)) : .wait
        }
        if memory.isDisarmed { return stepWhileDisarmed(request) }
        let isJoining = memory.epoch == .zero && !isWatchdogOpen && status?.phase != .member
        switch request {
        case .join: return isOnline ? .reply(StackReply(.success)) : .wait
        case .query: return isOnline ? .liveset : .wait
        case .propose: return propose()
        case .restart: return .restart
        case .disarm, .stop, .invalidate:
            if isJoining { return .stop }
            guard isArmedMember else { return .wait }
            if request == .invalidate, status?.isStorageLive == false {
                return .reply(
                    StackReply(
                        .cannotAccessStatefile,
                        "this host has lost the statefile, so each host must be disarmed by itself"
                    )
                )
            }
            guard request == .stop else { return .ask(request == .disarm ? .emergencyDisable : .disable) }
            let text =
                "fencing is armed, and a stop would reset this host; the daemon keeps running; run 'xe pool-ha-disable'"
            return .reply(StackReply(.invalidHostState, text))
        }
    }

    private func stepWhileDisarmed(_ request: StackRequest) -> Step {
        switch request {
        case .disarm, .restart: .reply(StackReply(.success))
        case .stop where isNeededByPeers, .join where isNeededByPeers:
            .reply(
                StackReply(
                    request == .join ? .cannotAccessStatefile : .invalidHostState,
                    "fencing is disarmed, but the statefile was lost and armed hosts need this daemon's"
                        + " heartbeats; it stops by itself when the statefile is back or all hosts are disarmed"
                )
            )
        case .stop, .join: isStaying ? .wait : .stop
        case .query, .propose, .invalidate:
            .reply(StackReply(.daemonAbsent, "fencing is disarmed on this host"))
        }
    }

    private func propose() -> Step {
        guard let status, isOnline else { return .wait }
        // Answer FALSE, because a wait would block XAPI's other scripts for as long as the storage is away.
        if isLockStuck { return .reply(StackReply(.success, "FALSE\n")) }
        if memory.isHandingOver { return .wait }
        let declines = now < memory.declinesUntil && status.view.members.count > 1
        if status.view.master == nil, !declines { return .ask(.claimMaster) }
        return .reply(StackReply(.success, status.view.master == status.own ? "TRUE\n" : "FALSE\n"))
    }
}

extension View {
    /// The hosts that XAPI must treat as alive: all that this view does not record as certified dead.
    package var liveness: HostSet { members.union(removed) }
}
