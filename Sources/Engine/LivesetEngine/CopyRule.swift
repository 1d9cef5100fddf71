public import PoolModel

/// Evidence that the statefile is not, or is no longer, the one that this host and its peers wrote.
public enum StatefileDoubt: BitwiseCopyable, Sendable, Equatable {
    /// This host's writes did not read back for longer than the storage timeout Ts.
    case notKept
    /// These hosts use a different copy of the statefile than this host ([COPY-1]).
    case divided(HostSet)
    /// This host's slot or ballot record is older than one that it read back earlier ([COPY-2]).
    case wentBack(found: UInt64, expected: UInt64)
    /// This host's slot shows an incarnation that is neither its current incarnation nor a former one.
    case otherWriter(Incarnation)
}

/// Whether a peer reads and writes the same copy of the statefile as this host ([COPY-1]).
///
/// A peer's heartbeat states which of its slots it last read back. Any read issued after that heartbeat sees
/// this slot or a newer one, although a late write of the peer may hide it briefly. If the slot stays
/// unchanged while the peer keeps reporting newer ones, the peer uses another copy.
struct CopyRule: BitwiseCopyable {
    /// A slot by incarnation and sequence; later ones are larger.
    struct Mark: BitwiseCopyable, Comparable {
        var number = IncarnationNumber.none
        var sequence: UInt64 = 0

        static func < (left: Mark, right: Mark) -> Bool {
            (left.number, left.sequence) < (right.number, right.sequence)
        }
    }

    /// The number of consecutive rounds with evidence that confirm another copy.
    private static let certainCount: UInt8 = 3

    private let peer: HostIndex

    /// The newest slot that the peer's current run reported.
    private var stated = Mark()
    /// The value of `stated` when the round in flight began.
    private var statedBefore = Mark()
    /// The last reported slot that a round confirmed or used as evidence.
    private var used = Mark()
    private var count: UInt8 = 0
    /// The newest round gave evidence.
    private(set) var isDoubtful = false

    /// The peer writes to another copy; this stays true until a round shows the slot that it reported.
    var isElsewhere: Bool { count >= CopyRule.certainCount }

    init(peer: HostIndex) { self.peer = peer }

    /// Records a heartbeat of the peer's current run.
    mutating func hear(_ heartbeat: Heartbeat) {
        let new = Mark(number: heartbeat.incarnation.number, sequence: heartbeat.acknowledgedSlot)
        if new.number > stated.number { count = 0 }
        stated = new
    }

    /// Marks the start of a round; later heartbeats may report newer slots than the round reads.
    mutating func beginRound() { statedBefore = stated }

    /// Compares the peer's slot with its report from before `beginRound`.
    ///
    /// `standsStill` means that the slot has been unchanged for longer than the peer's round interval.
    mutating func compare(_ reading: SlotReading, standsStill: Bool) {
        isDoubtful = false
        guard statedBefore.sequence > 0, reading.verdict == .valid else { return }
        let slot = reading.slot
        if Mark(number: slot.incarnation.number, sequence: slot.sequence) >= statedBefore {
            count = 0
            used = statedBefore
        } else if standsStill, statedBefore > used {
            used = statedBefore
            isDoubtful = true
            if count < CopyRule.certainCount { count += 1 }
        }
    }
}

extension CopyRule: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        stated.code(in: &coder, of: peer)
        statedBefore.code(in: &coder, of: peer)
        used.code(in: &coder, of: peer)
        coder.code(&count)
        coder.code(&isDoubtful)
    }
}

extension CopyRule.Mark {
    fileprivate mutating func code(in coder: inout StateCoder, of host: HostIndex) {
        coder.code(&number)
        coder.code(&sequence, .slots, of: host)
    }
}

/// Tracks which recent slot writes of this host may land late, which would explain finding an old slot.
struct SlotHistory: BitwiseCopyable {
    /// Bit i: the write of the slot i sequences before the newest is not known to have succeeded.
    private var recent: UInt64 = 0
    /// A write that is too old for `recent` is also unconfirmed.
    private var hasOlder = false

    /// A new slot is written; until it is acknowledged it may land at any time.
    mutating func begin() {
        if recent >> 63 != 0 { hasOlder = true }
        recent = recent << 1 | 1
    }

    /// The newest slot is on the medium, and cannot land again.
    mutating func succeed() { recent &= ~1 }

    /// Whether the slot `age` sequences before the newest may land late.
    ///
    /// `repeats` means that a storage path may perform any write twice.
    func mayLand(age: UInt64, repeats: Bool) -> Bool {
        age > 63 ? hasOlder : repeats || recent >> age & 1 != 0
    }
}

extension SlotHistory: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&recent)
        coder.code(&hasOlder)
    }
}
