import PoolModel

/// A pool that has run for years: high numbers, sequences and epochs, and the traces of former incarnations.
extension World {
    /// 400 days, in nanoseconds.
    static let longUptime: Int64 = 400 * 24 * 3600 * 1_000_000_000

    /// Writes the statefile and incarnation files as if every host had had many lives and then left cleanly.
    func ageCounters() {
        let epoch = Epoch(UInt64(2 + random.below(400)))
        var view = View.zero
        view.epoch = epoch
        view.state = .active
        view.configuration = 1
        for host in hosts {
            let number = IncarnationNumber(UInt32(1000 + random.below(1_000_000)))
            view.entries[host.index] = ViewEntry(
                number: number,
                standing: .absent,
                reason: .left,
                removedIn: epoch
            )
        }
        for host in hosts {
            let boot = BootID(UInt128(random.next()) << 64 | UInt128(random.next() | 1))
            let number = view.entries[host.index].number
            host.file = PersistedIncarnation(boot: boot, number: number, mark: .spent)
            var slot = Slot(emptyFor: host.index)
            slot.incarnation = Incarnation(number: number, boot: boot, nonce: RunNonce(random.next() | 1))
            slot.sequence = UInt64(1_000_000 + random.below(100_000_000_000))
            slot.phase = .left
            slot.epoch = epoch
            slot.isOnlyIncarnation = true
            slot.certainlyDead = settings.timing.certainlyDead
            slot.grace = settings.timing.grace
            disk.write(slot)
            var ballot = BallotRecord(formattedFor: host.index)
            ballot.sequence = UInt64(1_000_000 + random.below(1_000_000_000))
            ballot.decided = view
            disk.write(ballot, subBlock: random.below(StatefileShape.ballotSubBlocks))
        }
        oracle.published = epoch
    }
}
