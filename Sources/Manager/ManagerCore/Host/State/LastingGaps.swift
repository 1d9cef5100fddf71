import ManagerAPI
import PoolModel

/// The disks that each host lacked when this host last had a steady statefile.
///
/// Right after an outage of the whole array, all reports still call its disks lost. A host that loses the
/// statefile again at that time would never learn that the others have them back. So it disregards such
/// losses, and is reset in vain if they last.
struct LastingGaps {
    /// By row.
    private var storages: [Int: [String]] = [:]
    private var lostAt = MonotonicInstant.distantPast

    mutating func update(_ payloads: [Int: RecordPayload], hasStatefile: Bool, now: MonotonicInstant) {
        if !hasStatefile { lostAt = now }
        guard now - lostAt >= ManagerReport.silence else { return }
        for (row, payload) in payloads { storages[row] = payload.report.facts?.gaps?.storages }
    }

    func contains(_ disk: String, on row: Int) -> Bool { storages[row]?.contains(disk) == true }
}
