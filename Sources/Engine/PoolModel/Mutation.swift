/// A deliberate protocol bug that a test build can switch on (docs/internals/mutants.md).
///
/// Code checks a mutant by name, as in `mutation.grantDatedAtReceipt`. Mutants exist only in a build that
/// defines HOLDFAST_MUTANTS. In other builds the type is empty and each check is the constant false, so the
/// compiler removes the branch.
@dynamicMemberLookup
public struct Mutation: BitwiseCopyable, Sendable {
    #if HOLDFAST_MUTANTS
        /// The active mutant, if any.
        public var active: Mutant?

        /// Activates at most one mutant.
        public init(_ active: Mutant? = nil) { self.active = active }

        /// Whether the mutant of this name is active.
        public subscript(dynamicMember name: String) -> Bool { active?.rawValue == name }
    #else
        /// Creates the empty value; this build has no mutants.
        @inlinable
        public init() {}

        /// Always false.
        @inlinable
        public subscript(dynamicMember name: String) -> Bool { false }
    #endif
}

#if HOLDFAST_MUTANTS
    /// A small deliberate bug in one clause, which the proof must catch.
    public enum Mutant: String, BitwiseCopyable, CaseIterable, Sendable {
        // MARK: Certificates

        /// [TIME-1] The certainly-dead time D includes W/2 instead of 2W.
        case deadAfterGraceAndHalfW
        /// [TIME-1] The certainly-dead time D includes W instead of 2W (hole H1).
        case deadAfterGraceAndW
        /// [DEAD-1] A certificate counts the completion of its read, not the issue.
        case readIssuedTooEarly
        /// [DEAD-1] The evidence time E has no term for the promises of others: (c) is dropped (hole H2).
        case vouchersIgnored
        /// [DEAD-1] (c) takes the age in a slot that was not written in a view without the victim (hole H2).
        case departureUnseen
        /// [DEAD-1] No slot states the age of its promises to hosts that left.
        case agesUnstated
        /// [DEAD-1] A host that withdraws states no age for the hosts that were removed with it.
        case agesOfAdoptedView
        /// [DEAD-1] A run does not count its own start as a grant to everyone.
        case ownStartNoGrant
        /// [DEAD-1] The evidence time E has no term for the certifier's own promises.
        case ownPromiseIgnored
        /// [DEAD-1] The evidence time E has no term for the certifier's start.
        case certifierStartIgnored
        /// [DEAD-1] The evidence time E has no term for the certifier's first adoption (hole H3).
        case certifierAdoptionIgnored
        /// [DEAD-1] The evidence time E has no term for gaps between the certifier's rounds.
        case gapIgnored
        /// [DEAD-1] A path that writes twice is treated as one that does not (hole H4).
        case repeatsIgnored
        /// [DEAD-1] A slot's age counts from when it was first seen, even if it changed since.
        case slotChangeNoNews
        /// [DEAD-1] A slot that became unreadable counts as unchanged.
        case tornSlotNoNews
        /// [LEAVE-2] A host that published unguarded is certified by time.
        case unguardedExpires
        /// [LEAVE-4] A peer confirms an emergency disable before its incarnation file has it.
        case unguardedEchoedEarly
        /// [LEAVE-4] A new run ignores the unguarded peers in its incarnation file.
        case unguardedFileIgnored
        /// [LEAVE-4] No view says that a host is unguarded.
        case unguardedNotInView
        /// [LEAVE-4] A host disarms as soon as its slot says unguarded.
        case unguardedSlotSuffices
        /// [LEAVE-4] A host counts as unguarded although a later run has armed it again.
        case unguardedForEver
        /// [DEAD-1] A host that runs VMs without an armed watchdog is certified by time (decision 0039).
        case unarmedExpires
        /// [DEAD-3] A new boot id is enough to certify, although a higher number is required (hole H6).
        case newBootByBootID
        /// [DEAD-3] An incarnation counts as over, although it has shown itself since.
        case olderIncarnationStaysOver
        /// [INC-1] A host ignores a member for ever, because it once saw a clone of it.
        case cloneRemembered
        /// [DEAD-2] The tombstone of an earlier incarnation certifies the current one.
        case tombstoneOfAnotherIncarnation
        /// [WRITE-1] The end of every emulator proves that its writes are over.
        case writesEndWithProcess
        /// [WRITE-2] A host whose guest has left writes behind never resets.
        case hungWritesKeepHost
        /// [WRITE-2] Such a host resets without migrating its other VMs.
        case hungHostNotEmptied
        /// [WRITE-3] A tombstone is issued without the proof that the guests' writes are over.
        case tombstoneWithoutProof
        /// [DEAD-4] Fence agents are asked about a host that is unheard, before a view has removed it.
        case agentBeforeView
        /// [DEAD-4] The agents' proof counts for whichever incarnation the view names when the proof arrives.
        case proofOfWrongIncarnation
        /// [DEAD-4] The agents' word counts although the host still shows signs of life.
        case agentBelievedAtOnce
        /// [DEAD-6] The word of an agent that was never verified is a proof.
        case unverifiedAgentBelieved
        /// [DEAD-6] A verification passes although the host has kept running.
        case livingHostVerifies
        /// [DEAD-6] A verification passes although the host has fenced itself.
        case selfFenceVerifies

        // MARK: Leases

        /// [TIME-2] A grant counts from its arrival.
        case grantDatedAtReceipt
        /// [LEASE-M] Grants are given and taken between different epochs.
        case grantAcrossEpochs
        /// [LEASE-M] Any host that asks gets a grant, even outside the view.
        case grantOutsideView
        /// [LEASE-M] A host without storage grants.
        case grantWithoutStorage
        /// [TIME-4] A grant is checked, and composed later (hole H12).
        case grantCheckedEarlier
        /// [LEASE-M] A grant is given before the vouch is on the disk.
        case vouchUnwritten
        /// [TIME-2] A lease counts from the end of its round.
        case leaseDatedAtCompletion
        /// [LEASE-A] One all-lost peer is enough, although all are required.
        case allLostByAny
        /// [LEASE-A] A run sends and accepts all-lost without a good round of its own (hole H13).
        case allLostInFreshRun
        /// [VIEW-2a] All-lost is sent while a decided view is not published (hole H9, second half).
        case allLostSaidUnpublished
        /// [VIEW-2a] All-lost is sent and accepted while a decided view is not published.
        case allLostUnpublished
        /// [LEASE-A] All-lost is accepted while a decided view is not published.
        case allLostTakenUnpublished
        /// [LEASE-1] A round is good although a newer view is announced or known.
        case newerViewUnread
        /// [LEASE-2] A restarted daemon opens the watchdog at once (hole H8).
        case openedWithoutLease
        /// [TIME-1] The fence loop does not look at the clock after the feed.
        case feedUnchecked
        /// [LEASE-G] An inherited watchdog is assumed to have the timeout of the current timing.
        case inheritedUnread
        /// [LEASE-G] A restarted run with slower timing relies on vouches before it publishes its larger
        /// certainly-dead time D.
        case largerTimesAtOnce
        /// [TIME-1] A lease that ended long ago still gives the guests their time to stop.
        case longOverUnnoticed

        // MARK: Majorities

        /// [DEAD-1] (d) is dropped: a silent majority is certified as fast as one host.
        case majorityIgnored
        /// [DEAD-1] (d) ignores when a host stopped promising, although its last promise lasts the grace
        /// period G.
        case stopsUndated
        /// [DEAD-1] (d) takes any certificate as the end of a host's promises.
        case anyCertificateStops
        /// [DEAD-1] A slot stops stating a promise after the certainly-dead time D, although the host may
        /// live on for Tm.
        case agesEndAfterD
        /// [DEAD-1] (d) looks only at the last view with the host.
        case onlyLastView
        /// [DEAD-1] (d) looks only at the view in the host's slot.
        case onlyViewOfSlot
        /// [DEAD-1] (d) skips the views that the certifier does not know.
        case unknownViewsSkipped
        /// [DEAD-1] (d) takes a joining slot as the end of a host's promises.
        case joiningSlotStops
        /// [DEAD-1] (d) ignores the epochs in heartbeats, and so waits for the majority lease Tm without
        /// need.
        case onlySlotsStop
        /// [JOIN-4] A host forms the pool without (d) of DEAD-1.
        case formingIgnoresMajority
        /// [LEASE-Q] Half of the view counts as a majority.
        case halfIsMajority
        /// [LEASE-Q] The lease does not end after the majority lease Tm.
        case majorityUnlimited
        /// [INC-2] A clone waits only for the certainly-dead time D, although its original may live in a
        /// majority.
        case cloneIgnoresMajority
        /// [INC-2] A run that takes over from another machine dates that incarnation's promises by its own
        /// start.
        case formerPromisesForgotten

        // MARK: Views

        /// [VIEW-1] A phase succeeds without reading the ballots.
        case ballotsUnread
        /// [VIEW-1] A higher ballot does not stop a lower one.
        case higherBallotIgnored
        /// [VIEW-1] Phase 2 always uses the proposer's value and ignores what phase 1 found.
        case ownValueAlways
        /// [VIEW-3] All ballot records go to one sub-block.
        case oneSubBlock
        /// [VIEW-3] A new run writes ballots and promises at once (hole H10).
        case lateWriteWaitSkipped
        /// [VIEW-1] Only the members' ballot blocks are read.
        case membersBallotsOnly
        /// [VIEW-2a] A decided view is adopted before it is published (hole H9).
        case adoptedUnpublished
        /// [VIEW-1] Removed hosts are not carried on from view to view (hole H5).
        case removedForgotten
        /// [JOIN-1] A removed joiner is readmitted under its old number (hole H5).
        case sameNumberAgain
        /// [VIEW-5] A member keeps running after a view removes it.
        case removalIgnored
        /// [VIEW-6] A new master acts without waiting for anybody (hole H7).
        case masterAtOnce
        /// [VIEW-6] (iii) waits for the grace period plus the watchdog timeout (G + W).
        case masterAfterGraceAndW
        /// [VIEW-6] A master acts before the view is in its own block.
        case masterUnpublished
        /// [VIEW-6] A master acts on vouches.
        case masterWithoutStorage
        /// [VIEW-6] A gap between good rounds does not restart the wait of (iii).
        case masterThroughGaps

        // MARK: Copies

        /// [COPY-1] Hosts do not compare what they read with what their peers say.
        case copiesUncompared
        /// [COPY-2] Records lost in a statefile rollback are not rewritten.
        case lossUnrepaired

        // MARK: Incarnations

        /// [INC-1] Whether a number was held is read from this host's slot, not from the incarnation file.
        case neverAdoptedBySlot
        /// [INC-1] After the certainly-dead time D an unreadable incarnation file is ignored, even if guests
        /// run on the host (decision 0039).
        case guestsForgotten
        /// [INC-1] A number is adopted without the record that it is held.
        case heldUnrecorded
        /// [INC-1] A tombstone is issued without the record that the number is spent.
        case spentUnrecorded
        /// [INC-2] A run without an incarnation file assumes that it is the first run.
        case missingFileIsFirstStart
        /// [INC-2] A run takes a new number at once, even if another host runs under its name.
        case formerIncarnationUnwatched
        /// [INC-2] An unchanged row proves an unknown incarnation over while no other member writes.
        case silenceUnwitnessed
        /// A run that takes over from another machine does not begin its late-write wait again ([VIEW-3]).
        case lateWriteWaitOnlyOnce
        /// [INC-2] The wait for an earlier incarnation runs while peers still hear that incarnation.
        case hearingForgotten
        /// [DEAD-3] Any new boot proves that an unguarded host is dead.
        case unguardedReplaced
        /// [INC-3] A run continues the slot sequence that it finds on the disk.
        case sequenceContinued

        // MARK: Faults

        /// [FAULT-2] A partition is judged at the first missing edge (hole H11).
        case unsettledPartition
        /// [FAULT-3] A hold ends when netOK is back.
        case holdEndsByNetOK
        /// [FAULT-3] netOK turns true as soon as the carrier is back.
        case netOKAtOnce
        /// [FAULT-1] The vouch of a host that is itself silent counts (hole H15).
        case staleVouchCounts
        /// [FAULT-3] A hold suspends FAULT-1 as well.
        case holdStopsRemovals
        /// [FAULT-8] A host counts self-fences that were part of a whole-pool outage.
        case poolEndsCount
        /// [FAULT-10] A notice counts as a proof of death.
        case noticeIsProof
        /// [FAULT-1] A silent host is removed after the network timeout Tn, while its lease may still run.
        case removedWithinLease
        /// [FAULT-2] A host that has lost only its heartbeats is removed without the wait.
        case channelLimitSkipped
        /// [FAULT-2] The wait for a host's heartbeats also counts while no host has any.
        case limitCountsInHold
        /// [FAULT-4] One host of two stays without storage for ever.
        case pairWaitsForEver
        /// [LEAVE-5] A host withdraws although it may run VMs of the pool.
        case withdrawsWithGuests
        /// [LEAVE-5] A host withdraws without recording its number as spent.
        case withdrawalUnrecorded
        /// [RESTART-1] A host lengthens its watchdog before a view marks it.
        case restartUnmarked
        /// [RESTART-2] The certainly-dead time D of a marked host is not longer.
        case restartNotInD
        /// [RESTART-3] A host clears its mark while its watchdog still has the long timeout.
        case markClearedEarly
        /// [GATE-1] A host waits behind its gate although no view marks it.
        case isolatedUnmarked
        /// [GATE-1] A VM that bypasses the gate starts while its host is marked.
        case bypassStartsAtOnce
        /// [GATE-2] The gate is given the lease's remaining time, so a late store extends it.
        case gateTakesDuration
        /// [GATE-2] The watchdog is fed without a lease although a barrier is missing.
        case fedUnsealed
        /// [GATE-3] A lease returns on a write that no read has followed.
        case returnReadsFirst
        /// [GATE-3] A lease returns on a round that reads no views.
        case returnWithoutViews
        /// [GATE-4] A gated member is certified before its removal is published.
        case certifiedBeforeRemoval
        /// [GATE-4] The certainly-dead time D of a gated host is one round too short.
        case gatedDeadEarly
        /// [GATE-5] A host that returns from isolation does not wait for the others.
        case returnersNotAwaited
        /// [GATE-5] An isolated host stays a member for as long as it is heard.
        case isolatedHeardStays
        /// [GATE-6] An empty gated host withdraws when its lease ends, and so helps nobody back.
        case spareWithdraws
        /// [GATE-6] An isolated host opens its gate although it runs VMs of the pool.
        case openWithGuests
        /// [GATE-6] A host takes a lease that ends before its open gate would close.
        case leaseWithinOpening

        // MARK: Managers

        /// [SAFE-1] The master restarts the VMs of a removed host without a death certificate.
        case restartWithoutCertificate
        /// [SAFE-1] The certificate of an earlier incarnation counts for a later one.
        case certificateOfEarlierIncarnation
        /// [ACT-3] A report from an earlier epoch proves that a VM does not run.
        case oldReportTrusted
        /// [ACT-3] A start order lapses although its host can still carry it out.
        case pendingOrderLapses
        /// [LIVE-1] A start order of an earlier epoch never lapses.
        case voidOrderKept
        /// [LIVE-1] The master ignores reports that a VM has ended.
        case resultsIgnored
        /// [ACT-2] The master ends the source's order before the source reports the migration.
        case sourceFreedEarly
        /// [LIVE-1] The master ignores the report that a migration has failed.
        case failedMigrationIgnored
        /// [ACT-2] The destination resumes a VM before the source reports the migration.
        case resumeWithoutSource
        /// [LIVE-1] The destination keeps the guest of a withdrawn migration.
        case withdrawnGuestKept
        /// [LIVE-1] A new master does not renew a migration.
        case migrationNotRenewed
        /// [ACT-1] A host carries out a start order that it has reported as finished.
        case finishedOrderRepeated
        /// [ACT-1] A host carries out the start order of another host.
        case orderOfAnotherHost
        /// [ACT-1] A guest starts without the daemon's permit.
        case permitSkipped
        /// [ACT-2] A restart is ordered without its certificate in the history.
        case certificateUnrecorded
        /// [LIVE-1] A protected VM stays off after the loss of its host.
        case protectedLeftOff
        /// [REC-1] A new master continues from the last record that it wrote itself.
        case takeoverFromOwnCopy
        /// [ACT-1] A restarted manager forgets what it has reported.
        case ownReportForgotten
        /// [REC-1] A manager writes nothing more after a failed write.
        case failedWriteNotRepeated
        /// [REC-1] A manager writes its record area before its daemon has a number.
        case areaOfAnotherIncarnation
        /// [OWN-2] A start is admitted before its claim is on the statefile.
        case claimNotWritten
        /// [OWN-2] Another domain may write to a VM's disk.
        case rivalAdmitted
        /// [OWN-3] A VM that left without a known end counts as stopped.
        case departureForgotten
        /// [OWN-4] A definition is removed without proof that it is older.
        case unknownCopyRemoved
        /// [OWN-4] An arrival takes the recorded definition.
        case arrivalTakesRecorded
        /// [OWN-5] A VM boots from a disk that it was seen to leave.
        case leftDiskBoots
        /// [OWN-5] Any new disk ends all holds of a VM.
        case anyDiskEndsHolds
        /// [LIVE-1] A protected VM that is down does not change the headline.
        case outageNotShown
        /// [CHECK-1] A standby check counts however old its result is.
        case overdueCheckCounts
        /// [CHECK-1] A standby check that is unknown counts as passed.
        case unknownCheckPasses
        /// [CHECK-2] A host that boots forgets the storage counters that it has reported.
        case counterForgotten
        /// [CHECK-3] A host passes the network check without hearing the VM's host.
        case probesIgnored
        /// [CHECK-4] The master chooses among the hosts without regard to their checks.
        case checksNotRanked
        /// [CHECK-4] A failed network or start check forbids a start.
        case failedCheckForbids
        /// [CHECK-4] A check that is unknown forbids a start.
        case unknownCheckForbids
        /// [CONF-6] A daemon restarts for a change before a view carries its certificate.
        case restartForgetsCertificate
        /// [CONF-6] A daemon restarts for a change while a portal is down.
        case restartIntoLateWriteWait
        /// [REC-2] A manager starts without its local copy.
        case localCopyIgnored
        /// [OWN-1] A host keeps and trusts its old definition of a VM that has moved.
        case staleCopyKept
        /// [OWN-2] The hook admits a start on any host.
        case hookAdmitsAll
        /// [OWN-2] Without an answer, the hook admits a domain with a pool disk under another name.
        case silenceAdmits
        /// [OWN-4] A start passes over a copy of the definition that has other disks.
        case otherDisksIgnored
        /// [OWN-4] A start does not wait for a home that lives and cannot report.
        case silentHomePassedOver
        /// [OWN-4] A third host's list of definitions counts although it is from before the home's loss.
        case oldListCounts
        /// [OWN-3] No host reports a departure for a host that cannot.
        case departureUnwatched
        /// [OWN-5] The hypervisor's description counts, and not the files that the emulator has open.
        case openFilesIgnored
        /// [OWN-6] A guest goes on with the copy of its disk before the pool record has it.
        case diskSwitchNotRecorded
        /// [MIRROR-11] A primary waits for a peer that hangs.
        case hungPeerKept
        /// [MIRROR-11] A primary connects again at once to a peer that it has dropped.
        case hungPeerRejoins
        /// [MIRROR-11] A guest stays on a host whose disk hangs.
        case hungDiskKept
        /// [MIRROR-11] A guest whose disk hangs is killed although it cannot restart elsewhere.
        case hungDiskWithoutStandby
        /// [MIRROR-1] A host writes alone before the statefile has its claim.
        case mirrorClaimUnrecorded
        /// [MIRROR-1] A host writes alone although its peer has claimed that.
        case mirrorIgnoresPeer
        /// [MIRROR-1] A lost record area counts as one without a claim.
        case mirrorTrustsLostArea
        /// [MIRROR-2] A copy counts as current after it was detached.
        case mirrorTrustsConsistent
        /// [MIRROR-3] A host takes its claim back while its fence handler can still succeed.
        case mirrorSharedWithPermit
        /// [MIRROR-4] A host that has lost lets its waiting writes reach its disk.
        case mirrorLoserWrites
        /// [MIRROR-5] A guest boots on a device that has been a primary since an earlier run.
        case mirrorKeepsOldPrimary
        /// [MIRROR-5] A migrated guest resumes although its source has written alone.
        case mirrorResumesOldCopy
        /// [MIRROR-6] A blank volume is attached whatever the peer has.
        case mirrorBlankAtOnce
        /// [MIRROR-6] A host without a disk connects.
        case mirrorLinkWithoutDisk
        /// [MIRROR-8] A copy that was attached anew connects before its peer has admitted it.
        case mirrorLinkUnadmitted
        /// [MIRROR-8] A host attaches its disk over an old connection before its peer has admitted it.
        case mirrorAttachUnadmitted
        /// [MIRROR-8] A primary admits its peer before it has gone on alone.
        case mirrorAdmitsAtOnce
        /// [REC-2] The first master of a recovered pool does not wait for the other hosts' copies.
        case copiesNotAwaited
        /// [REC-1] A manager writes to a place of its area that a late write may still reach.
        case unsettledPagesReused
        /// [RECOVER-1] A host that boots forgets that it has abandoned its statefile.
        case abandonmentForgotten
        /// [RECOVER-2] The first view of a recovered pool omits the hosts that run VMs.
        case recoveryForgetsGuests
        /// [RECOVER-2] A host that was confirmed off takes itself for removed from the pool.
        case leftOutHostRetires
        /// [RECOVER-3] A host starts from a statefile that is older than what it knows.
        case restoredStatefileUsed
        /// [RECOVER-4] A host hears of a recovery only from hosts that have its pool key.
        case recoveryNeedsPoolKey
        /// [RECOVER-4] A host signs only with its newest host key.
        case recoveryLacksFormerKey
        /// [RECOVER-5] A host ignores a recovery that it hears of from a host whose key it does not know.
        case recoveryOfStrangerIgnored
    }
#endif
