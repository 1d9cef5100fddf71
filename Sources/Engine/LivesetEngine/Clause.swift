/// A branch of a clause of docs/internals/protocol.md, sections 2 and 4 to 9, that a run can reach.
public enum Clause: UInt8, BitwiseCopyable, CaseIterable, Sendable {
    /// A host proposed although it was not first in turn ([VIEW-1]).
    case view1Turn
    /// The slot's ballot flag was acknowledged and the ballots were not read yet.
    case view1FlagUnread
    /// Phase 1 starts above ballots that were read.
    case view1Above
    /// A write or read of an attempt failed; the attempt is made again.
    case view1Retried
    /// A higher ballot was ahead; this one was given up.
    case view1Overtaken
    /// Phase 1 succeeded and found no value: this host's value goes to phase 2.
    case view1OwnValue
    /// Phase 1 found an accepted value and continues with it.
    case view1Accepted
    /// Phase 1 succeeded, but no change was needed any more.
    case view1RequestGone
    /// Phase 2 succeeded: the view is decided.
    case view1Decided
    /// The instance was decided by another host.
    case view1Superseded
    /// A slot showed the ballot flag, so all ballots are read.
    case view1FlagSeen
    /// A slot showed a higher epoch, which counts as the ballot flag.
    case view1EpochSeen
    /// An adopted view that another host decided goes into this host's block.
    case view2CaughtUp
    /// A restarted run rewrote its block with its current key.
    case view2SignedAnew
    /// The decided view was written with known success, then adopted.
    case view2aWritten
    /// The write of the decided view had an unknown outcome; the view was read back from the disk.
    case view2aRead
    /// A heartbeat carried no promise, because a decided view was not published.
    case view2aSilent
    /// A member may not decide yet: writes of its former incarnations may land.
    case view3LateWriteWait
    /// A heartbeat carried no promise, because writes of former incarnations may land.
    case view3NoPromise
    /// A sub-block with a write that may land was skipped.
    case view3Skipped
    /// No sub-block may be written.
    case view3AllUnsettled
    /// The outcome of a ballot write is unknown; this host's block is read before the next.
    case view3Uncertain
    /// This host's block held a newer record than was known to be there.
    case view3OwnNewest
    /// A heartbeat carries the adopted view for a peer that is behind.
    case view4Reported
    /// A view was learnt from a heartbeat.
    case view4Learnt
    /// A member learnt of a view without it.
    case view5Member
    /// A restarted member learnt of a view without it.
    case view5Resumed
    /// A view was proposed that keeps its master.
    case view6Kept
    /// A view was proposed with a new master.
    case view6Elected
    /// The master moves because an operator asked.
    case view6Asked
    /// The new master waits, because another host may still act as master.
    case view6Waits
    /// A host showed the epoch ([VIEW-6] (i)).
    case view6ByEpoch
    /// A host is certified dead ([VIEW-6] (ii)).
    case view6ByCertificate
    /// The certainly-dead time D has passed since the epoch was published ([VIEW-6] (iii)).
    case view6ByTime
    /// A gap between good rounds restarts the wait of [VIEW-6] (iii).
    case view6GapAnew
    /// This host's slot read back differently, which restarts the wait of [VIEW-6] (iii).
    case view6WentBack
    /// The master does not act: its storage is lost.
    case view6NotStorageLive
    /// The master does not act: the view is not in its own block.
    case view6NotPublished
    /// All hosts support a newer feature level: the next view requires it.
    case view7Raised
    /// A host does not support the pool's feature level: it stays out.
    case view7TooOld
    /// A good round gave a lease.
    case leaseSRound
    /// A proof came after the end of the lease and renewed nothing.
    case leaseSEndStands
    /// A round was not good: a flag was seen and the ballots were not read.
    case leaseSFlagUnread
    /// A round was not good: the last read of the ballots is older than the storage timeout Ts.
    case leaseSBallotsOld
    /// A round was not good: this host's slot did not read back as written.
    case leaseSReadBack
    /// Peers read and write another copy of the statefile: the round does not count.
    case copy1Divided
    /// The peers on the other copy have stopped: the larger side continues.
    case copy1LargerSide
    /// The statefile rolled back to an older state.
    case copy2WentBack
    /// A grant gave a lease.
    case leaseMLease
    /// No grant is asked for: the setting says fence.
    case leaseMFencePolicy
    /// A grant was given.
    case leaseMGranted
    /// A grant was accepted.
    case leaseMGrantTaken
    /// A grant of another epoch was ignored.
    case leaseMOtherEpoch
    /// A grant was withheld: no new sequence.
    case leaseMOldSequence
    /// A grant was withheld: the vouch is not on the disk.
    case leaseMVouchUnwritten
    /// A grant was withheld: a slot without the vouch is in flight.
    case leaseMVouchTakenBack
    /// All-lost echoes from all other members gave a lease.
    case leaseAAll
    /// The host is the only member, which gave a lease.
    case leaseAAlone
    /// An all-lost echo was given.
    case leaseASaid
    /// All others sent all-lost echoes, but this run may not use them.
    case leaseARefused
    /// Only the promises of a majority kept the host alive.
    case leaseQTaken
    /// The watchdog timeout W that was read back differs from the requested one and is in force.
    case leaseGReadBack
    /// An inherited watchdog's timeout W differed from the current timing: it is set again.
    case leaseGInherited
    /// A vouch was not used: the certainly-dead time D that peers know for this number may be too small.
    case leaseGSmallerD
    /// Storage is back: a round was good, with the newest view read.
    case lease1Back
    /// A restarted daemon opened the watchdog with a lease in hand.
    case lease2Opened
    /// A restarted daemon found the watchdog open.
    case lease2Inherited
    /// The first lease of a restarted daemon came from a round.
    case lease2FirstRound
    /// The first lease of a restarted daemon came from fresh echoes.
    case lease2FirstEchoes
    /// The first lease of a joiner came from its joining rounds.
    case lease3JoiningRounds
    /// The removal of a silent host is proposed.
    case fault1Silent
    /// An unheard host with an unchanged slot stays: another host hears it and vouches.
    case fault1Kept
    /// A vouch of a host that is not storage-live did not count.
    case fault1StaleVouch
    /// The hear-graph was unchanged for the network timeout Tn.
    case fault2Settled
    /// The hear-graph did not settle; the wait ended after 3 Tn.
    case fault2Bound
    /// The hear-graph changed: the wait restarts.
    case fault2Anew
    /// The missing edges came back before anything was decided.
    case fault2Healed
    /// The best clique includes this host: it proposes to remove the rest.
    case fault2OwnSide
    /// The best clique leaves this host out: it proposes nothing.
    case fault2OtherSide
    /// The best clique includes a host without storage, based on which hosts hear it.
    case fault2StorageLostStays
    /// A hold began.
    case fault3HoldBegun
    /// A hold was taken over from another host's slot.
    case fault3HoldPassedOn
    /// A hold ended: an edge is back.
    case fault3HoldEnded
    /// The removal of a silent host was proposed during a hold.
    case fault3HoldGoesOn
    /// A pool of two: the host without netOK is removed.
    case fault3NetOKDecides
    /// A pool of two: the setting says tie-break.
    case fault3TieBreak
    /// netOK turned false.
    case fault3NetOKLost
    /// The links broke again before netOK could turn true.
    case fault3NetOKBroken
    /// netOK turned true after the wait.
    case fault3NetOKGained
    /// The removal of a host without storage was proposed at the time limit.
    case fault4Limit
    /// A host with an all-lost lease decides nothing.
    case fault5Waits
    /// An operator asked through this host to fence a host.
    case fault6Own
    /// Another host's slot asked to fence a host.
    case fault6Read
    /// A host stays out by itself.
    case fault8Quarantined
    /// An operator let a quarantined host in.
    case fault8Cleared
    /// The former incarnation ended in a whole-pool outage: its self-fence does not count.
    case fault8Forgiven
    /// A quarantined host joined, because no member of the pool was alive.
    case fault8GaveWay
    /// The removal of a member that is known to be dead is proposed.
    case fault9Dead
    /// The view that removes a dead member also admits that host's new incarnation.
    case fault9Readmitted
    /// The removal of a host that fell silent after its notice is proposed.
    case fault10Silent
    /// A host outside the best clique stays, because its limit is not over.
    case fault2Waits
    /// A host outside the best clique has been without links for the certainly-dead time D.
    case fault11NoLinks
    /// An empty host withdraws when its lease ends.
    case leave5LeaseEnded
    /// An empty host withdraws when it learns of its removal.
    case leave5Removed
    /// A host that has withdrawn joins again.
    case leave5Anew
    /// A host waits for another host's restart before it asks to be marked as restarting.
    case restart1Waits
    /// A host that is marked as restarting sets the long watchdog timeout.
    case restart1Lengthened
    /// A host that is marked as restarting and writes no slot is not removed yet.
    case restart2Kept
    /// A restart was called off, and the usual timeout is set again.
    case restart3CalledOff
    /// A host with the usual timeout proposes to clear its restart mark.
    case restart3Cleared
    /// A host proposes to be marked as gated.
    case gate1Marked
    /// A host proposes to clear its gated mark.
    case gate1Cleared
    /// A host waits behind its gate.
    case gate2Isolated
    /// A host has waited behind its gate until its isolation limit.
    case gate2Limit
    /// A round has given an isolated host a lease again.
    case gate3ByStorage
    /// A peer's promise has given an isolated host a lease again.
    case gate3ByPromise
    /// A gated host is certified after the shorter certainly-dead time D.
    case gate4Shorter
    /// The pool forms with a gated member listed as removed, because only then can that host be certified.
    case gate4RemovedFirst
    /// A host that has returned from isolation waits for another gated host.
    case gate5Awaited
    /// A host that is heard, but stays isolated, is proposed for removal.
    case gate5InVain
    /// An empty host waits with an open gate.
    case gate6Open
    /// [DEAD-1] (a): the evidence time E is when the slot's last change was seen.
    case dead1Sight
    /// (a): E is the end of a gap between good rounds.
    case dead1Gap
    /// (b): E is a promise of this host.
    case dead1Promise
    /// (b): E is this run's first adoption of a view.
    case dead1Adoption
    /// (c): E comes from the age that another slot states.
    case dead1Departed
    /// (c): E comes from the slot and G of a host that never showed a view with the removal.
    case dead1Standing
    /// (c): E comes from the slot of a joining run.
    case dead1Joining
    /// A path may write twice: E is when this host learnt of the removal.
    case dead1RemovalLearnt
    /// The certifier waited for the header's largest certainly-dead time D.
    case dead1LargestD
    /// The certainly-dead time D had passed, but the read was issued before that.
    case dead1ReadTooEarly
    /// A slot became unreadable, which counts as a change.
    case dead1TornIsNews
    /// A slot rolled back, which counts as a change for E.
    case dead1WentBack
    /// A host that published unguarded was not certified by time.
    case dead1Unguarded
    /// A host that ran VMs without an armed watchdog was not certified by time.
    case dead1Unarmed
    /// A later view no longer carries a removed host.
    case dead1Carried
    /// The host may have lived on in a majority, so its certificate came later.
    case dead1Majority
    /// A tombstone in a slot.
    case dead2Slot
    /// A tombstone in a heartbeat.
    case dead2Heard
    /// A certificate by tombstone.
    case dead2Certified
    /// A fenced host's tombstone is on the disk.
    case dead2Written
    /// A fenced host without storage sent its tombstone.
    case dead2Sent
    /// The stop of the guests was not proved: no tombstone.
    case dead2Unproven
    /// A host showed a higher number of another boot.
    case dead3NewBoot
    /// A host showed a higher number of the same boot.
    case dead3SameBoot
    /// A certificate by a higher number.
    case dead3Certified
    /// A certificate by a fence agent.
    case dead4Confirmed
    /// A certificate by the operator.
    case dead5Confirmed
    /// The admission of a joining host is proposed.
    case join1Admitted
    /// An admitted number is recorded as held.
    case join1Held
    /// Recording the number as held failed.
    case join1HeldFailed
    /// A joiner adopted its first view.
    case join1Adopted
    /// The watchdog did not open.
    case join1OpeningFailed
    /// The watchdog timeout that was read back makes the certainly-dead time D too large.
    case join1ReadBackRefused
    /// The admission was revoked before it was adopted.
    case join1TakenBack
    /// A number that was used up is followed by a new one.
    case join1NewNumber
    /// A joiner waits for its former incarnations.
    case join1LateWriteWait
    /// A joiner is not heard, or does not hear.
    case join1NotHeard
    /// A joiner waits before it opens the watchdog again.
    case join1Watchdog
    /// A joiner has no statefile.
    case join2NoStatefile
    /// The pool waits for hosts before it enables.
    case join3Waiting
    /// The first view is proposed.
    case join3Enabling
    /// All hosts showed the first view: the active state is proposed.
    case join3Active
    /// Not all hosts showed the first view in time: the disabled state is proposed.
    case join3TimedOut
    /// A lease ended while enabling: disarmed.
    case join3LeaseEnded
    /// The pool continued without this host, whose lease had ended during enabling.
    case join3LeftBehind
    /// A disabled host takes a new number to be enabled.
    case join3Anew
    /// A disabled host that runs VMs comes back under its number.
    case join3Back
    /// A host stays disabled, with its VMs running, because the pool did not wait or the watchdog did not
    /// open.
    case join3StaysDisabled
    /// A host may not come back before its VMs are stopped.
    case join3GuestsFromBefore
    /// A joiner waits for certificates of the last members.
    case join4NotCertified
    /// A member of the last view proposes the next one.
    case join4Formed
    /// The forming view lists a member that never armed as removed.
    case join4FormedAround
    /// A member of the last view was certified by time.
    case join4Expired
    /// A host outside the last view proposes the next one.
    case join4Outsider
    /// A certificate is not sufficient for a host outside the last view.
    case join4OutsiderWaits
    /// An operator forced the pool to form.
    case join4Forced
    /// A view without this host was decided at its request.
    case leave1Decided
    /// The last member leaves without a view.
    case leave1Last
    /// The tombstone is on the disk: disarmed.
    case leave1Written
    /// A host stopped its guests at a forced shutdown, and disarmed after its tombstone.
    case leave3Disarmed
    /// The disabled state is proposed.
    case leave2Proposed
    /// The host adopted the disabled state and disarmed.
    case leave2Adopted
    /// A disabled host sends the view to a peer that is behind.
    case leave2Reports
    /// All hosts showed the view, and this host left.
    case leave2AllShown
    /// Not all hosts showed the view; this host left after the certainly-dead time D.
    case leave2AfterD
    /// A view says that the host is unguarded: it disarmed.
    case leave2UnguardedWritten
    /// Every peer knows that the host is unguarded: it disarmed.
    case leave2UnguardedHeard
    /// Not every peer knows yet that the host is unguarded: it stays armed.
    case leave2UnguardedWaits
    /// A host does not join: the pool is disabled.
    case leave2PoolDisabled
    /// A new number was taken.
    case inc1Taken
    /// The incarnation file could not be written.
    case inc1TakenFailed
    /// A restarted daemon keeps its number.
    case inc1Kept
    /// The incarnation file was unreadable, and a number may be held or spent: no new one yet.
    case inc1Unreadable
    /// Without the incarnation file, the host skipped numbers that it may have used without a trace.
    case inc1Leapt
    /// A number was recorded as spent.
    case inc1Spent
    /// Recording the number as spent failed: no tombstone is issued.
    case inc1SpentFailed
    /// A heartbeat of an older number was ignored.
    case inc1OldIncarnation
    /// A slot of an older number was ignored.
    case inc1OldSlot
    /// An echo to another run of this host did not count.
    case inc1OtherRun
    /// Every other incarnation under this host's name was silent for long enough: a number may be taken.
    case inc2Over
    /// This run found another incarnation under its name and withdrew.
    case inc2Twin
    /// Another incarnation writes this host's row.
    case inc2OtherIncarnation
    /// A host waits until its earlier incarnation is over for certain.
    case inc2Waits
    /// No lease was left.
    case fenceLeaseExpired
    /// A view left this host out.
    case fenceRemovedFromView
    /// A member could not open its watchdog.
    case fenceWatchdogUnavailable
    /// The operator asked for it.
    case fenceOperatorRequest
    /// The daemon crashed repeatedly and fenced the host.
    case fenceCrashLoop
    /// Too much time passed between the lease check and the feed ([TIME-1]).
    case fenceStalledFeed
    /// The fence loop saw the end of the lease by itself.
    case fenceLeaseSeen
    /// A guest was started on an order.
    case act1Started
    /// An order was refused: another epoch, or no lease.
    case act1Refused
    /// A new master learnt from a host that a guest runs there.
    case act3Reported
}
