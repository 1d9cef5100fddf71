import ArgumentParser
import DaemonAPI
import Glibc
import LinuxPlatform

/// `holdfast events`: what happened on this host since its daemon started, and the pool's alerts.
struct Events: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show what this host noticed and decided, and the alerts of its pool.",
        discussion: """
            The daemon reports events of this host and its peers. The manager adds the pool's alerts: lost \
            or fenced hosts, VMs that cannot start, and too little capacity for the configured failures. Both \
            keep a limited history since their last start. For older events, run 'journalctl -u holdfastd -u \
            holdfast-manager'. Alerts are in the master's journal.

            EXAMPLE: holdfast events --follow
            EXAMPLE: holdfast events --since yesterday --level warning
            """
    )

    @Flag(name: .shortAndLong, help: "Keep printing new events until interrupted.")
    var follow = false

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Show this many recent events. (default: 50, or all with --since)",
            valueName: "count"
        )
    )
    var last: Int?

    @Option(help: SinceOption.help) var since: String?

    @Option(help: "The lowest level to show: debug, info, notice, warning, error or critical.")
    var level = EventLevelOption.debug

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        if let last, last < 0 { throw ValidationError("--last \(last) is negative") }
    }

    func run() throws {
        let begin = try since.map { try SinceOption.seconds($0, now: WallClock.secondsSince1970) * 1000 }
        var daemon = EventStream(of: .daemon, connection)
        var manager = EventStream(of: .manager, connection)
        var events = try daemon.consume() + manager.consumeIfThere()
        events.sort { $0.atNanoseconds < $1.atNanoseconds }
        var remarks: [String] = []
        if let begin {
            if let oldest = events.first?.wallMilliseconds, oldest > begin {
                remarks.append("the events before \(TimeText.second(oldest / 1000)) are only in the journal")
            }
            events.removeAll { $0.wallMilliseconds < begin }
        }
        try show(Array(wanted(events).suffix(last ?? (since == nil ? 50 : events.count))), remarks)
        if !follow {
            output.printStep(output.ink.faint("-- for outages and changes of VMs, run 'holdfast history'"))
        }
        while follow {
            usleep(500_000)
            var next = try daemon.consume() + manager.consumeIfThere()
            next.sort { $0.atNanoseconds < $1.atNanoseconds }
            try show(wanted(next), daemon.consumeRemarks() + manager.consumeRemarks())
        }
    }

    private func wanted(_ events: [EventReport]) -> [EventReport] {
        events.filter { (EventLevelOption(rawValue: $0.level) ?? .critical) >= level }
    }

    /// Prints the events; JSON has one event per line so that it can be streamed.
    private func show(_ events: [EventReport], _ remarks: [String]) throws(CommandFailure) {
        let ink = output.ink
        if !output.json { for remark in remarks { print(ink.warning("-- " + remark)) } }
        for event in events {
            print(output.json ? try Output.json(event, isOneLine: true) : EventText.line(event, ink))
        }
        fflush(nil)
    }
}

enum EventLevelOption: String, CaseIterable, Comparable, ExpressibleByArgument {
    case debug
    case info
    case notice
    case warning
    case error
    case critical

    private var rank: Int { EventLevelOption.allCases.firstIndex(of: self) ?? 0 }

    /// Lower severity sorts first.
    static func < (left: EventLevelOption, right: EventLevelOption) -> Bool { left.rank < right.rank }
}

/// An event as a line of text.
enum EventText {
    static func line(_ event: EventReport, _ ink: Ink) -> String {
        let message =
            switch EventLevelOption(rawValue: event.level) {
            case .debug, .info: ink.faint(event.message)
            case .notice: event.message
            case .warning: ink.warning(event.message)
            case .error, .critical, nil: ink.bad(event.message)
            }
        let time = ink.faint(TimeText.instant(wallMilliseconds: event.wallMilliseconds))
        let level = event.level + String(repeating: " ", count: max(0, 8 - event.level.count))
        return "\(time)  \(level)  \(message)"
    }
}
