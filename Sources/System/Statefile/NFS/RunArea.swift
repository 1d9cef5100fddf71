/// The raw bytes of one record in a run file.
struct RunRecord: Equatable, Sendable {
    let sequence: UInt64
    let bytes: [UInt8]
    /// The segments that the head of a record area lists, by their offsets in the file.
    var segments: [Int: [UInt8]] = [:]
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

    /// The writes, in order, that put the records which `known` lacks into a file.
    ///
    /// A head follows its segments. Only the newest record needs them: it is the one that readers use, and
    /// the pages of older ones may have been used again.
    func writes(besides known: RunArea?, strideBytes: Int) -> [(offset: Int, bytes: [UInt8])] {
        let all = records.enumerated().compactMap { position, record in record.map { (position, $0) } }
            .sorted { $0.1.sequence < $1.1.sequence }
        return all.filter { known?.records[$0] != $1 }.flatMap { position, record in
            let segments = position == all.last?.0 ? record.segments.sorted { $0.key < $1.key } : []
            return segments.map { ($0.key, $0.value) } + [(position * strideBytes, record.bytes)]
        }
    }
}
