/// The outcome of a write.
public enum WriteOutcome: UInt8, BitwiseCopyable, Sendable {
    /// There was nothing to write.
    case notAsked = 0
    /// The medium acknowledged the write.
    case succeeded = 1
    /// The write failed and can no longer land.
    case failed = 2
    /// The host gave up on the write; it may still land at any later time.
    case unknown = 3
}

/// A ballot record and the sub-block it goes to ([VIEW-3]).
public struct BallotWrite: BitwiseCopyable, Sendable {
    /// Which of the host's sub-blocks: 0 ..< `StatefileShape.ballotSubBlocks`.
    public var subBlock: UInt8
    /// What is written.
    public var record: BallotRecord

    /// The write of `record` to `subBlock`.
    public init(subBlock: UInt8, record: BallotRecord) {
        self.subBlock = subBlock
        self.record = record
    }
}

/// Constants of the statefile that deciders and formats share.
public enum StatefileShape {
    /// The number of ballot sub-blocks per host ([VIEW-3] requires at least 4).
    public static let ballotSubBlocks = 4
}

/// One round of the statefile: writes first, then reads (section 10).
///
/// The storage loop reads this host's slot, writes the ballot, writes the slot, reads all slots and, if
/// asked, reads all ballot blocks. It continues after a failed step unless the deadline has passed.
public struct RoundRequest: BitwiseCopyable, Sendable {
    /// Grows by one per round; the result repeats it.
    public var id: UInt64
    /// The slot to write; nil for a round that only reads (the survey of a starting daemon).
    public var slot: Slot?
    /// The ballot record to write, if any.
    public var ballot: BallotWrite?
    /// Whether all ballot blocks are read.
    public var readsBallots: Bool
    /// How many rows are read, from the first; the readings of the others stay as they are ([VIEW-1a]).
    public var rowLimit = UInt8(HostIndex.limit)
    /// Whether the round skips its writes if the slot shows another incarnation, except `replaced` ([INC-2]).
    ///
    /// This is set while the host is not yet a member.
    public var yields: Bool
    /// The newest slot of an earlier incarnation, which this one replaces.
    public var replaced: SlotMark?
    /// Whether the late-write wait begins again before this round, because another incarnation has just ended
    /// ([VIEW-3]).
    public var restartsLateWriteWait = false

    /// Creates a round that only reads.
    public init(id: UInt64) {
        self.id = id
        slot = nil
        ballot = nil
        readsBallots = true
        (yields, replaced) = (false, nil)
    }
}

/// What one row of a slot read showed.
public struct SlotReading: BitwiseCopyable, Sendable {
    /// The result of validating the bytes.
    public enum Verdict: UInt8, BitwiseCopyable, Sendable {
        /// A valid slot of this pool.
        case valid = 1
        /// Torn: the checksum is wrong.
        case torn = 2
        /// Another generation, an unknown version, a wrong MAC or a wrong owner.
        case foreign = 3
    }
    /// The result of validating the bytes.
    public var verdict: Verdict
    /// A hash of the raw bytes: any change of the block changes it.
    public var fingerprint: UInt64
    /// The slot, meaningful when valid.
    public var slot: Slot

    /// Creates the reading from its fields.
    public init(verdict: Verdict, fingerprint: UInt64, slot: Slot) {
        self.verdict = verdict
        self.fingerprint = fingerprint
        self.slot = slot
    }
}

/// Identifies one version of a slot and its writer.
public struct SlotMark: BitwiseCopyable, Sendable, Equatable {
    /// The incarnation that wrote it.
    public var incarnation: Incarnation
    /// The slot's sequence.
    public var sequence: UInt64
    /// What the host said it was doing.
    public var phase: HostPhase
    /// The machine that wrote it.
    public var origin: SlotOrigin

    /// The mark of `slot`.
    public init(_ slot: Slot) {
        (incarnation, sequence) = (slot.incarnation, slot.sequence)
        (phase, origin) = (slot.phase, slot.origin)
    }
}

/// What one row of a ballot read showed: the newest valid record over the host's sub-blocks.
public struct BallotReading: BitwiseCopyable, Sendable {
    /// How many sub-blocks held a valid record; 0 makes the whole ballot read fail (section 10).
    public var validCount: UInt8
    /// Which sub-block holds the newest one.
    public var newestSubBlock: UInt8
    /// The newest valid record, meaningful when `validCount` is not 0.
    public var newest: BallotRecord
    /// A hash of the records' raw bytes; a reader can skip decoding while it is unchanged.
    public var fingerprint: UInt64 = 0

    /// Creates the reading from its fields.
    public init(validCount: UInt8, newestSubBlock: UInt8, newest: BallotRecord) {
        self.validCount = validCount
        self.newestSubBlock = newestSubBlock
        self.newest = newest
    }
}

/// The result of one round.
///
/// The storage loop and the engine loop pass one instance back and forth, and only one holds it at a time.
/// This avoids allocating and copying 64 slots.
public final class RoundResult {
    /// The round's id.
    public var id: UInt64 = 0
    /// When the first write was issued ([TIME-2]).
    public var issuedAt = MonotonicInstant.distantPast
    /// When the read of the slots was issued.
    public var readIssuedAt = MonotonicInstant.distantPast
    /// When the last read completed.
    public var completedAt = MonotonicInstant.distantPast
    /// This host's slot before the round's writes; nil if it was not read or is not intact.
    public var ownSlotBefore: SlotMark?
    /// How the slot write ended.
    public var slotWrite = WriteOutcome.notAsked
    /// How the ballot write ended.
    public var ballotWrite = WriteOutcome.notAsked
    /// Whether the read of the slots succeeded.
    public var slotsRead = false
    /// Whether all ballot blocks were read, with a valid record for every host.
    public var ballotsRead = false
    /// One reading per row of the host table; meaningful when `slotsRead`.
    public var slots: [SlotReading]
    /// One reading per row of the host table; meaningful when `ballotsRead`.
    public var ballots: [BallotReading]
    /// A bit mask of this host's sub-blocks with a write that may still land ([VIEW-3]).
    public var unsettledSubBlocks: UInt8 = 0
    /// Whether the transport knows that writes of former incarnations can no longer land ([VIEW-3]).
    public var formerIncarnationsSettled = false

    /// A result with room for `hostCount` hosts.
    public init(hostCount: Int) {
        slots = (0..<hostCount).map {
            SlotReading(verdict: .torn, fingerprint: 0, slot: Slot(emptyFor: HostIndex($0)))
        }
        ballots = (0..<hostCount).map {
            BallotReading(validCount: 0, newestSubBlock: 0, newest: BallotRecord(formattedFor: HostIndex($0)))
        }
    }
}
