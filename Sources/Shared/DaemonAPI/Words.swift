package import PoolModel

/// A host's phase as named on the wire.
package enum PhaseWord: String, Codable, Sendable, CaseIterable {
    /// The slot as *format* wrote it.
    case empty
    /// Not a member yet, wants to be.
    case joining
    /// In the liveset.
    case member
    /// A member that asks for a view without it.
    case leaving
    /// Left cleanly.
    case left
    /// Fenced itself after every guest was stopped.
    case fenced
    /// Runs without a watchdog after an emergency disable.
    case unguarded
    /// Stays out by itself: flapping or boot loop.
    case quarantined = "quarantined"
    /// The pool is disabled and this host disarmed.
    case disabled

    /// The wire name of `phase`.
    package init(_ phase: HostPhase) {
        switch phase {
        case .empty: self = .empty
        case .joining: self = .joining
        case .member: self = .member
        case .leaving: self = .leaving
        case .left: self = .left
        case .fenced: self = .fenced
        case .unguarded: self = .unguarded
        case .quarantined: self = .quarantined
        case .disabled: self = .disabled
        }
    }
}

/// What the pool does, as named on the wire.
package enum PoolStateWord: String, Codable, Sendable, CaseIterable {
    /// Armed for the first time, no restarts yet.
    case enabling
    /// Hosts fence, VMs are restarted.
    case active
    /// Disarmed everywhere.
    case disabled

    /// The wire name of `state`.
    package init(_ state: PoolState) {
        switch state {
        case .enabling: self = .enabling
        case .active: self = .active
        case .disabled: self = .disabled
        }
    }
}

/// What a view says of a host, as named on the wire.
package enum StandingWord: String, Codable, Sendable, CaseIterable {
    /// Not in the liveset, and no death certificate is outstanding.
    case absent
    /// In the liveset.
    case member
    /// Left out and not certified dead yet by the proposer of the view.
    case removed

    /// The wire name of `standing`.
    package init(_ standing: HostStanding) {
        switch standing {
        case .absent: self = .absent
        case .member: self = .member
        case .removed: self = .removed
        }
    }
}

/// Why a view left a host out, as named on the wire.
package enum RemovalWord: String, Codable, Sendable, CaseIterable {
    /// Nobody heard the host and its slot did not change.
    case silent
    /// On the wrong side of a network partition.
    case partitioned
    /// Without storage for longer than the pool's limit.
    case storageLost = "storage-lost"
    /// The operator fenced the host.
    case askedOut = "asked-out"
    /// The host left cleanly.
    case left
    /// The host was known dead already.
    case knownDead = "known-dead"
    /// The pool formed again without the host.
    case formedWithout = "formed-without"

    /// The wire name of `reason`.
    package init(_ reason: RemovalReason) {
        switch reason {
        case .silent: self = .silent
        case .partitioned: self = .partitioned
        case .storageLost: self = .storageLost
        case .askedOut: self = .askedOut
        case .left: self = .left
        case .knownDead: self = .knownDead
        case .formedWithout: self = .formedWithout
        }
    }
}

/// Why a host stopped itself, as named on the wire.
package enum SelfFenceWord: String, Codable, Sendable, CaseIterable {
    /// No lease was left.
    case leaseExpired = "lease-expired"
    /// A decided view leaves the host out.
    case removedFromView = "removed-from-view"
    /// Too long between the check of the lease and the feed.
    case stalledFeed = "stalled-feed"
    /// The watchdog could not be opened or fed.
    case watchdogUnavailable = "watchdog-unavailable"
    /// The operator asked for it.
    case operatorRequest = "operator-request"
    /// The daemon crashed too often in a row.
    case crashLoop = "crash-loop"
    /// XAPI failed on this host.
    case toolstackFailed = "toolstack-failed"
    /// A VM lost its disk on this host only.
    case guestDiskLost = "guest-disk-lost"
    /// A VM had ended, but one of its writes still hung.
    case guestWriteHung = "guest-write-hung"

    /// The wire name of `reason`.
    package init(_ reason: SelfFenceReason) {
        switch reason {
        case .leaseExpired: self = .leaseExpired
        case .removedFromView: self = .removedFromView
        case .stalledFeed: self = .stalledFeed
        case .watchdogUnavailable: self = .watchdogUnavailable
        case .operatorRequest: self = .operatorRequest
        case .crashLoop: self = .crashLoop
        case .toolstackFailed: self = .toolstackFailed
        case .guestDiskLost: self = .guestDiskLost
        case .guestWriteHung: self = .guestWriteHung
        }
    }
}

/// Which clause certified a host dead, as named on the wire.
package enum CertificateWord: String, Codable, Sendable, CaseIterable {
    /// The host's lease must have run out ([DEAD-1]).
    case leaseExpiry = "lease-expiry"
    /// The host's own last record says that it has stopped ([DEAD-2]).
    case tombstone
    /// The host has rebooted ([DEAD-3]).
    case newBoot = "new-boot"
    /// A fence agent or the storage target confirmed that the host is off ([DEAD-4]).
    case confirmedOff = "confirmed-off"
    /// The operator confirmed that the host is dead ([DEAD-5]).
    case operatorConfirmed = "operator-confirmed"
    /// A later view no longer lists the host as removed.
    case carriedByView = "carried-by-view"
    /// A newer incarnation was admitted, and its manager reports that it does not run the VM.
    case newerIncarnation = "newer-incarnation"

    /// Why a host with this certificate is dead, for the middle of a sentence.
    package var reason: String {
        switch self {
        case .leaseExpiry: "its lease must have run out"
        case .tombstone: "its own last record says that it had stopped every guest"
        case .newBoot: "it has rebooted or joined again"
        case .confirmedOff: "a fence agent or the storage target confirmed that it is off"
        case .operatorConfirmed: "an operator confirmed it"
        case .carriedByView: "a later view no longer lists it, and that view's proposer had certified it"
        case .newerIncarnation: "the host has joined again, and does not run this VM"
        }
    }

    /// `reason`, with the rule of docs/internals/protocol.md.
    package var reasonAndRule: String {
        switch self {
        case .leaseExpiry: reason + " [DEAD-1]"
        case .tombstone: reason + " [DEAD-2]"
        case .newBoot, .newerIncarnation: reason + " [DEAD-3]"
        case .confirmedOff: reason + " [DEAD-4]"
        case .operatorConfirmed: reason + " [DEAD-5]"
        case .carriedByView: reason + " (section 4)"
        }
    }

    /// The wire name of `clause`.
    package init(_ clause: CertificateClause) {
        switch clause {
        case .leaseExpiry: self = .leaseExpiry
        case .tombstone: self = .tombstone
        case .newBoot: self = .newBoot
        case .confirmedOff: self = .confirmedOff
        case .operatorConfirmed: self = .operatorConfirmed
        case .carriedByView: self = .carriedByView
        }
    }
}

/// Which rule carries a host's lease, as named on the wire.
package enum LeaseGroundWord: String, Codable, Sendable, CaseIterable {
    case none
    /// The host's own statefile rounds ([LEASE-S]).
    case storage
    /// The peers' vouches ([LEASE-M]).
    case vouched
    /// Every member lost its storage ([LEASE-A]).
    case allLost = "all-lost"
    /// The host is part of a majority that has lost the storage ([LEASE-Q]).
    case majority
}

/// What keeps a host from joining, as named on the wire.
package enum JoinObstacleWord: String, Codable, Sendable, CaseIterable {
    /// The statefile cannot be read or written ([JOIN-2]).
    case noStatefile = "no-statefile"
    /// Writes of former incarnations may still land ([VIEW-3]).
    case lateWriteWait
    /// Not heard by, or does not hear, some storage-live members.
    case notHeard = "not-heard"
    /// The pool enables only when more hosts have joined ([JOIN-3]).
    case waitingForHosts = "waiting-for-hosts"
    /// Members of the last view are not certified dead ([JOIN-4]).
    case notCertified = "not-certified"
    /// Quarantined by itself ([FAULT-7], [FAULT-8]).
    case quarantined = "quarantined"
    case poolDisabled = "pool-disabled"
    /// The watchdog could not be opened.
    case watchdog
    /// VMs run from before; they have to be stopped first.
    case guestsFromBefore = "guests-from-before"
    /// The host's version is older than the pool's protocol version ([VIEW-7]).
    case olderVersion = "older-version"
    /// Another host runs under this host's name ([INC-2]).
    case otherIncarnation = "other-incarnation"
    /// An earlier incarnation of this host may still be running ([INC-2]).
    case earlierIncarnation = "earlier-incarnation"
}

/// How a row of the statefile was read, as named on the wire.
package enum SlotVerdictWord: String, Codable, Sendable, CaseIterable {
    /// A valid slot of this pool.
    case valid
    /// The checksum is wrong.
    case torn
    /// Another generation, an unknown version, a wrong MAC or a wrong owner.
    case foreign

    /// The wire name of `verdict`.
    package init(_ verdict: SlotReading.Verdict) {
        switch verdict {
        case .valid: self = .valid
        case .torn: self = .torn
        case .foreign: self = .foreign
        }
    }
}
