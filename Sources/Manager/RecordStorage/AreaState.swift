import ManagerAPI
import ManagerCore
import PoolModel
import StatefileLayout

/// What is known of one host's record area.
struct AreaState {
    /// One of the area's copies, as it was last read.
    struct Copy: Equatable {
        var firstPage: [UInt8] = []
        /// Nil unless the copy is whole.
        var heading: PoolRecordHeading?
        var payload: [UInt8] = []
        var rejection: RecordRejection?
    }

    var copies = Array(repeating: Copy(), count: StatefileGeometry.poolCopies)
    /// The bytes that `payload` was made from.
    var source: [UInt8] = []
    /// The area's payload, reduced to the report.
    var payload: RecordPayload?
    /// Nil while the area is blank.
    var head: RecordHead?
    var reportLog = ItemLog()
    var damage: String?

    var newestCopy: Int? {
        copies.indices.filter { copies[$0].heading != nil }.max {
            copies[$0].heading?.sequence ?? 0 < copies[$1].heading?.sequence ?? 0
        }
    }

    var sequence: UInt64 { newestCopy.flatMap { copies[$0].heading?.sequence } ?? 0 }

    /// The version of the pool record that the head lists; nil if there is none.
    var loggedVersion: RecordVersion? {
        guard let head, head.logs[1] != ItemLog().listed,
            let heading = newestCopy.flatMap({ copies[$0].heading })
        else { return nil }
        return RecordVersion(epoch: heading.epoch.rawValue, sequence: head.recordSequence)
    }
}
