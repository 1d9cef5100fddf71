public import PoolModel

/// What tells that the statefile is not, or no longer, the one that this host and its peers wrote.
public enum StatefileDoubt: BitwiseCopyable, Sendable, Equatable {
    /// For longer than Ts what this host wrote did not come back.
    case notKept
    /// These hosts read and write another copy than this host ([COPY-1]).
    case divided(HostSet)
    /// The own slot or ballot record is older than what this host had read back there ([COPY-2]).
    case wentBack(found: UInt64, expected: UInt64)
    /// The own slot shows a life that is neither this one nor a former one of this host.
    case otherWriter(Incarnation)
}

/// Whether a peer reads and writes the same copy of the statefile as this host ([COPY-1]).
///
/// A peer says which own slot it read back last. Whoever reads the statefile after it heard that sees this
/// slot or a newer one. A late write of the peer may cover it for a moment; but a slot that stands still
/// and stays behind, while its owner says again and again that it read newer ones back, lies on another
/// copy.
struct CopyRule: BitwiseCopyable {
    /// A slot by life and sequence; later ones are larger.
    struct Mark: BitwiseCopyable, Comparable {
        var number = IncarnationNumber.none
        var sequence: UInt64 = 0

        static func < (left: Mark, right: Mark) -> Bool {
            (left.number, left.sequence) < (right.number, right.sequence)
        }
    }

    /// So many rounds in a row with evidence make it certain.
    private static let certainCount: UInt8 = 3

    private let peer: HostIndex

    /// The newest that the peer's present run said.
    private var stated = Mark()
    /// What it had said when the round under way began.
    private var statedBefore = Mark()
    /// What it had said when a round showed that newest, or gave evidence.
    private var used = Mark()
    private var count: UInt8 = 0
    /// The newest round gave evidence.
    private(set) var isDoubtful = false

    /// The peer writes elsewhere: certain until a round shows its slot as new as it says.
    var isElsewhere: Bool { count >= CopyRule.certainCount }

    /// Nothing is known of `peer` yet.
    init(peer: HostIndex) { self.peer = peer }

    /// A heartbeat of the peer's present run.
    mutating func hear(_ heartbeat: Heartbeat) {
        let new = Mark(number: heartbeat.incarnation.number, sequence: heartbeat.acknowledgedSlot)
        if new.number > stated.number { count = 0 }
        stated = new
    }

    /// A round begins: what is heard from now on may be newer than what it reads.
    mutating func beginRound() { statedBefore = stated }

    /// A round that began after `beginRound` read the peer's slot; `standsStill` when it has not changed for
    /// longer than the peer's rounds are apart.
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

/// Which of the newest own slots may still land late, so that an old one that is found again is no surprise.
struct SlotHistory: BitwiseCopyable {
    /// Bit i: the write of the slot i sequences before the newest is not known to have succeeded.
    private var recent: UInt64 = 0
    /// One that is too old for a bit is not either.
    private var hasOlder = false

    /// A new slot is written; until it is acknowledged it may land at any time.
    mutating func begin() {
        if recent >> 63 != 0 { hasOlder = true }
        recent = recent << 1 | 1
    }

    /// The newest slot is on the medium, and cannot land again.
    mutating func succeed() { recent &= ~1 }

    /// Whether the slot `age` sequences before the newest may land late; `repeats` where a path below may
    /// carry out any write a second time.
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
