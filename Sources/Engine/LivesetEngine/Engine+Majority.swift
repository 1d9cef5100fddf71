import PoolModel

// The longer wait for a host that may live on as part of a majority ([DEAD-1] (d)).
extension Engine {
    /// Updates the majority's end M for the incarnation of `host` that the newest view names, and returns it.
    ///
    /// M is `distantPast` if the terms of the evidence time E already cover enough hosts. Otherwise it is
    /// when this host first knew that enough hosts promise nothing more, or `distantFuture` before that.
    mutating func majorityEnd(of host: HostIndex, now: MonotonicInstant) -> MonotonicInstant {
        guard peers[host.row].majorityEndedAt != .distantPast else { return .distantPast }
        // The operator who forced the pool to form has said that the hosts left out are off ([JOIN-4]).
        if known.entries[host].standing == .removed, formsByForceAfter?.next == known.entries[host].removedIn,
            known.entries[host].reason == .formedWithout
        {
            peers[host.row].majorityEndedAt = .distantPast
            return .distantPast
        }
        var (dated, stopped) = (HostSet(own), HostSet(own))
        for other in others where other != host && hasStoppedPromising(other, to: host) {
            stopped.insert(other)
            if isLastPromiseDated(of: other, to: host) || mutation.stopsUndated { dated.insert(other) }
        }
        if mutation.majorityIgnored || mutation.formingIgnoresMajority && lifecycle != .member {
            return .distantPast
        }
        var end = MajorityRule.end(
            before: peers[host.row].majorityEndedAt,
            dated: dated,
            stopped: stopped,
            now: now
        ) {
            mayHaveMajority(host, without: $0)
        }
        if hasLeftMajoritiesBehind(host, stopped: stopped) { end = min(end, now) }
        peers[host.row].majorityEndedAt = end
        return end
    }

    private func mayHaveMajority(_ host: HostIndex, without stopped: HostSet) -> Bool {
        majority.mayHaveMajority(host, slot: peers[host.row].slot, newest: known, stopped: stopped, mutation)
    }

    /// Whether the heartbeats of `host` show a newer view than its slot, and it has no majority in that view
    /// or any later view.
    ///
    /// `host` takes no more lease under an older view: a later run of its daemon needs a good round first.
    private func hasLeftMajoritiesBehind(_ host: HostIndex, stopped: HostSet) -> Bool {
        let record = peers[host.row]
        guard record.newest.number == known.entries[host].number, record.heartbeatEpoch > record.slot.epoch
        else { return false }
        var shown = record.slot
        (shown.incarnation, shown.epoch) = (record.newest, record.heartbeatEpoch)
        return !majority.mayHaveMajority(host, slot: shown, newest: known, stopped: stopped, mutation)
    }

    /// Whether `other` will never again promise a lease to the incarnation of `host` that the newest view
    /// names.
    ///
    /// Not every certificate shows that: a host whose access to the storage was revoked goes on echoing.
    private func hasStoppedPromising(_ other: HostIndex, to host: HostIndex) -> Bool {
        let record = peers[other.row]
        let (admitted, entry) = (known.entries[other].number, known.entries[host])
        if mutation.anyCertificateStops && record.isCertified(admitted) { return true }
        if mutation.joiningSlotStops && record.slot.phase == .joining { return true }
        let clause = CertificateRule.immediate(record, number: admitted)
        if clause == .tombstone || clause == .newBoot { return true }
        guard entry.standing == .removed, record.newest.number == admitted else { return false }
        return isLastPromiseDated(of: other, to: host)
            || record.shownEpoch >= entry.removedIn && !mutation.onlySlotsStop
    }

    /// Whether the slot of `other` has stated the age of its last promise to `host` ([DEAD-1] (c)).
    private func isLastPromiseDated(of other: HostIndex, to host: HostIndex) -> Bool {
        lifecycle == .member && removed.contains(host) && departures.isNoted(other, removed: host)
    }

    /// The instant from which the certainly-dead time D counts.
    ///
    /// The host's other leases end at most the grace period G after `evidence`.
    func waitStart(evidence: MonotonicInstant, majorityEndedAt end: MonotonicInstant) -> MonotonicInstant {
        MajorityRule.waitStart(evidence: evidence, majorityEndedAt: end, limit: settings.largestMajorityLease)
    }

    /// Forgets the majority's end M of every host that has been a member since the known view; `view` is the
    /// next known one.
    mutating func forgetMajorityEnds(for view: View) {
        for host in others
        where view.entries[host] != known.entries[host] || view.entries[host].standing == .member {
            peers[host.row].majorityEndedAt = .distantFuture
        }
    }

    /// With whom this host lives on [LEASE-Q] and until when, if nothing changes; for display.
    func majorityOutlook(at now: MonotonicInstant) -> (partners: HostSet, end: MonotonicInstant) {
        var (partners, recent) = (HostSet(), 0)
        for host in members.without(own) where now - peers[host.row].newestPromise < timing.grace {
            partners.insert(host)
            if now - peers[host.row].newestPromise < timing.grace / 2 { recent += 1 }
        }
        let lasts = recent >= MajorityRule.partnersNeeded(inViewOf: members.count) ?? .max
        return (partners, lasts ? lease.baseEnd + settings.majorityLease : lease.until)
    }

    /// When `host` can be certified at the latest, if that waits for the end of a majority; else nil.
    func endOfMajorityWait(for host: HostIndex, now: MonotonicInstant) -> MonotonicInstant? {
        let (record, entry) = (peers[host.row], known.entries[host])
        guard entry.standing != .absent, !record.isCertified(entry.number), known.state == .active,
            record.majorityEndedAt == .distantFuture, record.unguarded != entry.number,
            settings.largestMajorityLease > .zero, isStorageLive(at: now)
        else { return nil }
        let isForming = lifecycle == .joining && isInLastView && liveMembers(now: now).isEmpty
        // Leave out the hosts that are heard: they are about to show that they have stopped promising.
        guard isForming || lifecycle == .member && entry.standing == .removed,
            mayHaveMajority(host, without: published.heard.union(HostSet(own)))
        else { return nil }
        let start = waitStart(evidence: evidence(against: host), majorityEndedAt: .distantFuture)
        let end = start + certainlyDead(host, entry)
        return end == .distantFuture ? nil : end
    }
}
