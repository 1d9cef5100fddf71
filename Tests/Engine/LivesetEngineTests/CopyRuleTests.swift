import PoolModel
import Testing

@testable import LivesetEngine

/// [COPY-1]: whether a peer writes to the copy of the statefile that this host reads.
@Suite("Copies of the statefile")
struct CopyRuleTests {
    private static let peer = HostIndex(1)
    private var copy = CopyRule(peer: CopyRuleTests.peer)
    private var last: UInt64 = 0

    /// One round: the peer had said that it read back `stated`, and its slot shows `shown`.
    private mutating func round(stated: UInt64, shown: UInt64, number: UInt32 = 4, in incarnation: UInt32 = 4)
    {
        let incarnation = Incarnation(
            number: IncarnationNumber(incarnation),
            boot: BootID(1),
            nonce: RunNonce(1)
        )
        var heartbeat = Heartbeat(sender: Self.peer, incarnation: incarnation)
        heartbeat.acknowledgedSlot = stated
        copy.hear(heartbeat)
        copy.beginRound()
        var slot = Slot(emptyFor: Self.peer)
        slot.sequence = shown
        slot.incarnation = incarnation
        slot.incarnation.number = IncarnationNumber(number)
        copy.compare(SlotReading(verdict: .valid, fingerprint: shown, slot: slot), standsStill: shown == last)
        last = shown
    }

    @Test("a slot that is as new as its owner says, or newer, is on the same copy")
    mutating func same() {
        for sequence in UInt64(100)..<120 {
            round(stated: sequence, shown: sequence + sequence % 3)
            #expect(!copy.isDoubtful)
            #expect(!copy.isElsewhere)
        }
    }

    @Test(
        "a slot that stays unchanged while its owner reads back newer ones is on another copy until it changes"
    )
    mutating func elsewhere() {
        round(stated: 100, shown: 101)
        round(stated: 102, shown: 101)
        #expect(copy.isDoubtful)
        round(stated: 103, shown: 101)
        #expect(!copy.isElsewhere)
        round(stated: 104, shown: 101)
        #expect(copy.isElsewhere)
        // It stays so when the owner falls silent.
        round(stated: 104, shown: 101)
        #expect(!copy.isDoubtful)
        #expect(copy.isElsewhere)
        round(stated: 106, shown: 107)
        #expect(!copy.isElsewhere)
    }

    @Test("late writes that cover newer ones for a moment are no other copy")
    mutating func lateWrites() {
        round(stated: 100, shown: 100)
        for step in UInt64(1)...20 {
            // Another old one every time, as a path leaves them that carries out writes twice.
            round(stated: 100 + step, shown: 80 + step)
            #expect(!copy.isDoubtful)
        }
        // The last one stays, because its owner lost its storage: one piece of evidence, and no more.
        for _ in 0..<10 { round(stated: 121, shown: 100) }
        #expect(!copy.isElsewhere)
    }

    @Test("a new incarnation of the peer is judged again")
    mutating func newIncarnation() {
        for step in UInt64(0)..<6 { round(stated: 100 + step, shown: 99) }
        #expect(copy.isElsewhere)
        round(stated: 0, shown: 99, in: 5)
        #expect(!copy.isElsewhere)
        round(stated: 7, shown: 7, number: 5, in: 5)
        #expect(!copy.isDoubtful)
    }
}

/// [COPY-2]: what was written and is gone.
@Suite("A statefile that goes back")
struct WentBackTests {
    private func reading(_ sequence: UInt64, subBlock: UInt8) -> BallotReading {
        var record = BallotRecord(formattedFor: HostIndex(0))
        record.sequence = sequence
        return BallotReading(validCount: 4, newestSubBlock: subBlock, newest: record)
    }

    @Test("the own newest ballot record is never given up for an older one, and is written again")
    func ballots() throws {
        var book = BallotBook(owner: HostIndex(0))
        book.read(reading(5, subBlock: 1))
        var promise = book.record
        promise.mbal = BallotNumber(640)
        let first = book.prepare(promise, unsettled: 0)
        let write = try #require(first)
        let isWritten = book.finish(.succeeded)
        #expect(isWritten)
        // A write that fails leaves doubt; what is read then is older than what was there for certain.
        _ = book.prepare(promise, unsettled: 0)
        _ = book.finish(.failed)
        let lost = book.read(reading(5, subBlock: 1))
        #expect(lost?.found == 5)
        #expect(lost?.expected == write.record.sequence)
        #expect(book.record.mbal == BallotNumber(640))
        #expect(book.isLost)
        let record = book.record
        let second = book.prepare(record, unsettled: 0)
        let again = try #require(second)
        #expect(again.record.sequence > write.record.sequence + 1)
        #expect(again.subBlock != 1)
        _ = book.finish(.succeeded)
        #expect(!book.isLost)
    }

    @Test("an old slot that may land late is no surprise, and any other one is")
    func slots() {
        var history = SlotHistory()
        for sequence in 1...100 {
            history.begin()
            if sequence != 90 { history.succeed() }
        }
        history.begin()
        #expect(history.mayLand(age: 11, repeats: false))
        #expect(!history.mayLand(age: 10, repeats: false))
        #expect(history.mayLand(age: 10, repeats: true))
        #expect(!history.mayLand(age: 99, repeats: true))
        for _ in 0..<64 {
            history.begin()
            history.succeed()
        }
        // Which one it was is forgotten by now.
        #expect(history.mayLand(age: 99, repeats: false))
    }
}
