import PoolModel

// Mastership as a lock, for a master that never checks whether it still is one ([VIEW-8]).
//
// A host claims the lock by naming itself in `asksMaster`. The holder releases it by naming any other row.
extension Engine {
    mutating func handleLockRequest(claims: Bool) -> RequestAnswer {
        guard settings.hasMasterLock, lifecycle == .member, adopted.state == .active else {
            return .wrongPhase
        }
        guard adopted.master == (claims ? nil : own), let row = claims ? own : others.first else {
            return .wrongHost
        }
        requests.asksMaster = row
        return .accepted
    }

    /// Drops a claim once any host holds the lock, and a release once this host does not hold it.
    mutating func clearLockRequest() {
        let isOpen = adopted.master == (requests.asksMaster == own ? nil : own)
        if !isOpen { requests.asksMaster = nil }
    }

    /// Frees or grants the lock in the next view, and returns whether its holder changed.
    func passLock(_ view: inout View) -> Bool {
        let former = view.master
        if let former {
            if let row = lockRequest(of: former), row != former { view.master = nil }
            freeLockOfTheDead(&view)
        } else {
            view.master = view.members.first { lockRequest(of: $0) == $0 }
        }
        return view.master != former
    }

    /// Frees the lock of a dead holder; a removed host keeps the lock until it is certified dead.
    func freeLockOfTheDead(_ view: inout View) {
        if let holder = view.master, view.entries[holder].standing == .absent { view.master = nil }
    }

    /// Whether `view` is needed to publish a certificate.
    ///
    /// The holder of the lock may have lost its storage. It then learns of a death only from a view. So does
    /// a daemon that is about to restart for a new configuration ([CONF-6]).
    func publishesDeath(_ view: View) -> Bool {
        guard view.removed != removed else { return false }
        return settings.hasMasterLock || configuration != 0 && !members.allSatisfy { hasSettled($0) }
    }

    /// Whether XAPI could choose `host` for a VM, although it lives without the storage that this host has.
    private func lacksStorage(_ host: HostIndex, at now: MonotonicInstant) -> Bool {
        settings.hasMasterLock && settings.storageLossLimit != .forever && hearsMember(host, at: now)
            && !isStorageLive(host, at: now)
    }

    /// Whether a removed host can be certified dead by time; a disarmed host cannot.
    private func expires(_ host: HostIndex) -> Bool {
        peers[host.row].unguarded != adopted.entries[host].number
    }

    /// Whether `host`, which lacks storage, is removed early because another host was lost ([XAPI-6]).
    ///
    /// If this host's storage has stalled too, the death may have caused both stalls, so `host` gets the full
    /// path-loss limit L. `host` should adopt the lost host's removal first. Otherwise its certificate would
    /// wait for the majority lease that the two hosts may hold ([DEAD-1] (d)).
    func isInTheWayOfRestarts(_ host: HostIndex, at now: MonotonicInstant) -> Bool {
        guard lacksStorage(host, at: now), removed.contains(where: { expires($0) }) else { return false }
        let record = peers[host.row]
        let isAlone =
            record.freshAt > round.gapEndedAt + timing.storageTimeout && record.shownEpoch >= adopted.epoch
        return stillness(of: host, at: now) >= (isAlone ? timing.grace : channelLimit)
    }

    /// Whether no view may record a death yet, because XAPI would start the dead host's VMs on a host without
    /// storage.
    func holdsDeathsBack(at now: MonotonicInstant) -> Bool {
        guard settings.hasMasterLock, lifecycle == .member, adopted.state == .active else { return false }
        let hasMemberWithoutStorage = members.without(own).contains {
            !peers[$0.row].isCertified(adopted.entries[$0].number) && lacksStorage($0, at: now)
        }
        return hasMemberWithoutStorage
            || uncertified.contains { adopted.entries[$0].reason == .storageLost && expires($0) }
    }

    /// Makes joins wait if `view` records a death, and a coordinator is there to see it ([XAPI-5]).
    mutating func recordDeaths(in view: View, now: MonotonicInstant) {
        guard settings.hasMasterLock else { return }
        if view.master == nil {
            joinsWaitUntil = .distantPast
        } else if !members.union(removed).isSubset(of: view.members.union(view.removed)) {
            joinsWaitUntil = now + Timing.deathShowingLimit
        }
    }

    /// Whether XAPI had its chance to see that the former incarnation of `host` is dead ([XAPI-5]).
    func isDeathShown(_ host: HostIndex, now: MonotonicInstant) -> Bool {
        !settings.hasMasterLock || adopted.entries[host].standing == .absent && now >= joinsWaitUntil
    }

    private func lockRequest(of host: HostIndex) -> HostIndex? {
        guard host != own else { return requests.asksMaster }
        let slot = peers[host.row].slot
        let isCurrent = slot.epoch == adopted.epoch && adopted.includes(host, slot.incarnation.number)
        return isCurrent ? slot.requests.asksMaster : nil
    }
}
