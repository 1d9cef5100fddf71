/// What one host's record area holds: its own report, and the newest master part that it wrote.
///
/// JSON, so that a later version can add fields; compressed once it is large, so that a thousand VMs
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

    /// The payload of these parts.
    package init(report: AgentReport, master: PoolRecord?) {
        self.report = report
        self.master = master
    }

}
