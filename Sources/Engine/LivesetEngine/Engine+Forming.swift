import PoolModel

// Forming the first view of a pool, and the next one after a full outage ([JOIN-3], [JOIN-4]).
extension Engine {
    /// Whether a host may run VMs under `number` without a watchdog, so that its silence proves nothing.
    ///
    /// The host's slot shows this state. An unreadable slot may have shown it, unless the pool is active
    /// (decision 0091).
    func mayRunGuestsUnarmed(_ host: HostIndex, _ number: IncarnationNumber) -> Bool {
        let isUnknown = known.state != .active && peers[host.row].verdict != .valid
        return isUnknown || peers[host.row].runsGuestsUnarmed(number)
    }

    /// Whether this host waits to be readmitted under its current number (decision 0039).
    ///
    /// Such a host runs VMs without a watchdog in a pool that is not enabled yet.
    var isWaitingToComeBack: Bool {
        lifecycle == .disabled && hasGuests && !fence.isSpent && !fence.isSpendPending
            && known.state != .active
            && known.epoch == adopted.epoch
    }

    /// Whether `host` waits to be readmitted, according to its slot.
    private func isWaitingToComeBack(_ host: HostIndex, now: MonotonicInstant) -> Bool {
        let record = peers[host.row]
        let number = known.epoch == .zero ? record.newest.number : known.entries[host].number
        return isPresent(host, now: now) && record.slot.phase == .disabled && record.slot.epoch == known.epoch
            && record.runsGuestsUnarmed(number)
    }

    /// Whether the next view must include every host ([JOIN-3]).
    ///
    /// This is true for a pool that was never enabled or is disabled. It is also true if enabling left hosts
    /// with running VMs behind. Enabling then starts again, because those hosts can never be certified dead.
    private func needsEveryHost(now: MonotonicInstant) -> Bool {
        if known.epoch == .zero { return true }
        switch known.state {
        case .disabled: return true
        case .enabling: return isWaitingToComeBack || others.contains { isWaitingToComeBack($0, now: now) }
        case .active: return false
        }
    }

    /// Lets a host that waits for admission propose the next view itself, if it may.
    mutating func considerForming(now: MonotonicInstant, into orders: inout Orders) {
        applyKnownView(now: now, into: &orders)
        guard lifecycle == .joining || isWaitingToComeBack else { return }
        guard canDecide(now: now), !isQuarantined else { return }
        // If a view already admits this number, only the watchdog is missing. No new view is needed.
        let isLetIn = lifecycle == .joining && known.includes(own, incarnation.number)
        guard !isLetIn, now >= nextArmingAt else { return }
        guard proposer.stage == .idle || proposer.stage == .flagging else { return }
        certifyForForming(now: now, into: &orders)
        guard let desire = formingView(now: now), !awaitsMember(outside: desire.view, at: now) else {
            formableSince = nil
            if proposer.stage == .idle { proposer.finish() }
            return
        }
        let since = formableSince ?? now
        formableSince = since
        // Hosts that boot together start moments apart. Give all of them time to be in the first view.
        let isWhole = known.members.isSubset(of: desire.view.members) && !known.members.isEmpty
        let timeout = isWhole || desire.view.state != .active ? TimeSpan.zero : timing.formingWait
        let turn = since + timeout + timing.proposerStagger * desire.staying.rank(of: own)
        if now >= turn { propose(desire, now: now, into: &orders) }
    }

    /// The view that a joining host may propose; nil while it may not.
    func formingView(now: MonotonicInstant) -> Desire? {
        if isConfigured, let view = reconfiguredDisabledView {
            return Desire(view: view, host: nil, reason: nil, staying: HostSet(own))
        }
        guard isConfigured, formObstacle(now: now) == nil else { return nil }
        let isEnabling = needsEveryHost(now: now)
        let candidates = isEnabling ? configuredHosts : joiningClique(now: now)
        var view = known
        view.epoch = known.epoch.next
        view.featureLevel = commonLevel
        view.state = isEnabling ? .enabling : known.state
        for host in HostSet(first: settings.hostCount) {
            let entry = view.entries[host]
            if candidates.contains(host) {
                let number = host == own ? incarnation.number : peers[host.row].newest.number
                view.entries[host] = ViewEntry(
                    number: number,
                    standing: .member,
                    reason: nil,
                    removedIn: entry.removedIn
                )
            } else if entry.standing == .member {
                view.entries[host] = ViewEntry(
                    number: entry.number,
                    standing: isCertifiedForForming(host) ? .absent : .removed,
                    reason: .formedWithout,
                    removedIn: view.epoch
                )
                view.entries[host].isGated = entry.isGated
            } else if entry.standing == .removed && peers[host.row].isCertified(entry.number) {
                view.entries[host].standing = .absent
            }
        }
        dropMarkOfTheDead(in: &view)
        Self.dropIdleGates(in: &view)
        _ = markUnguarded(in: &view, admits: true, except: candidates, now: now)
        if settings.hasMasterLock {
            freeLockOfTheDead(&view)
        } else if view.master == nil || !candidates.contains(view.master ?? own) {
            view.master = heaviest(candidates)
        }
        return Desire(view: view, host: candidates.first, reason: nil, staying: candidates)
    }

    private func heaviest(_ candidates: HostSet) -> HostIndex? {
        var best: HostIndex?
        var weight = -1
        for host in candidates {
            let own = host == self.own
            let candidate = Int(own ? settings.weight : peers[host.row].slot.weight)
            if candidate > weight { (best, weight) = (host, candidate) }
        }
        return best
    }

    /// What keeps this host from forming the pool, and the hosts involved; nil if nothing does.
    func formObstacle(now: MonotonicInstant) -> (obstacle: JoinObstacle, hosts: HostSet)? {
        if needsEveryHost(now: now) {
            if known.state == .disabled && !someoneAsksEnable(now: now) { return (.poolDisabled, HostSet()) }
            var missing = HostSet()
            let others = configuredHosts.without(own)
            for host in others where !isReadyToForm(host, now: now) || !isMutual(own, host, now: now) {
                missing.insert(host)
            }
            for left in others {
                for right in others where right > left && !isMutual(left, right, now: now) {
                    missing.insert(right)
                }
            }
            return missing.isEmpty ? nil : (.waitingForHosts, missing)
        }
        if formsByForceAfter == known.epoch { return nil }
        let isInIt = isInLastView
        var open = HostSet()
        // The view may refer to another host with this name, which may still be alive.
        if !isPlaceProved && known.entries[own].standing != .absent { open.insert(own) }
        for host in known.members where host != own {
            let record = peers[host.row]
            guard let certificate = record.certificate, record.isCertified(known.entries[host].number) else {
                if !isInIt || record.formAroundSeenAt != record.seenAt { open.insert(host) }
                continue
            }
            // A host outside the last view may form only on certificates that need no lease arithmetic
            // ([JOIN-4]).
            if !isInIt {
                switch certificate.clause {
                case .tombstone, .confirmedOff, .operatorConfirmed: break
                case .leaseExpiry, .newBoot, .carriedByView: open.insert(host)
                }
            }
        }
        return open.isEmpty ? nil : (.notCertified, open)
    }

    /// Whether the member in the last view is this host itself, not the host that it was cloned from
    /// ([INC-2]).
    var isInLastView: Bool { known.entries[own].standing == .member && isPlaceProved }

    private func isReadyToForm(_ host: HostIndex, now: MonotonicInstant) -> Bool {
        isJoining(host, now: now) || isWaitingToComeBack(host, now: now)
    }

    private func isCertifiedForForming(_ host: HostIndex) -> Bool {
        peers[host.row].isCertified(known.entries[host].number)
    }

    /// Whether an operator has asked, on any host, to enable the pool.
    func someoneAsksEnable(now: MonotonicInstant) -> Bool {
        if requests.asksEnable { return true }
        for host in others where isStorageLive(host, at: now) && peers[host.row].slot.requests.asksEnable {
            return true
        }
        return false
    }

    /// Certifies members of the last view, so that this host may form ([JOIN-4]).
    private mutating func certifyForForming(now: MonotonicInstant, into orders: inout Orders) {
        guard known.epoch != .zero, known.state != .disabled else { return }
        for host in known.members.union(known.removed) where host != own {
            let entry = known.entries[host]
            certifyAtOnce(host, entry, now: now, into: &orders)
            guard isInLastView, !peers[host.row].isCertified(entry.number) else {
                continue
            }
            guard round.lastGoodCompleted == now else { continue }
            expireForForming(host, entry, now: now, into: &orders)
        }
    }

    /// Applies [DEAD-1] to a member of a view that this host has not adopted.
    ///
    /// No view has removed the host yet. Silence for the certainly-dead time D proves that any lease it held
    /// has expired, but it may still get a *first* lease. A host that was admitted and paused before it armed
    /// can wake up, read the last view and adopt it. The pool therefore forms around such a host: the next
    /// view lists it as removed, and its certificate counts from the adoption of that view (decision 0007).
    private mutating func expireForForming(
        _ host: HostIndex,
        _ entry: ViewEntry,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        guard let proof = expiryProof(host, entry, readIssuedAt: round.lastGoodReadIssued, now: now) else {
            return
        }
        // The host cannot get a first lease if a view on the disk removes it, or if it has already armed. A
        // gated host can get a lease again.
        let mayReturn = entry.isGated && !mutation.certifiedBeforeRemoval
        if mayReturn, entry.standing == .member { mark(.gate4RemovedFirst) }
        if entry.standing == .removed || peers[host.row].armed == entry.number && !mayReturn {
            mark(.join4Expired)
            issue(proof, into: &orders)
        } else {
            peers[host.row].formAroundSeenAt = peers[host.row].seenAt
        }
    }

    /// Whether two joining hosts hear each other, by their rows.
    private func isMutual(_ left: HostIndex, _ right: HostIndex, now: MonotonicInstant) -> Bool {
        joinerHears(left, right, now: now) && joinerHears(right, left, now: now)
    }

    private func joinerHears(_ host: HostIndex, _ other: HostIndex, now: MonotonicInstant) -> Bool {
        if host == own {
            return peers[other.row].isHeard(at: now, timing)
                && peers[other.row].slot.incarnation.number == peers[other.row].newest.number
        }
        let number = other == own ? incarnation.number : peers[other.row].newest.number
        return isStorageLive(host, at: now) && peers[host.row].slot.hears[other] == number
    }

    /// The best clique of joining hosts that this host is in.
    private func joiningClique(now: MonotonicInstant) -> HostSet {
        var hosts = PerHost<PartitionHost>(repeating: PartitionHost())
        var candidates = HostSet(own)
        for host in others {
            guard isJoining(host, now: now), isMutual(own, host, now: now) else { continue }
            guard peers[host.row].newest.number > known.entries[host].number else { continue }
            candidates.insert(host)
        }
        for left in candidates {
            for right in candidates where right != left && isMutual(left, right, now: now) {
                hosts[left].connected.insert(right)
            }
        }
        return CliqueSearch.best(among: candidates, hosts: hosts, master: known.master).members.union(
            HostSet(own)
        )
    }
}
