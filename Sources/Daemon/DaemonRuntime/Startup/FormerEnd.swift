import Control
import DaemonAPI
import LivesetEngine
import PoolModel

/// The unclean end of this host's previous life, which is logged once after the boot.
struct FormerEnd: Equatable, Sendable {
    /// The entry in the return record.
    let end: UncleanEnd
    /// The flight recording that was saved in its last second, if one was.
    let recording: String?

    /// Returns nil unless a life of an earlier boot ended uncleanly.
    init?(
        _ former: PersistedIncarnation?,
        presentBoot: BootID,
        returns: ReturnRecord,
        recordings: FlightFolder
    ) {
        guard let former, former.boot != presentBoot,
            let end = returns.ends.last(where: { $0.number == former.number })
        else { return nil }
        self.end = end
        recording = end.didFenceItself ? recordings.newestFence(sinceWallSeconds: end.wallSeconds - 10) : nil
    }

    /// The event to log, with the `lastWords` from this host's slot.
    func record(lastWords: String) -> EventRecord {
        let words = lastWords.isEmpty ? "it left no last words" : "its last words: \(lastWords)"
        let life = "before this boot, in membership \(end.number),"
        guard end.didFenceItself else {
            return EventRecord(
                .formerLife,
                .warning,
                "\(life) this host ended without leaving the pool; the cause was its watchdog, a panic, a"
                    + " loss of power or a reset from outside"
                    + (lastWords.isEmpty ? "" : "; the newest last words in its slot: \(lastWords)"),
                fields: ["REASON": "unclean"]
            )
        }
        let file = recording.map { "; its flight recording is \($0)" } ?? ""
        return EventRecord(
            .formerLife,
            .warning,
            "\(life) this host fenced itself; \(words)\(file)",
            fields: ["REASON": "fenced"]
        )
    }
}
