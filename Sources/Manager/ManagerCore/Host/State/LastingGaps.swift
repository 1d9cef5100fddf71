import ManagerAPI
import PoolModel

/// What each host lacked when this host last had a steady statefile.
///
/// Right after an outage of the whole array, all reports still call its disks lost. A host that loses the
/// statefile again at that time would never learn that the others have them back.
struct LastingGaps {
    /// By row.
    private(set) var gaps: [Int: HostGaps] = [:]
    private var lostAt = MonotonicInstant.distantPast

    mutating func follow(_ payloads: [Int: RecordPayload], hasStatefile: Bool, now: MonotonicInstant) {
        guard hasStatefile else { return lostAt = now }
        guard gaps.isEmpty || now - lostAt >= ManagerReport.silence else { return }
        for (row, payload) in payloads { gaps[row] = payload.report.facts?.gaps }
    }
}
