import ManagerCore

/// A pool record together with the logs that hold it, so that the next record can be built from the changes.
struct StoredRecord {
    private(set) var record: PoolRecord?
    /// The VMs' state, and their definitions.
    var logs = [ItemLog(), ItemLog()]

    /// Takes logs that were read.
    mutating func update(_ next: [ItemLog], hostCount: Int, _ coding: any RecordCoding) throws(RecordError) {
        let changes = next[0].changes(since: logs[0]).merging(next[1].changes(since: logs[1])) { $1 }
        if !changes.isEmpty {
            let changed = try PoolRecord(record, after: ItemChanges(changes, coding: coding))
            try changed.check(hostCount: hostCount)
            record = changed
        }
        logs = next
    }

    /// Takes a record that is to be written.
    mutating func update(_ next: PoolRecord?, _ coding: any RecordCoding) throws(RecordError) {
        guard let next else { return self = StoredRecord() }
        var parts: [[String: String]] = [[:], [:]]
        for (key, text) in try next.changes(since: record, coding) {
            parts[key.utf8.starts(with: PoolRecord.definitionPrefix.utf8) ? 1 : 0][key] = text
        }
        for index in logs.indices { logs[index].add(parts[index], coding) }
        record = next
    }
}
