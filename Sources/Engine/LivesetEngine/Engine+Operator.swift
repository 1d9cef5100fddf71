public import PoolModel

// Operator requests to this host's engine.
extension Engine {
    /// Processes an operator's request.
    public mutating func requested(
        _ request: OperatorRequest,
        now: MonotonicInstant,
        into orders: inout Orders
    ) -> RequestAnswer {
        let answer = handle(request, now: now, into: &orders)
        // A change of the links can wait for the next regular round, which is long before any host decides on
        // it.
        if request != .linksLost(true) && request != .linksLost(false) {
            round.isWanted = true
            wantsHeartbeat = true
        }
        conclude(now: now, into: &orders)
        return answer
    }

    private mutating func handle(
        _ request: OperatorRequest,
        now: MonotonicInstant,
        into orders: inout Orders
    ) -> RequestAnswer {
        switch request {
        case .fence(let host): return handleFence(host, now: now, into: &orders)
        case .confirmOff(let host): return confirm(host, .confirmedOff)
        case .confirmRemovedOff(let host, let removedIn):
            guard lifecycle == .member else { return .wrongPhase }
            let entry = adopted.entries[host]
            let isThatIncarnation = entry.standing == .removed && entry.removedIn == removedIn
            return isThatIncarnation || mutation.proofOfWrongIncarnation
                ? confirm(host, .confirmedOff) : .wrongHost
        case .confirmDead(let host) where host == own:
            // [INC-2]: the operator confirms that no other incarnation runs under this host's name.
            guard lifecycle == .surveying || lifecycle == .joining else { return .wrongPhase }
            (isFormerIncarnationCleared, isPlaceProved) = (true, true)
            return .accepted
        case .confirmDead(let host): return confirm(host, .operatorConfirmed)
        case .leave:
            guard lifecycle == .member else { return .wrongPhase }
            guard !hasGuests else { return .guestsRun }
            isLeaving = true
            return .accepted
        case .stay:
            guard lifecycle == .member, isLeaving else { return .wrongPhase }
            isLeaving = false
            return .accepted
        case .moveMaster(let host):
            guard lifecycle == .member, !settings.hasMasterLock else { return .wrongPhase }
            guard members.contains(host) else { return .wrongHost }
            requests.asksMaster = host
            return .accepted
        case .disable: return handleDisable()
        case .enable:
            guard lifecycle == .joining || lifecycle == .disabled else {
                return lifecycle == .member ? .accepted : .wrongPhase
            }
            requests.asksEnable = true
        case .emergencyDisable: return emergencyDisable(now: now, into: &orders)
        case .allAbandoned:
            guard mayDisarmUnguarded(at: now) else { return .wrongPhase }
            disarm(.unguarded, into: &orders)
        case .clearQuarantine:
            if isQuarantined { mark(.fault8Cleared) }
            isQuarantined = false
            return .accepted
        case .forceForm:
            guard lifecycle == .joining else { return .wrongPhase }
            // The operator's confirmation applies only to this view, not to later ones.
            formsByForceAfter = known.epoch
            return .accepted
        case .claimMaster, .releaseMaster:
            return handleLockRequest(claims: request == .claimMaster)
        case .viewShown(let epoch): if epoch == adopted.epoch { joinsWaitUntil = .distantPast }
        case .configure(let change): return handleChange(change)
        case .configured(let id): configuration = id
        case .giveUp: return stop(.crashLoop, now: now, into: &orders)
        case .fenceForToolstack: return stop(.toolstackFailed, now: now, into: &orders)
        case .fenceForGuest(let hasLostDisk):
            return stop(hasLostDisk ? .guestDiskLost : .guestWriteHung, now: now, into: &orders)
        case .shutDown: return stop(.operatorRequest, isShutdown: true, now: now, into: &orders)
        case .linksLost(let areLost): hasNoLinks = areLost
        case .spare(let host, let isOn): spared = isOn ? spared.union(HostSet(host)) : spared.without(host)
        case .restart(let isWanted): wantsRestart = isWanted
        case .gate(let isProved): gate.proof = isProved ? .holds : .lacking
        }
        return .accepted
    }

    private mutating func stop(
        _ reason: SelfFenceReason,
        isShutdown: Bool = false,
        now: MonotonicInstant,
        into orders: inout Orders
    ) -> RequestAnswer {
        guard lifecycle == .member || lifecycle == .resuming else { return .wrongPhase }
        beginFence(reason, isShutdown: isShutdown, now: now, into: &orders)
        return .accepted
    }

    private mutating func handleDisable() -> RequestAnswer {
        // Cancel an enable request that has not started yet (decision 0071).
        let wasAsked = requests.asksEnable
        requests.asksEnable = false
        guard lifecycle == .member else {
            return lifecycle == .disabled || wasAsked ? .accepted : .wrongPhase
        }
        requests.asksDisable = true
        return .accepted
    }

    private mutating func handleFence(
        _ host: HostIndex,
        now: MonotonicInstant,
        into orders: inout Orders
    ) -> RequestAnswer {
        guard lifecycle == .member else { return .wrongPhase }
        guard host != own else {
            beginFence(.operatorRequest, now: now, into: &orders)
            return .accepted
        }
        guard members.contains(host) else { return .wrongHost }
        requests.asksOut.insert(host)
        return .accepted
    }

    /// Records a confirmation for the incarnation that the newest view names ([DEAD-4], [DEAD-5]).
    private mutating func confirm(_ host: HostIndex, _ clause: CertificateClause) -> RequestAnswer {
        let view = lifecycle == .member ? adopted : known
        guard host != own, host.row < settings.hostCount, view.entries[host].standing != .absent else {
            return .wrongHost
        }
        peers[host.row].confirmed = view.entries[host].number
        peers[host.row].confirmedBy = clause
        return .accepted
    }

    private mutating func emergencyDisable(now: MonotonicInstant, into orders: inout Orders) -> RequestAnswer
    {
        switch lifecycle {
        case .member where gate.isolatedSince != nil:
            // Refuse: the host's VMs may run elsewhere by now, and a disarmed host has no gate.
            return .wrongPhase
        case .member, .resuming:
            // The host stays a member with a lease until its peers know. Before that, they could restart its
            // VMs.
            if !fence.isUnguarding {
                fence.startedAt = now
                for host in others { peers[host.row].hasConfirmedUnguarded = false }
            }
            fence.isUnguarding = true
            return .accepted
        case .unguarded:
            return .accepted
        case .surveying, .numbering, .joining, .holding, .arming, .renouncing, .departing, .gone, .disabled,
            .fencing:
            return .wrongPhase
        }
    }
}
