import ManagerAPI
import PoolModel

/// Decides about guests that exist but do not serve: not ready, paused, without a disk, or hung.
struct GuestSupervisor {
    /// What is known about one guest of this host at one moment.
    struct Observation {
        var vm: VMEntry
        var order: StartOrder
        var guest: Guest
        var isReady = true
        /// When its guest agent last answered.
        var agentAnsweredAt: MonotonicInstant?
        var isHypervisorDown = false
        var hasStatefile = true
        /// A disk of it that this host has lost.
        var lostDisk: String?
        /// Another host has its disks, and room for it.
        var hasRefuge = false
        /// The pool's `on-guest-storage-loss`.
        var storageLossSeconds: Int?
        var wallSeconds: Int64 = 0
    }

    enum Step: Equatable {
        case unpause
        case kill(why: String)
    }

    struct State {
        let firstSeen: MonotonicInstant
        var awaitsReadiness: Bool
        /// Silence of the agent counts only after this.
        var excusedAt: MonotonicInstant
        var strandedSince: MonotonicInstant?
        /// Since when it is paused for none of the reasons in `Guest.Pause`.
        var stalledSince: MonotonicInstant?
        var unpausedAt = MonotonicInstant.distantPast
        var error: String?
        var kill: (why: String, at: MonotonicInstant, mark: StartOrderResult.Mark?)?
    }

    private(set) var states: [StartOrderID: State] = [:]

    static let unsentWrites = "has ended, but its last writes may still reach its disk"
    /// Snapshots and migrations pause a guest for a moment.
    private static let stallLimit = TimeSpan.seconds(20)
    private static let unpauseInterval = TimeSpan.seconds(2)
    /// How long a guest that was killed for its lost disk may take to be proved gone.
    static let proofLimit = TimeSpan.seconds(30)

    func awaitsReadiness(_ vm: VMEntry, _ order: StartOrder) -> Bool {
        states[order.orderID]?.awaitsReadiness
            ?? (!order.isRunning && order.arrival == nil && vm.spec.policy?.ready?.isEmpty == false)
    }

    mutating func look(_ seen: Observation, now: MonotonicInstant) -> Step? {
        var state =
            states[seen.order.orderID]
            ?? State(firstSeen: now, awaitsReadiness: awaitsReadiness(seen.vm, seen.order), excusedAt: now)
        defer { states[seen.order.orderID] = state }
        let (guest, policy) = (seen.guest, seen.vm.spec.policy ?? VMPolicy())
        let readySeconds = policy.readyTimeoutSeconds ?? VMPolicy.defaultReadyTimeoutSeconds
        if seen.isReady || now - state.firstSeen > .milliseconds(readySeconds * 1000) {
            state.awaitsReadiness = false
        }
        state.error = seen.error
        state.stalledSince = guest.state == .paused && guest.pause == nil ? state.stalledSince ?? now : nil
        if let since = state.stalledSince, now - since > GuestSupervisor.stallLimit {
            state.error =
                "is paused by its hypervisor (a watchdog device, a snapshot or a dump), and left alone"
        }
        // The kernel gives these writes up by itself, which is no reason to fence the host's other guests.
        if guest.hasUnsentWrites, seen.hasStatefile { state.kill?.at = now }
        if guest.state != .running || guest.pause != nil || seen.lostDisk != nil || seen.isHypervisorDown {
            state.excusedAt = now
        }
        state.strandedSince = seen.lostDisk != nil && seen.hasRefuge ? state.strandedSince ?? now : nil
        guard seen.vm.isWantedOn, seen.vm.spec.priority != .unprotected, seen.vm.startOrders.count == 1,
            guest.state == .running || guest.state == .paused, state.kill == nil
        else { return nil }

        let limit =
            policy.storageLossSeconds ?? seen.storageLossSeconds ?? RecordSettings.defaultStorageLossSeconds
        if let ban = guest.writeBan {
            state.kill = ("was killed because \(ban), so it could never write again", now, nil)
        } else if let disk = seen.lostDisk, let since = state.strandedSince, limit > 0,
            now - since >= .milliseconds(limit * 1000)
        {
            state.kill = ("was killed because only this host had lost \(disk), for \(limit) s", now, nil)
        } else if let limit = policy.heartbeatSeconds, limit > 0, let answeredAt = seen.agentAnsweredAt,
            now - max(answeredAt, state.excusedAt) > .milliseconds(limit * 1000)
        {
            if seen.vm.holds.isEmpty,
                seen.vm.heartbeatRestarts(before: seen.wallSeconds).count < policy.restartBudget
                    ?? VMPolicy.defaultRestartBudget
            {
                state.kill = ("was killed because its guest agent was silent for \(limit) s", now, .heartbeat)
            } else {
                state.error =
                    "has a silent guest agent, and is left running: "
                    + (seen.vm.holds.reason ?? "its restart-budget is used up")
            }
        }
        if let kill = state.kill { return .kill(why: kill.why) }
        guard guest.state == .paused, guest.pause == .diskError || guest.pause == .asleep,
            now - state.unpausedAt >= GuestSupervisor.unpauseInterval
        else { return nil }
        state.unpausedAt = now
        return .unpause
    }

    /// The orders whose guests were killed for a lost disk, and that should have ended by now.
    func overdue(now: MonotonicInstant) -> [StartOrderID] {
        states.filter {
            $0.value.kill.map { $0.mark == nil && now - $0.at > GuestSupervisor.proofLimit } == true
        }.map(\.key)
    }

    mutating func keep(_ orderIDs: Set<StartOrderID>) { states = states.filter { orderIDs.contains($0.key) } }
}

extension GuestSupervisor.Observation {
    fileprivate var error: String? {
        if guest.hasUnsentWrites { return GuestSupervisor.unsentWrites }
        if let ban = guest.writeBan { return "cannot write until it is restarted, because \(ban)" }
        let acts = vm.spec.priority != .unprotected
        switch guest.pause {
        case .diskError:
            return "is paused by a disk error (I/O error or no space)"
                + (acts ? ", and resumes when the storage is back" : "")
        case .asleep: return "has gone to sleep" + (acts ? ", and is woken" : "")
        case .person: return "is paused by somebody else, and left alone"
        case nil: break
        }
        if let lostDisk { return "cannot use its disk \(lostDisk)" }
        return guest.hadDiskErrors
            ? "has had disk errors, so its file systems may refuse writes; restart it" : nil
    }
}

extension VMEntry {
    /// The restarts for a silent guest agent in the hour before `wallSeconds`.
    func heartbeatRestarts(before wallSeconds: Int64) -> [Int64] {
        (heartbeatRestarts ?? []).filter { wallSeconds - $0 < 3600 }
    }
}
