import Control
import DaemonAPI
import LinuxPlatform
import Synchronization

/// Keeps the record of the daemon's runs in the run directory, which a boot empties; ordinary threads only.
///
/// If the record cannot be written, crashes are not counted. The daemon logs that and starts anyway.
final class RunStore: Sendable {
    private let file: OwnFile
    private let log: DaemonLog
    private let limit: Int
    private let record: Mutex<DaemonRunRecord>

    /// Records the start of a run in `boot`, and logs earlier crashes.
    init(directory: String, boot: String, isResuming: Bool, limit: Int, log: DaemonLog) {
        file = OwnFile(directory: directory, name: "runs", kind: DaemonRunRecord.kind)
        self.log = log
        self.limit = limit
        let former = (try? file.read()).flatMap { $0 }.flatMap { DaemonRunRecord(pairs: $0) }
        let present = DaemonRunRecord(startingIn: boot, after: former, isResuming: isResuming)
        record = Mutex(present)
        write(present)
        if present.followsCrash { report(present.crashesInRow) }
    }

    /// Whether this host has to be fenced because its daemon crashed too often in a row.
    var isCrashLoop: Bool { record.withLock { $0.isCrashLoop(limit: limit) } }

    /// Records whether this host is a member, because only a member's crashes count.
    func record(isMember: Bool) { change { $0.record(isMember: isMember) } }

    /// This host was a member for a minute.
    func recordStableMinute() { change { $0.recordStableMinute() } }

    /// Records an orderly exit.
    func recordEnd() { change { $0.recordEnd() } }

    private func change(_ body: (inout DaemonRunRecord) -> Void) {
        let changed = record.withLock { record -> DaemonRunRecord? in
            let before = record
            body(&record)
            return record == before ? nil : record
        }
        if let changed { write(changed) }
    }

    private func write(_ record: DaemonRunRecord) {
        do throws(OwnFileError) {
            try file.write(record.pairs)
        } catch {
            log.write(.configuration, .warning, "\(error); crashes of the daemon are not counted")
        }
    }

    private func report(_ crashes: Int) {
        let consequence =
            limit > 0
            ? "; with \(limit) crashes of a member in a row, and no minute of membership between, this host fences"
                + " itself" : ""
        log.write(
            .daemonCrashed,
            crashes > 1 ? .error : .warning,
            "the previous daemon exited unexpectedly (crashes of a member in a row:"
                + " \(crashes))\(consequence); look at the lines before this one, and at 'coredumpctl list holdfastd'",
            ["CRASHES": "\(crashes)"]
        )
    }
}
