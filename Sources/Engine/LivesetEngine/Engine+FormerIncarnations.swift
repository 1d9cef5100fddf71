import PoolModel

// A run proves that earlier incarnations are over before it takes a new number ([INC-1], [INC-2]).
extension Engine {
    /// The status of the newest incarnation that the statefile shows under this host's name.
    enum FormerIncarnation: BitwiseCopyable, Equatable {
        /// No former incarnation exists, or that incarnation left cleanly or was an earlier run of this boot
        /// that gave its number up.
        case over
        /// The former incarnation's tombstone shows that it fenced itself.
        case fenced
        /// The former incarnation ran on this machine, in an earlier boot.
        case earlierBoot
        /// The former incarnation may have run in this boot under an unknown number (decision 0008).
        case presentBoot
        /// Nothing shows on which machine the former incarnation ran, or whether that incarnation is over.
        case unknown
        /// The slot is unreadable too, so the incarnation may have run in this boot or on another machine.
        case untraced

        var mayBeThisBoot: Bool { self == .presentBoot || self == .untraced }
        var mayBeElsewhere: Bool { self == .unknown || self == .untraced }
    }

    /// Processes a statefile read before this run has a number.
    ///
    /// The run takes a number as soon as every other incarnation under this host's name is over.
    mutating func survey(_ result: RoundResult, now: MonotonicInstant, into orders: inout Orders) {
        round.hasSurveyed = true
        let reading = result.slots[own.row]
        let former = reading.verdict == .valid ? reading.slot : Slot(emptyFor: own)
        if mutation.sequenceContinued { round.slotSequence = former.sequence + 1000 }
        lastFence = former.lastFence
        fenceReason = former.fenceReason
        guard lifecycle == .surveying else { return round.isWanted = true }
        let isMember = former.phase == .member || former.phase == .leaving
        if mutation.neverAdoptedBySlot, former.incarnation.boot == start.boot, isMember {
            return resume(former.incarnation.number, into: &orders)
        }
        // Go on only with the newest configuration, because the waits below depend on the pool's times.
        guard isConfigured else { return }
        watch.observe(reading, at: now)
        let newest = newestNumber(result, former)
        let standing = judge(former, reading.verdict, newest)
        if standing.mayBeElsewhere, mayLiveWithoutStorage(former, newest, now: now) {
            watch.startAgain(at: now)
        }
        if standing.mayBeElsewhere, mayLiveInMajority(former, newest, now: now) { watch.majorityAt = now }
        guard isOver(standing, former, now: now) else { return }
        round.isWanted = true
        if standing.mayBeElsewhere, !mutation.formerPromisesForgotten {
            // Count a promise to every peer as made now. The former incarnation may have made promises long
            // after this run's start ([DEAD-1] (b) and (c)).
            for host in others { peers[host.row].promisedAt = now }
        }
        if standing.mayBeElsewhere, !mutation.lateWriteWaitOnlyOnce {
            // Restart the late-write wait. The former incarnation may have issued writes after this run's
            // late-write wait ended ([VIEW-3]).
            (round.isLateWriteWaitOver, round.hadGoodAfterLateWriteWait) = (false, false)
            round.restartsLateWriteWait = true
        }
        judgeFormerEnd(now: now, into: &orders)
        isPlaceProved = !(standing.mayBeElsewhere || hasLeaptSinceLastView) || isFormerIncarnationCleared
        replaced = reading.verdict == .valid ? SlotMark(reading.slot) : nil
        adoptNumber(numberAbove(newest, former, reading.verdict), into: &orders)
        watch.endedAt = now
    }

    /// How many numbers a run skips, at least, when it cannot prove that the earlier incarnation was its own.
    private static let leastLeap: UInt32 = 1001

    /// Whether the incarnation file comes from a run that skipped numbers and that no view has admitted yet.
    ///
    /// That file proves nothing about the incarnation in the view. Otherwise a clone would only have to
    /// restart.
    private var hasLeaptSinceLastView: Bool {
        let entry = known.entries[own]
        guard let file, entry.standing != .absent, file.number > entry.number else { return false }
        return file.number.rawValue - entry.number.rawValue >= Self.leastLeap
    }

    /// The highest number that the statefile shows for this host.
    private func newestNumber(_ result: RoundResult, _ former: Slot) -> IncarnationNumber {
        var highest = max(former.incarnation.number, known.entries[own].number)
        for ballot in result.ballots {
            highest = max(highest, ballot.newest.decided.entries[own].number)
            if ballot.newest.bal != .none {
                highest = max(highest, ballot.newest.proposal.entries[own].number)
            }
        }
        return highest
    }

    private mutating func numberAbove(
        _ newest: IncarnationNumber,
        _ former: Slot,
        _ verdict: SlotReading.Verdict
    ) -> IncarnationNumber {
        let highest = max(newest, file?.number ?? .none, heardAs)
        // Without its own incarnation file, the host may have used numbers that no view records. Peers may
        // remember them, and a datagram of such an incarnation may be in flight. So skip ahead by a random
        // amount; two hosts with the same name rarely pick the same one. A recovery also leaves the slot
        // empty.
        let isFirstStart =
            verdict == .valid && former.phase == .empty && newest == .none && start.isPersistedReadable
        guard file == nil || !isFileOwn || !isPlaceProved, !isFirstStart else { return highest.next }
        mark(.inc1Leapt)
        return IncarnationNumber(
            highest.rawValue + Self.leastLeap + UInt32(truncatingIfNeeded: nextJitter() % 1000)
        )
    }

    private func judge(
        _ former: Slot,
        _ verdict: SlotReading.Verdict,
        _ newest: IncarnationNumber
    ) -> FormerIncarnation {
        if start.wasHeldElsewhere { return .presentBoot }
        if watch.metOther { return .unknown }
        if let file, file.number >= newest {
            // The file is written before a number is used, so it describes the newest incarnation.
            if file.boot == start.boot { return .over }
            if isFileOwn { return tombstone(former, verdict, newest) ?? .earlierBoot }
        }
        let entry = known.entries[own]
        if mutation.missingFileIsFirstStart, start.isPersistedReadable { return .over }
        if verdict == .valid {
            if former.phase == .empty, newest == .none { return .over }
            let isOfThisBoot = former.incarnation.boot == start.boot
            if isOfThisBoot, let standing = tombstone(former, verdict, newest) { return standing }
            if former.incarnation.number > entry.number || former.incarnation.boot != start.boot {
                return .unknown
            }
        }
        if entry.standing == .absent { return .unknown }
        return verdict == .valid ? .presentBoot : .untraced
    }

    /// The status according to the newest incarnation's tombstone, if there is one.
    ///
    /// Only this machine's tombstone counts, because another machine that left may return at any time.
    private func tombstone(
        _ former: Slot,
        _ verdict: SlotReading.Verdict,
        _ newest: IncarnationNumber
    ) -> FormerIncarnation? {
        guard verdict == .valid, former.phase.isTombstone, former.incarnation.number >= newest else {
            return nil
        }
        return former.phase == .fenced ? .fenced : .over
    }

    /// Whether the former incarnation has been silent for as long as its status requires ([INC-2]).
    private mutating func isOver(_ standing: FormerIncarnation, _ former: Slot, now: MonotonicInstant) -> Bool
    {
        // For an incarnation of this boot, the operator cannot override the wait for the watchdog.
        if isFormerIncarnationCleared && !standing.mayBeThisBoot { return true }
        if standing.mayBeElsewhere, known.entries[own].isUnguarded, !isFormerIncarnationCleared {
            return false
        }
        let span: TimeSpan
        switch standing {
        case .over: return true
        // This wait only shows which other hosts are alive.
        case .fenced: span = timing.storageTimeout + timing.roundInterval
        case .earlierBoot:
            let allowance = known.restarting == own ? settings.restartAllowance : .zero
            span = timing.formerIncarnationWatch(watchdog: former.watchdog) + allowance
        case .presentBoot, .untraced:
            // If the former incarnation armed a watchdog, the device is now unfed and resets this host within
            // the certainly-dead time D. If VMs are running, the pool was disabled and no watchdog was armed
            // (decision 0039).
            mark(.inc1Unreadable)
            watch.waitsForGuests = hasGuests && !mutation.guestsForgotten
            if watch.waitsForGuests { return false }
            // The lost slot may have said that VMs run without a watchdog on another machine.
            if standing == .untraced, known.state != .active, !isFormerIncarnationCleared { return false }
            span = largestD(of: own)
        case .unknown:
            // Silence does not prove that VMs stopped if they ran without a watchdog.
            if former.runsGuestsUnarmed || former.phase == .unguarded { return false }
            span = largestD(of: own)
        }
        if mutation.formerIncarnationUnwatched { return true }
        let quietSince = max(watch.quietSince, watch.doubtedAt)
        guard now - waitStart(evidence: quietSince, majorityEndedAt: watch.majorityAt) >= span else {
            return false
        }
        guard !isHeardByOthers(now: now) else { return false }
        mark(.inc2Over)
        return true
    }

    /// Whether the earlier incarnation may hold a lease although its row does not change ([INC-2]).
    ///
    /// The earlier incarnation can live on vouches, or on [LEASE-A] while no member reaches the statefile.
    /// Only another member that writes its slot, and does not hear that incarnation, rules both out.
    private func mayLiveWithoutStorage(_ former: Slot, _ newest: IncarnationNumber, now: MonotonicInstant)
        -> Bool
    {
        guard mayHoldLease(former, newest) else { return false }
        // A gated member can get a lease after any silence ([GATE-4]).
        if known.entries[own].isGated, known.entries[own].standing == .member { return true }
        if isHeardByOthers(now: now), !mutation.hearingForgotten { return true }
        if mutation.silenceUnwitnessed { return false }
        return witnesses(at: now).intersection(known.members).isEmpty
    }

    /// Whether the earlier incarnation may live on [LEASE-Q], with hosts that do not write their slots
    /// ([INC-2]).
    private func mayLiveInMajority(_ former: Slot, _ newest: IncarnationNumber, now: MonotonicInstant) -> Bool
    {
        mayHoldLease(former, newest) && !mutation.cloneIgnoresMajority
            && majority.mayHaveMajority(own, slot: former, newest: known, stopped: witnesses(at: now))
    }

    private func mayHoldLease(_ former: Slot, _ newest: IncarnationNumber) -> Bool {
        !isFormerIncarnationCleared && known.entries[own].standing != .absent
            && !(former.phase.isTombstone && former.incarnation.number >= newest)
    }

    /// The hosts whose slots show whom they hear.
    private func witnesses(at now: MonotonicInstant) -> HostSet {
        var hosts = HostSet()
        // Skip a slot that is fresh only since this read: anything may have happened in the gap before it.
        for host in others where isStorageLive(host, at: now) && peers[host.row].freshSince < now {
            hosts.insert(host)
        }
        return hosts
    }

    /// Whether a live peer hears or vouches for a host of this name, although this run has sent nothing.
    private func isHeardByOthers(now: MonotonicInstant) -> Bool {
        for host in others where isStorageLive(host, at: now) {
            let slot = peers[host.row].slot
            if slot.hears[own] != .none || slot.vouches[own] != .none { return true }
        }
        return false
    }

    /// Processes what this host's slot held before a write: this run's last slot, or another incarnation's.
    ///
    /// A slot claims *only incarnation* after a whole round in which nobody else wrote it. A run that is not
    /// yet a member yields to an incarnation that was admitted. If neither was admitted, the one with the
    /// lower number, then the lower boot id, yields.
    mutating func meet(_ found: SlotMark, now: MonotonicInstant, into orders: inout Orders) {
        let other = found.incarnation
        guard other != incarnation else {
            if !watch.isAlone { (watch.isAlone, round.isWanted) = (true, true) }
            return
        }
        guard lifecycle == .joining || lifecycle == .holding || lifecycle == .arming, other.boot != start.boot
        else {
            return
        }
        // Ignore the slot that this run already watched until its incarnation was over.
        guard found != replaced else { return }
        // Let later rounds overwrite this slot; the checks below may still make this run step back.
        replaced = found
        guard !mutation.formerIncarnationUnwatched else { return }
        let isLower = other.number < incarnation.number
        // Ignore a late write of an incarnation that was proved to be over.
        if isLower && isPlaceProved { return }
        let wasLetIn = found.phase == .member || found.phase == .leaving || found.phase == .unguarded
        let isFirst =
            (other.number.rawValue, other.boot.rawValue) < (incarnation.number.rawValue, start.boot.rawValue)
        guard wasLetIn || !isFirst else { return }
        stepBack(now: now, after: OtherIncarnation(incarnation: other, origin: found.origin), into: &orders)
    }

    /// Gives up this run's number and watches the slot, because another incarnation has this host's place.
    mutating func stepBack(now: MonotonicInstant, after other: OtherIncarnation?, into orders: inout Orders) {
        mark(.inc2Twin)
        proposer.finish()
        watch.restart(at: now, after: other)
        if lifecycle == .joining { return beginSurvey() }
        renounce(into: &orders)
    }

    /// Reads the statefile without writing to it, until a number may be taken.
    mutating func beginSurvey() {
        lifecycle = .surveying
        incarnation.number = .none
        round.isWanted = true
    }

    /// The other incarnation that keeps this run from taking a number.
    func livingTwin(at now: MonotonicInstant) -> OtherIncarnation? {
        lifecycle == .surveying ? watch.living(at: now, for: settings.largestD) : nil
    }
}

extension Slot {
    /// VMs ran when the slot was written, and no watchdog was armed (decision 0039).
    var runsGuestsUnarmed: Bool { hasGuests && (phase == .disabled || phase == .joining) }
}
