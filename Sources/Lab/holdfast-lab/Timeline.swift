import LabPlatform
import LabWorld

/// Prints what happens, in seconds since the fault, as it happens.
final class Timeline {
    private var start: Int64
    private var topics: Set<String> = []
    private var waiting: [TimelineEntry] = []
    private(set) var entries: [TimelineEntry] = []
    private let style: Style
    private var title = ""
    /// The kinds that are currently printed; nil means all.
    var reported: Set<TimelineEntry.Kind>?

    enum Style {
        /// `plain` leaves the protocol's words and steps out.
        case plain, text, json, quiet
    }

    private struct Line: Encodable {
        var scenario: String
        var seconds: Double
        var kind: String
        var host: String?
        var text: String
    }

    init(style: Style) {
        start = LabClock.now
        self.style = style
    }

    /// Starts a new scenario and restarts the clock.
    func begin(_ title: String) {
        flush(upTo: Int64.max)
        start = LabClock.now
        topics = []
        entries = []
        reported = nil
        self.title = title
        if style == .text || style == .plain {
            Terminal.say("\n── \(title) " + String(repeating: "─", count: max(4, 96 - title.count)))
        }
    }

    /// Queues new entries and prints, in time order, those that are at least 400 ms old.
    func take(_ news: [TimelineEntry]) {
        waiting += news
        flush(upTo: LabClock.now - 400 * LabClock.millisecond)
    }

    /// Prints the queued entries.
    func flush(upTo limit: Int64 = Int64.max) {
        let due = waiting.filter { $0.at <= limit }.sorted { $0.at < $1.at }
        waiting.removeAll { $0.at <= limit }
        for entry in due where entry.at >= start - 200 * LabClock.millisecond { report(entry) }
    }

    private func report(_ entry: TimelineEntry) {
        entries.append(entry)
        guard entry.kind != .other, reported?.contains(entry.kind) ?? true,
            topics.insert(entry.topic).inserted
        else {
            return
        }
        if style == .json { say(entry.kind.rawValue, entry.host, entry.text, at: entry.at) }
        guard let text = style == .text ? entry.text : style == .plain ? entry.plain : nil,
            style == .text
                || topics.insert("\(entry.kind == .certificate ? "" : entry.host): \(text)").inserted
        else { return }
        let host = entry.host + String(repeating: " ", count: max(0, 6 - entry.host.count))
        let head = "  \(Timeline.seconds(entry.at - start))  \(entry.kind.column)\(host) "
        Terminal.say(Timeline.wrap(text, head: head))
    }

    /// Prints a line that is not an event.
    func note(_ mark: String, _ text: String) {
        flush()
        switch style {
        case .plain, .text: Terminal.say(Timeline.wrap(text, head: "  \(mark) "))
        case .json:
            say(
                mark == "✓" ? "as-expected" : mark == "✗" ? "not-as-expected" : "note",
                nil,
                text,
                at: LabClock.now
            )
        case .quiet: break
        }
    }

    private func say(_ kind: String, _ host: String?, _ text: String, at: Int64) {
        let seconds = Double((at - start) / LabClock.millisecond) / 1000
        Terminal.say(
            LabJSON.line(Line(scenario: title, seconds: seconds, kind: kind, host: host, text: text))
        )
    }

    /// When an entry of this kind was first seen after the start, in seconds.
    func first(_ kinds: Set<TimelineEntry.Kind>, where matches: (TimelineEntry) -> Bool = { _ in true })
        -> Double?
    {
        (entries + waiting).filter { $0.at >= start && kinds.contains($0.kind) && matches($0) }.map(\.at)
            .min()
            .map { Double($0 - start) / 1e9 }
    }

    /// Seconds since the fault.
    var elapsed: Double { Double(LabClock.now - start) / 1e9 }

    /// Formats a time as `+12.34 s`, nine columns wide.
    static func seconds(_ nanoseconds: Int64) -> String {
        let hundredths = max(0, nanoseconds) / 10_000_000
        let rest = hundredths % 100
        let text = "+\(hundredths / 100).\(rest < 10 ? "0" : "")\(rest) s"
        return String(repeating: " ", count: max(0, 9 - text.count)) + text
    }

    /// Formats a time as `12.3 s`.
    static func short(_ seconds: Double) -> String {
        let tenths = Int((seconds * 10).rounded())
        return "\(tenths / 10).\(tenths % 10) s"
    }

    /// Wraps text at 118 columns and aligns the following lines with the first word.
    static func wrap(_ text: String, head: String, width: Int = 118) -> String {
        var lines: [String] = []
        var line = head
        var isFresh = true
        for word in text.split(separator: " ") {
            if !isFresh, line.count + word.count + 1 > width {
                lines.append(line)
                line = String(repeating: " ", count: head.count)
                isFresh = true
            }
            line += (isFresh ? "" : " ") + word
            isFresh = false
        }
        return (lines + [line]).joined(separator: "\n")
    }
}
