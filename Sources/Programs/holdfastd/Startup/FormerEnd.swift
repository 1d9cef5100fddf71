import JournalLog
import LivesetEngine
import PoolModel

/// How this host's life before the present boot ended, when it did not end cleanly; told once after the boot.
struct FormerEnd: Equatable, Sendable {
    /// What the host's own file keeps of it.
    let end: UncleanEnd
    /// The flight recording that was saved in its last second, if one was.
    let recording: String?

    /// nil where there is nothing to tell: no former life, one of this boot, or one that ended cleanly.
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

    /// What is told once the own slot was read, which holds `lastWords`.
    func record(lastWords: String) -> EventRecord {
        let words = lastWords.isEmpty ? "it left no last words" : "its last words: \(lastWords)"
        let life = "before this boot, as incarnation \(end.number),"
        guard end.didFenceItself else {
            return EventRecord(
                .formerLife,
                .warning,
                "\(life) this host ended without leaving the pool: its watchdog, a panic, a loss of power or a"
                    + " reset from outside"
                    + (lastWords.isEmpty ? "" : "; the newest last words in its slot: \(lastWords)"),
                fields: ["REASON": "unclean"]
            )
        }
        let file = recording.map { "; 'holdfast-sim replay \($0)' shows what led to it" } ?? ""
        return EventRecord(
            .formerLife,
            .warning,
            "\(life) this host fenced itself; \(words)\(file)",
            fields: ["REASON": "fenced"]
        )
    }
}
