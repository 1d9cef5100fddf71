import PoolModel

// What an earlier life left behind is proved before a run takes a new number ([INC-1], [INC-2]).
extension Engine {
    /// How it stands with the newest life that the statefile shows of this host's name.
    enum FormerLife: BitwiseCopyable, Equatable {
        /// There was none, it left cleanly, or it was an earlier run of this boot that gave its number up.
        case over
        /// It fenced itself, and says so.
        case fenced
        /// It ran on this machine, in an earlier boot.
        case earlierBoot
        /// It may have run in this boot, under a number that nothing tells of
        /// (docs/decisions/0008-unreadable-own-file.md).
        case presentBoot
        /// Nothing tells on which machine it runs, or whether it is over.
        case unknown
    }

    /// A read of the statefile before this run has a number: takes one as soon as every other life under this
    /// host's name is over.
    mutating func survey(_ result: RoundResult, now: MonotonicInstant, into orders: inout Orders) {
        round.hasSurveyed = true
        let reading = result.slots[own.row]
        let former = reading.verdict == .valid ? reading.slot : Slot(emptyFor: own)
        if mutation.sequenceContinued { round.slotSequence = former.sequence + 1000 }
        lastFence = former.lastFence
        lastWords = former.lastWords
        guard life == .surveying else { return round.isWanted = true }
        let isMember = former.phase == .member || former.phase == .leaving
        if mutation.neverAdoptedBySlot, former.incarnation.boot == start.boot, isMember {
            return resume(former.incarnation.number, into: &orders)
        }
        watch.observe(reading, at: now)
        let newest = newestNumber(result, former)
        let standing = judge(former, reading.verdict, newest)
        guard isOver(standing, former, now: now) else { return }
        round.isWanted = true
        judgeFormerEnd(now: now, into: &orders)
        isPlaceProved = standing != .unknown || isFormerLifeCleared
        replaced = reading.verdict == .valid ? SlotMark(reading.slot) : nil
        take(numberAbove(newest, former, reading.verdict), into: &orders)
    }

    /// The highest number that the statefile shows of this host.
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
        // Without an own file nothing tells for certain of numbers that no view knows. Others may remember
        // them, and a datagram of such a life may be on its way. Two hosts of one name hardly ever leap
        // equally far.
        let isFirstStart = verdict == .valid && former.phase == .empty
        guard file == nil || !isFileOwn, !isFirstStart else { return highest.next }
        mark(.inc1Leapt)
        return IncarnationNumber(highest.rawValue + 1001 + UInt32(truncatingIfNeeded: nextJitter() % 1000))
    }

    private func judge(
        _ former: Slot,
        _ verdict: SlotReading.Verdict,
        _ newest: IncarnationNumber
    ) -> FormerLife {
        if start.wasHeldElsewhere { return .presentBoot }
        if watch.metOther { return .unknown }
        if let file, file.number >= newest {
            // The file is written before a number is used, so it tells of the newest life.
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
        return entry.standing == .absent ? .unknown : .presentBoot
    }

    /// What the tombstone of the newest life says, where there is one.
    ///
    /// Only this machine's own counts: another one that left may come back at any time.
    private func tombstone(
        _ former: Slot,
        _ verdict: SlotReading.Verdict,
        _ newest: IncarnationNumber
    ) -> FormerLife? {
        guard verdict == .valid, former.phase.isTombstone, former.incarnation.number >= newest else {
            return nil
        }
        return former.phase == .fenced ? .fenced : .over
    }

    /// Whether that life has been silent for as long as its standing asks ([INC-2]).
    private mutating func isOver(_ standing: FormerLife, _ former: Slot, now: MonotonicInstant) -> Bool {
        // In this boot only the watchdog's time proves it, whatever an operator says.
        if isFormerLifeCleared && standing != .presentBoot { return true }
        let span: TimeSpan
        switch standing {
        case .over: return true
        // Only to see who else lives.
        case .fenced: span = timing.storageTimeout + timing.roundInterval
        case .earlierBoot: span = timing.formerLifeWatch(watchdog: former.watchdog)
        case .presentBoot:
            // A watchdog that the holder armed, and that nobody feeds, has reset this host by then. While VMs
            // run, none was armed: the pool was disabled (docs/decisions/0039).
            mark(.inc1Unreadable)
            watch.waitsForGuests = hasGuests && !mutation.guestsForgotten
            if watch.waitsForGuests { return false }
            span = settings.largestD
        case .unknown:
            // No watchdog stops VMs that run without one: silence proves nothing about them.
            if former.runsGuestsUnarmed || former.phase == .unguarded { return false }
            span = settings.largestD
        }
        if mutation.formerLifeUnwatched { return true }
        guard now - watch.quietSince >= span else { return false }
        guard !isHeardByOthers(now: now) else { return false }
        mark(.inc2Over)
        return true
    }

    /// Whether a live peer hears a host of this name, or vouches for it, while this run has said nothing.
    private func isHeardByOthers(now: MonotonicInstant) -> Bool {
        for host in others where isStorageLive(host, at: now) {
            let slot = peers[host.row].slot
            if slot.hears[own] != .none || slot.vouches[own] != .none { return true }
        }
        return false
    }

    /// Takes what the own slot showed before this run wrote it: its own newest one, or that of another life.
    ///
    /// A slot says that it is the *only life* once a whole round has passed in which nobody else wrote there.
    /// Until a run is a member it gives way to a life that was let in. Of two that were not, the one with the
    /// lower number, then boot id, gives way.
    mutating func meet(_ found: SlotMark, now: MonotonicInstant, into orders: inout Orders) {
        let other = found.incarnation
        guard other != incarnation else {
            if !watch.isAlone { (watch.isAlone, round.isWanted) = (true, true) }
            return
        }
        guard life == .joining || life == .holding || life == .arming, other.boot != start.boot else {
            return
        }
        // The slot that this run has watched until its life was over.
        guard found != replaced else { return }
        // What stands there now may be written over, unless this run gives way.
        replaced = found
        guard !mutation.formerLifeUnwatched else { return }
        let isLower = other.number < incarnation.number
        // A late write of a life that was proved to be over.
        if isLower && isPlaceProved { return }
        let wasLetIn = found.phase == .member || found.phase == .leaving || found.phase == .unguarded
        let isFirst =
            (other.number.rawValue, other.boot.rawValue) < (incarnation.number.rawValue, start.boot.rawValue)
        guard wasLetIn || !isFirst else { return }
        stepBack(now: now, after: OtherLife(incarnation: other, origin: found.origin), into: &orders)
    }

    /// Another life has this host's place: this run gives its number back and watches.
    mutating func stepBack(now: MonotonicInstant, after other: OtherLife?, into orders: inout Orders) {
        mark(.inc2Twin)
        proposer.finish()
        watch.restart(at: now, after: other)
        if life == .joining { return beginSurvey() }
        renounce(into: &orders)
    }

    /// Reads the statefile without writing to it, until a number may be taken.
    mutating func beginSurvey() {
        life = .surveying
        incarnation.number = .none
        round.isWanted = true
    }

    /// The other life that keeps this run from taking a number.
    func livingTwin(at now: MonotonicInstant) -> OtherLife? {
        life == .surveying ? watch.living(at: now, for: settings.largestD) : nil
    }
}

extension Slot {
    /// VMs ran when it was written, and no watchdog was armed (docs/decisions/0039).
    var runsGuestsUnarmed: Bool { hasGuests && (phase == .disabled || phase == .joining) }
}
