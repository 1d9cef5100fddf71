import ManagerAPI

/// Why a record area cannot be read or written.
package enum RecordError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The content is larger than the capacity for it.
    case tooLarge(bytes: Int, limitBytes: Int)
    /// The content is not what this program writes.
    case malformed(String)
    /// The area of this row changed whenever it was read.
    case restless(row: Int)
    /// Every place that could be written has a write in flight that may still land.
    case unsettled
    /// The statefile cannot be used, for this reason.
    case device(String)

    package var description: String {
        switch self {
        case .tooLarge(let bytes, let limit):
            "the pool record was not written: it needs \(bytes) bytes and a record area holds \(limit);"
                + " \(RecordCapacity.remedy)"
        case .malformed(let reason): "the pool record cannot be read: \(reason)"
        case .restless(let row):
            "the record area of row \(row) changed each time it was read; it is read again"
        case .unsettled:
            "the statefile took writes of the pool record without an answer, and they may still arrive; the next "
                + "one waits until the path to it is reconnected"
        case .device(let reason): reason
        }
    }
}
