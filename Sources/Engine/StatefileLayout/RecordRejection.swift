public import PoolModel

/// Why a record was rejected; each cause has a counter.
///
/// The cases are in the order of the decoder's checks. The first that applies is reported.
public enum RecordRejection: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// All zeros: the block was never written, or the sub-block is unused since *format*.
    case blank = 0
    /// The first four bytes are not those of this kind of record.
    case wrongMagic = 1
    /// The stated length is impossible; the record is torn.
    case wrongLength = 2
    /// The CRC-32C does not match; the record is torn.
    case wrongChecksum = 3
    /// The padding is not all zeros; the record is torn.
    case wrongPadding = 4
    /// Written by a newer Holdfast that this one must not read.
    case newerFormat = 5
    /// The record belongs to another generation or pool.
    case otherGeneration = 6
    /// The record's message code matches no valid key.
    case wrongCode = 7
    /// Another host's record, or another sub-block's: it was moved.
    case wrongOwner = 8
    /// The record is authentic but holds an invalid value.
    case wrongContent = 9

    /// The verdict that a round reports for the row.
    public var verdict: SlotReading.Verdict {
        switch self {
        case .wrongLength, .wrongChecksum, .wrongPadding: .torn
        case .blank, .wrongMagic, .newerFormat, .otherGeneration, .wrongCode, .wrongOwner, .wrongContent:
            .foreign
        }
    }
}

/// Counts the records of one kind that were read, by outcome; counts wrap after 2^64.
public struct RecordCounters: BitwiseCopyable, Sendable {
    /// The number of accepted records.
    public private(set) var valid: UInt64 = 0
    private var rejected = InlineArray<10, UInt64>(repeating: 0)

    /// Creates counters at zero.
    public init() {}

    /// How many were rejected for `cause`.
    public subscript(cause: RecordRejection) -> UInt64 { rejected[Int(cause.rawValue)] }

    /// Counts one record, as accepted if `rejection` is nil.
    public mutating func count(_ rejection: RecordRejection?) {
        guard let rejection else {
            valid &+= 1
            return
        }
        rejected[Int(rejection.rawValue)] &+= 1
    }
}
