/// The raw bytes of one record in a run file.
struct RunRecord: Equatable, Sendable {
    let sequence: UInt64
    let bytes: [UInt8]
}

/// The content of a run file: the intact record, if any, at each position.
struct RunArea: RunFileContent {
    var records: [RunRecord?]

    /// Takes each record of `other` that has a higher sequence than the one at the same position.
    ///
    /// Positions are independent, like sub-blocks on a disk, and never revert.
    mutating func absorb(_ other: RunArea) -> Bool {
        var isNewer = false
        for (position, record) in other.records.enumerated() {
            guard let record else { continue }
            if let known = records[position], known.sequence >= record.sequence { continue }
            records[position] = record
            isNewer = true
        }
        return isNewer
    }
}
