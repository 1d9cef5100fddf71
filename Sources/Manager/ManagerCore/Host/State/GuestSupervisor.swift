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
        /// When the guest's guest agent last answered.
        var guestAgentAnsweredAt: MonotonicInstant?
        var isHypervisorDown = false
        var hasStatefile = true
        /// A disk of the guest that this host has lost.
        var lostDisk: String?
        /// Another host has the guest's disks, and capacity for it.
        var hasRefuge = false
        /// The pool's `on-guest-storage-loss`.
        var storageLossSeconds: Int?
        var wallSeconds: Int64 = 0
        var job: GuestJob?
        /// Another host of the pool has the other end of the guest's migration by hand.
        var hasPartner = false
        /// libvirt names another disk than the guest writes, as after an interrupted snapshot.
        var hasOutdatedDisk = false
    }

    enum Step: Equatable {
        case unpause
        case abortMigration
        case kill(OrderEnd)
    }

    struct State {
        let firstSeen: MonotonicInstant
        var awaitsReadiness: Bool
        /// Silence of the guest agent counts only after this.
        var excusedAt: MonotonicInstant
        var strandedSince: MonotonicInstant?
        /// Since when the guest's I/O fails, although this host reads its disks.
        var failingSince: MonotonicInstant?
        /// Since when the guest is paused for none of the reasons in `Guest.Pause`.
        var stalledSince: MonotonicInstant?
        /// Whether the migration by hand has had its other end in the pool, and since when that end is gone.
        var hadPartner = false
        var aloneSince: MonotonicInstant?
        /// As in `RunningGuest`.
        var lacksAgent = false
        var unpausedAt = MonotonicInstant.distantPast
        var error: String?
        var kill: (cause: OrderEnd, at: MonotonicInstant)?
        /// Since when the guest's restart waits only for the proof that its writes are over.
        var unprovedSince: MonotonicInstant?
        var proofLimit = GuestSupervisor.proofLimit
    }

    enum ResetStep { case migrate, reset }

    /// Where the guests of this host write; nil before the first list.
    var routes: WriteRoutes?
    private var emptyingSince: MonotonicInstant?

    private(set) var states: [StartOrderID: State] = [:]

    static let unsentWrites = "has ended, but its last writes may still reach its disk"
    /// How long an unexplained pause is tolerated; snapshots and migrations pause a guest for a moment.
    private static let stallLimit = TimeSpan.seconds(20)
    /// How long a guest's I/O may fail; this is longer than a probe needs to find a disk lost.
    private static let failureLimit = TimeSpan.seconds(30)
    /// How long a migration may lack its other end, as the two ends do not report at the same moment.
    private static let aloneLimit = TimeSpan.seconds(10)
    /// How long a post-copy may lack its other end; by then, libvirt has ended one with all the memory.
    private static let orphanLimit = TimeSpan.seconds(25)
    private static let unpauseInterval = TimeSpan.seconds(2)
    /// How long a guest that was killed, or has ended, may take to be proved gone.
    static let proofLimit = TimeSpan.seconds(30)
    /// The time limit for writes in a closed socket, which the kernel gives up by itself.
    private static let socketLimit = TimeSpan.seconds(180)
    /// How long the other VMs may migrate before the host resets for an overdue proof.
    static let emptyingLimit = TimeSpan.seconds(120)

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
        let migrationStep = judgePause(seen, &state, now: now)
        state.unprovedSince = seen.needsProof ? state.unprovedSince ?? now : nil
        // The kernel needs time to free the memory of a large guest.
        state.proofLimit =
            guest.lateWrites == .socket && seen.hasStatefile
            ? GuestSupervisor.socketLimit
            : (guest.hungDisk != nil ? .seconds(3) : GuestSupervisor.proofLimit)
                + .milliseconds(guest.memoryMiB / 4096 * 1000)
        if guest.state != .running || guest.pause != nil || seen.lostDisk ?? guest.hungDisk != nil
            || seen.isHypervisorDown
        {
            state.excusedAt = now
        }
        let agentSeconds = policy.heartbeatSeconds ?? 0
        state.lacksAgent =
            agentSeconds > 0 && seen.guestAgentAnsweredAt == nil
            && now - state.excusedAt > .milliseconds((readySeconds + agentSeconds) * 1000)
        state.strandedSince = seen.lostDisk != nil && seen.hasRefuge ? state.strandedSince ?? now : nil
        let isFailing =
            guest.pause == .diskError && guest.hasFailedIO && seen.lostDisk == nil && seen.hasStatefile
            && seen.job != .backup
        state.failingSince = isFailing ? state.failingSince ?? now : nil
        if let migrationStep, state.kill == nil {
            if case .kill(let cause) = migrationStep { state.kill = (cause, now) }
            return migrationStep
        }
        guard seen.vm.desired.isOn, seen.vm.spec.priority != .unprotected, seen.vm.startOrders.count == 1,
            guest.state == .running || guest.state == .paused, state.kill == nil
        else { return nil }

        let limit =
            policy.storageLossSeconds ?? seen.storageLossSeconds ?? RecordSettings.defaultStorageLossSeconds
        if let ban = guest.writeBan {
            state.kill = (.writesBanned(error: ban), now)
        } else if let disk = guest.hungDisk, seen.hasRefuge {
            state.kill = (.diskHung(disk: disk), now)
        } else if let disk = seen.lostDisk, let since = state.strandedSince, limit > 0,
            now - since >= .milliseconds(limit * 1000)
        {
            state.kill = (.diskLost(disk: disk, seconds: limit), now)
        } else if let (cause, standing) = ailment(seen, state, now: now) {
            if seen.vm.preconditions.holds.isEmpty,
                seen.vm.heartbeatRestarts(before: seen.wallSeconds).count < policy.restartBudget
                    ?? VMPolicy.defaultRestartBudget
            {
                state.kill = (cause, now)
            } else {
                state.error =
                    "\(standing): " + (seen.vm.preconditions.holds.reason ?? "its restart-budget is used up")
            }
        }
        if let kill = state.kill { return .kill(kill.cause) }
        guard guest.state == .paused, guest.pause == .diskError || guest.pause == .asleep,
            now - state.unpausedAt >= GuestSupervisor.unpauseInterval
        else { return nil }
        state.unpausedAt = now
        return .unpause
    }

    /// Follows a guest that its hypervisor has paused, or that a migration by hand has divided.
    private func judgePause(_ seen: Observation, _ state: inout State, now: MonotonicInstant) -> Step? {
        let (guest, hasMovedOn) = (seen.guest, seen.vm.hasMovedOn(from: seen.order.host))
        state.hadPartner = guest.migration != nil && (state.hadPartner || seen.hasPartner)
        state.aloneSince = state.hadPartner && !seen.hasPartner ? state.aloneSince ?? now : nil
        let isAlone = now - (state.aloneSince ?? now) > GuestSupervisor.aloneLimit
        if guest.migration == .postCopy || guest.migration == .postCopyInterrupted {
            // Wait for libvirt to report the interruption: a destination with all the memory just goes on.
            // But a partner that has lost its power closes no connection, and then no such report comes.
            let isOrphaned = now - (state.aloneSince ?? now) > GuestSupervisor.orphanLimit
            guard isAlone, guest.migration == .postCopyInterrupted || hasMovedOn || isOrphaned else {
                return nil
            }
            return .kill(.postCopyBroken)
        }
        let isMigrating = seen.hasPartner && !hasMovedOn
        state.stalledSince =
            guest.state == .paused && guest.pause == nil && !isMigrating ? state.stalledSince ?? now : nil
        if now - (state.stalledSince ?? now) > GuestSupervisor.stallLimit {
            // Kill the old copy: 'virsh resume' would run its old memory against newer disks.
            if hasMovedOn { return .kill(.oldCopy) }
            state.error =
                guest.migration == nil
                ? "is paused by its hypervisor (a watchdog device, a snapshot or a dump), and left alone"
                : "is paused by a migration, and left alone; resume it only if it has never run at the destination"
        }
        // Also abort if libvirt names an outdated disk: the destination would open that disk, and may have
        // admitted the migration before the hold.
        let leadsBack = seen.hasPartner && (seen.hasOutdatedDisk || seen.vm.outdatedDisk != nil)
        return (isAlone || leadsBack) && !hasMovedOn ? .abortMigration : nil
    }

    /// A fault that a restart may cure, and what is said of a guest that is left alone.
    private func ailment(_ seen: Observation, _ state: State, now: MonotonicInstant) -> (OrderEnd, String)? {
        // An NFS client that has lost its locks with its lease fails the open file for good.
        if now - (state.failingSince ?? now) > GuestSupervisor.failureLimit {
            return (.openFileFails, "is paused by an I/O error that lasts")
        }
        guard let limit = seen.vm.spec.policy?.heartbeatSeconds, limit > 0,
            let answeredAt = seen.guestAgentAnsweredAt,
            now - max(answeredAt, state.excusedAt) > .milliseconds(limit * 1000)
        else { return nil }
        return (.agentSilent(seconds: limit), "has a silent guest agent, and is left running")
    }

    /// The orders whose guests should have been proved gone by now.
    func overdue(now: MonotonicInstant) -> [StartOrderID] {
        states.filter { _, state in
            let killedAt = state.kill.flatMap { $0.cause.usesRestartBudget ? nil : $0.at }
            return (killedAt ?? state.unprovedSince).map { now - $0 > state.proofLimit } == true
        }.map(\.key)
    }

    /// What a host does about an overdue guest; a late proof calls the reset off.
    mutating func resetStep(isUnproved: Bool, canMigrate: Bool, now: MonotonicInstant) -> ResetStep? {
        emptyingSince = isUnproved ? emptyingSince ?? now : nil
        return emptyingSince.map {
            canMigrate && now - $0 < GuestSupervisor.emptyingLimit ? .migrate : .reset
        }
    }

    mutating func keep(_ orderIDs: Set<StartOrderID>) { states = states.filter { orderIDs.contains($0.key) } }
}

extension GuestSupervisor.Observation {
    /// Whether a reset of this host would let the VM run again.
    fileprivate var needsProof: Bool {
        guest.lateWrites != nil && vm.desired.isOn && vm.spec.priority != .unprotected
            && (lostDisk == nil || hasRefuge)
    }

    fileprivate var error: String? {
        if let risk = guest.lateWrites { return "\(GuestSupervisor.unsentWrites): \(risk)" }
        if let ban = guest.writeBan { return "cannot write until it is restarted, because \(ban)" }
        if let disk = guest.hungDisk { return "waits for this host's disk below \(disk), which hangs" }
        if guest.migration == .postCopyInterrupted {
            return
                "is in a post-copy migration that is interrupted; if both hosts live, end neither emulator, and"
                + " run 'virsh migrate --postcopy-resume' on the source"
        }
        let acts = vm.spec.priority != .unprotected
        switch guest.pause {
        case .diskError where job == .backup && lostDisk == nil:
            return
                "is paused by a disk error during a backup, probably because the backup's scratch file is full;"
                + " free some space there, or end the backup with 'virsh domjobabort'"
        case .diskError:
            return "is paused by a disk error (I/O error or no space)"
                + (acts ? ", and resumes when the storage is back" : "")
        case .asleep: return "has gone to sleep" + (acts ? ", and is woken" : "")
        case .person where vm.isPausedForDiskMove:
            return "is paused until the pool has recorded its new disks"
        case .person: return "is paused by somebody else, and left alone"
        case nil: break
        }
        if let lostDisk { return "cannot use its disk \(lostDisk)" }
        return guest.hadDiskErrors
            ? "has had disk errors, so its file systems may refuse writes; restart it" : nil
    }
}
