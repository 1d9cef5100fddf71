/// The content of a host's record area: its report, and the newest pool record that it wrote.
///
/// It is JSON, so that later versions can add fields. A large payload is compressed, so that a thousand VMs
/// fit (docs/FORMATS.md).
package struct RecordPayload: Codable, Hashable, Sendable {
    /// The format that this code writes; a reader refuses a higher one.
    package static let currentFormat = 1
    /// The format it was written in.
    package var format = RecordPayload.currentFormat
    /// The host's own report.
    package var report: AgentReport
    /// The record, if this host was ever master.
    package var master: PoolRecord?

    /// Whether only the sign of life differs from `other`.
    package func saysTheSame(as other: RecordPayload) -> Bool {
        var report = report
        (report.beat, report.beatWallSeconds) = (other.report.beat, other.report.beatWallSeconds)
        return master?.version == other.master?.version && report == other.report
    }

    /// The payload of these parts.
    package init(report: AgentReport, master: PoolRecord?) {
        self.report = report
        self.master = master
    }

}
