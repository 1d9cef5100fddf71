import Control
import DaemonAPI
import LivesetEngine
import PoolModel

/// The unclean end of this host's previous incarnation, which is logged once after the boot.
struct FormerEnd: Equatable, Sendable {
    /// The entry in the return record.
    let end: UncleanEnd
    /// The flight recording that was saved in its last second, if one was.
    let recording: String?

    /// Returns nil unless an incarnation of an earlier boot ended uncleanly.
    init?(
        _ former: PersistedIncarnation?,
        presentBoot: BootID,
        returns: ReturnRecord,
        recordings: FlightDirectory
    ) {
        guard let former, former.boot != presentBoot,
            let end = returns.ends.last(where: { $0.number == former.number })
        else { return nil }
        self.end = end
        recording = end.didFenceItself ? recordings.newestFence(sinceWallSeconds: end.wallSeconds - 10) : nil
    }

    /// The event to log, with the `fenceReason` from this host's slot.
    func record(fenceReason: String) -> EventRecord {
        let words = fenceReason.isEmpty ? "it left no fence reason" : "its fence reason: \(fenceReason)"
        let incarnation = "before this boot, in incarnation \(end.number),"
        guard end.didFenceItself else {
            return EventRecord(
                .formerIncarnation,
                .warning,
                "\(incarnation) this host ended without leaving the pool; the cause was its watchdog, a panic, a"
                    + " loss of power or a reset from outside"
                    + (fenceReason.isEmpty ? "" : "; the newest fence reason in its slot: \(fenceReason)"),
                fields: ["REASON": "unclean"]
            )
        }
        let file = recording.map { "; its flight recording is \($0)" } ?? ""
        return EventRecord(
            .formerIncarnation,
            .warning,
            "\(incarnation) this host fenced itself; \(words)\(file)",
            fields: ["REASON": "fenced"]
        )
    }
}
