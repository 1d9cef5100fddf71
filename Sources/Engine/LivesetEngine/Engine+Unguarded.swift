import PoolModel

/// The writes of the incarnation file that have no answer yet; answers come in the order of the writes.
struct OwnFileWrites: BitwiseCopyable, StateCodable {
    private(set) var openCount = 0
    /// The oldest open write changes only the unguarded peers.
    var isForPeers = false
    /// A write that changes the unguarded peers is open or has failed, so the file may have either content.
    private(set) var isUncertain = false

    mutating func begin(isChange: Bool) {
        openCount += 1
        if isChange { isUncertain = true }
    }

    /// Returns whether the write changed only the unguarded peers.
    mutating func finish(succeeded: Bool) -> Bool {
        openCount = max(openCount - 1, 0)
        if succeeded, openCount == 0 { isUncertain = false }
        return exchange(&isForPeers, with: false)
    }

    mutating func code(in coder: inout StateCoder) {
        coder.code(&openCount)
        coder.code(&isForPeers)
        coder.code(&isUncertain)
    }
}

// An emergency disable is durable before the host disarms ([LEAVE-4], decision 0030).
extension Engine {

    // MARK: The host that disarms

    /// Whether an emergency disable waits only for its peers.
    func mayDisarmUnguarded(at now: MonotonicInstant) -> Bool {
        guard fence.isUnguarding, lifecycle == .member, watchdog.isOpen else { return false }
        // A closed gate opens only by a lease ([GATE-2]).
        return !adopted.entries[own].isGated || lease.until > now
    }

    /// Disarms once a view marks this host, or every host that could certify it has confirmed.
    ///
    /// Until then it remains a member, and an expired lease still fences it.
    mutating func advanceUnguarded(now: MonotonicInstant, into orders: inout Orders) {
        guard mayDisarmUnguarded(at: now) else { return }
        if fence.isUnguardedInView || mutation.unguardedSlotSuffices && fence.isUnguardedWritten {
            mark(.leave2UnguardedWritten)
            return disarm(.unguarded, into: &orders)
        }
        var concerned = members.union(uncertified)
        // Under XAPI a disarmed host stops its daemon for good. It never echoes, and never certifies.
        for host in uncertified
        where settings.hasMasterLock && peers[host.row].unguarded == adopted.entries[host].number {
            concerned.remove(host)
        }
        var isAnyAlive = false
        for host in others where concerned.contains(host) || peers[host.row].isHeard(at: now, timing) {
            // An incarnation that the operator has confirmed dead certifies nobody.
            let record = peers[host.row]
            if record.confirmed != .none, record.confirmed >= record.newest.number { continue }
            guard record.hasConfirmedUnguarded else { return mark(.leave2UnguardedWaits) }
            isAnyAlive = true
        }
        // A view is the better record, so a host that can decide views waits for the view.
        let isViewDue = canDecide(now: now) && !adopted.entries[own].isUnguarded
        if isViewDue, now - fence.startedAt < timing.storageTimeout { return }
        if isAnyAlive, mayHaveAdmitted { return }
        mark(.leave2UnguardedHeard)
        disarm(.unguarded, into: &orders)
    }

    /// Notes whether `view` newly marks this host as unguarded.
    ///
    /// Only a new mark counts, because this host may already have proposed to clear an older mark.
    mutating func recordOwnMark(in view: View) {
        let wasUnmarked = adopted.epoch != .zero && !adopted.entries[own].isUnguarded
        if fence.isUnguarding, wasUnmarked, view.entries[own].isUnguarded { fence.isUnguardedInView = true }
    }

    /// Processes a peer's heartbeat that echoes the heartbeat which this host composed at `issue`.
    mutating func handleUnguardedEcho(_ heartbeat: Heartbeat, echoing issue: MonotonicInstant) {
        let row = heartbeat.sender.row
        // A later view may have members that this host does not know.
        if fence.isUnguarding, issue > fence.startedAt, !heartbeat.mayForgetUnguarded,
            heartbeat.epoch <= adopted.epoch
        {
            peers[row].hasConfirmedUnguarded = true
        }
        // The peer is armed again. The echo proves that it said so after it last said *unguarded*.
        guard peers[row].unguarded != .none, heartbeat.phase == .member, issue > peers[row].unguardedSeenAt,
            peers[row].slot.incarnation == heartbeat.incarnation, peers[row].slot.watchdog > .zero,
            known.includes(heartbeat.sender, heartbeat.incarnation.number),
            !known.entries[heartbeat.sender].isUnguarded, !mutation.unguardedForEver
        else { return }
        peers[row].recordUnguarded(.none, at: .distantPast)
    }

    // MARK: The incarnation file of its peers

    mutating func recallUnguarded() {
        guard let file, !mutation.unguardedFileIgnored else { return }
        for host in others { peers[host.row].unguarded = file.unguarded[host] }
    }

    /// Whether the next run of this host would know the unguarded peers that this one knows.
    var isUnguardedInFile: Bool {
        guard !fileWrites.isUncertain else { return false }
        var recorded = PerHost<IncarnationNumber>(repeating: .none)
        if let file { recorded = file.unguarded }
        for host in others where recorded[host] != peers[host.row].unguarded { return false }
        return true
    }

    mutating func recordUnguarded(into orders: inout Orders) {
        guard fileWrites.openCount == 0, lifecycle != .fencing, lifecycle != .gone, !isUnguardedInFile,
            let file,
            file.boot == start.boot, file.number == incarnation.number
        else { return }
        persist(file.mark, into: &orders)
        fileWrites.isForPeers = true
    }

    /// Whether an emergency disable that this host has heard of could still be lost.
    var mayForgetUnguarded: Bool {
        guard others.contains(where: { peers[$0.row].unguarded != .none }), !mutation.unguardedEchoedEarly
        else { return false }
        return !isUnguardedInFile || mayHaveAdmitted
    }

    /// Whether a ballot of this host may yet admit a host that knows nothing of an emergency disable.
    private var mayHaveAdmitted: Bool {
        guard round.hasSurveyed else { return true }
        return isOpenAdmission(proposer.value)
            || book.record.bal != .none && isOpenAdmission(book.record.proposal)
    }

    private func isOpenAdmission(_ proposal: View) -> Bool {
        proposal.epoch > known.epoch && !proposal.members.isSubset(of: known.members)
    }

    // MARK: Views

    /// Takes the unguarded marks of the newest view, and forgets the incarnations that it records as dead.
    mutating func learnUnguarded(now: MonotonicInstant) {
        for host in others {
            let (entry, number) = (known.entries[host], peers[host.row].unguarded)
            if entry.standing != .absent, entry.isUnguarded {
                peers[host.row].recordUnguarded(entry.number, at: now)
            } else if entry.number > number || entry.number == number && entry.standing == .absent {
                peers[host.row].recordUnguarded(.none, at: .distantPast)
            }
        }
    }

    /// Sets the unguarded marks of the next view, and returns whether that is a reason to propose it.
    ///
    /// Only the host itself clears its mark, once it is armed again. The hosts in `forming` begin anew.
    func markUnguarded(
        in view: inout View,
        admits: Bool,
        except forming: HostSet = HostSet(),
        now: MonotonicInstant
    ) -> Bool {
        var hasChanged = false
        for host in HostSet(first: settings.hostCount).subtracting(forming) {
            let entry = view.entries[host]
            view.entries[host].isUnguarded = false
            guard entry.standing != .absent, !mutation.unguardedNotInView else { continue }
            let wasMarked = known.entries[host].isUnguarded && known.entries[host].number == entry.number
            let isMarked =
                if host == own {
                    fence.isUnguarding || wasMarked && !watchdog.isOpen
                } else {
                    wasMarked
                        || peers[host.row].unguarded == entry.number
                            && (admits || !seemsGuarded(host, now: now))
                }
            view.entries[host].isUnguarded = isMarked
            if isMarked != wasMarked { hasChanged = true }
        }
        return hasChanged
    }

    /// Whether `host` would clear its unguarded mark at once, so that views would follow each other without
    /// end.
    private func seemsGuarded(_ host: HostIndex, now: MonotonicInstant) -> Bool {
        let record = peers[host.row]
        if record.isHeard(at: now, timing), record.heartbeatPhase == .unguarded { return false }
        return isStorageLive(host, at: now) && record.slot.phase != .unguarded
    }
}
