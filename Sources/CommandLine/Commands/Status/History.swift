import ArgumentParser
import Config
import DaemonAPI
import FoundationEssentials
import Health
import LinuxPlatform
import ManagerAPI
import PoolChange

struct History: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show each outage with its length and cause, each VM's availability, and who changed what.",
        discussion: """
            An outage is a time in which a VM was to work, and was off, paused, cut off or without its disk. \
            The guest's own boot comes on top. The failures of hosts are listed with their causes. A time \
            that is not known within 3 s is shown as a range. All times are local. Nothing is recorded while \
            high availability is off, so that time counts as available.

            The pool keeps outages for a year: 2,048 of them, or one for each 512 bytes of a smaller record area. \
            Beyond that, the VM with the most loses its oldest. Changes and steps share the last 512 lines.

            EXAMPLE: holdfast history --since yesterday
            EXAMPLE: holdfast history lab2
            EXAMPLE: holdfast history database --since 2026-03-01 --steps
            """
    )

    @Argument(help: "Only this VM, or else this host.")
    var name: String?
    @Option(help: SinceOption.help) var since = "30d"
    @Flag(help: "Add each start, stop and migration, with its proof.") var steps = false
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let now = WallClock.secondsSince1970
        var command = HistoryCommand()
        (command.vm, command.sinceWallSeconds) = (name, try SinceOption.seconds(since, now: now))
        var history = try connection.ask(.manager, command)
        if let name, history.recordedSince?.isEmpty != false, history.outages.isEmpty, history.entries.isEmpty
        {
            if !history.hosts.contains(name), !history.failures.contains(where: { $0.host == name }) {
                _ = try connection.ask(.manager, VMWhyCommand(vm: name))
            }
            command.vm = nil
            history = try connection.ask(.manager, command).about(host: name)
        } else if name != nil {
            let numbers = history.outages.map(\.failure)
            history.failures.removeAll { !numbers.contains($0.number) }
        }
        var report = HistoryReport(history, since: command.sinceWallSeconds ?? 0, now: now)
        if name == nil, let pool = try? connection.ask(.daemon, ConfigurationCommand()).configuration {
            report.add(pool.history.map { HistoryReport.Change($0, in: pool) })
        }
        if steps { report.steps = history.entries }
        connection.printBlindness(output)
        let conditions = (try? connection.ask(.manager, ConditionsCommand()))?.conditions ?? []
        for condition in conditions where condition.code == .vmsUnknown {
            output.printStep(condition.message())
        }
        try output.show(report) { report.text($0, hosts: history.hosts) }
    }
}

/// What `history` prints, and the page draws.
///
/// All times are in seconds since 1970.
struct HistoryReport: Codable, Equatable {
    struct Availability: Codable, Equatable {
        var vm: String
        /// The start of the time for which all of the VM's outages are known.
        var since: Int64
        var outageCount: Int
        /// The sum of the outages' lengths, at least and at most.
        var leastDownSeconds: Int64
        var mostDownSeconds: Int64
        /// The share of that time without an outage, from `mostDownSeconds`; rounded down to 0.001.
        var percent: Double
    }

    /// The fields of `VMOutage`, and what the table says about it.
    struct Outage: Codable, Equatable {
        var number: UInt64
        var vm: String
        var cause: VMOutage.Cause
        /// Why the VM's host has failed; nil if it has not, or that is no longer on record.
        var hostCause: HostFailure.Cause?
        var host: String
        var nextHost: String?
        var began: TimeRange
        var ended: TimeRange?
        var beganText: String
        var lengthText: String
        var story: String

        init(_ own: VMOutage, _ failures: [HostFailure], now: Int64) {
            hostCause = failures.first { $0.number == own.failure }?.cause
            (number, vm, cause, host, nextHost) = (own.number, own.vm, own.cause, own.host, own.nextHost)
            (began, ended, story) = (own.began, own.ended, own.story(failures))
            beganText = HistoryReport.time(own.began)
            lengthText = HistoryReport.length(own.seconds(now: now)) + (own.ended == nil ? " so far" : "")
        }
    }

    struct Change: Codable, Equatable {
        var wallSeconds: Int64
        /// Nil for a change of the pool.
        var vm: String?
        var text: String
    }

    var since: Int64
    var now: Int64
    var outages: [Outage]
    var failures: [HostFailure]
    var vms: [Availability]
    var changes: [Change]
    /// Only with `--steps`.
    var steps: [HistoryEntry]?

    init(_ history: PoolHistoryReport, since: Int64, now: Int64) {
        (self.since, self.now) = (since, now)
        let all = history.outages.filter { $0.ended?.latest ?? now >= since }
            .sorted { ($0.began.earliest, $0.vm) < ($1.began.earliest, $1.vm) }
        outages = all.map { Outage($0, history.failures, now: now) }
        failures = history.failures.filter { $0.backAt ?? now >= since }
        let byVM = Dictionary(grouping: all, by: \.vm)
        vms = (history.recordedSince ?? [:]).sorted(by: <).map { vm, recorded in
            let lengths = (byVM[vm] ?? []).map { $0.seconds(since: max(since, recorded), now: now) }
            let most = lengths.reduce(0) { $0 + $1.upperBound }
            let whole = max(now - max(since, recorded), most, 1)
            return Availability(
                vm: vm,
                since: max(since, recorded),
                outageCount: lengths.count,
                leastDownSeconds: lengths.reduce(0) { $0 + $1.lowerBound },
                mostDownSeconds: most,
                percent: Double((whole - most) * 100_000 / whole) / 1000
            )
        }
        changes = []
        add(
            history.entries.filter { $0.kind == .request }.map {
                Change(wallSeconds: $0.wallSeconds, vm: $0.vm == "(pool)" ? nil : $0.vm, text: $0.text)
            }
        )
    }

    mutating func add(_ more: [Change]) {
        changes = (changes + more.filter { $0.wallSeconds >= since }).sorted {
            $0.wallSeconds < $1.wallSeconds
        }
    }

    func text(_ ink: Ink, hosts: [String]) -> String {
        var (list, sums) = (
            TextTable(["BEGAN", "VM", "DOWN FOR", "WHAT HAPPENED"]),
            TextTable(["VM", "AVAILABLE", "OUTAGES", "DOWN FOR", "SINCE"])
        )
        for outage in outages {
            list.add(
                [outage.beganText, outage.vm, outage.lengthText, outage.story].map { TextTable.Cell($0) }
            )
        }
        for own in vms {
            let cells: [String] = [
                own.vm, "\(own.percent) %", "\(own.outageCount)",
                Self.length(own.leastDownSeconds...own.mostDownSeconds), TimeText.minute(own.since),
            ]
            sums.add(cells.map { TextTable.Cell($0) })
        }
        let changed = changes.map {
            "\(ink.faint(TimeText.second($0.wallSeconds)))  \($0.vm.map { $0 + ": " } ?? "")\($0.text)"
        }
        let lines = steps?.flatMap { HistoryText.lines($0, hosts: hosts, ink) } ?? changed
        let parts: [String?] = [
            outages.isEmpty ? "No outage is on record since \(TimeText.minute(since))." : list.text(ink),
            failures.isEmpty
                ? nil : ([ink.faint("FAILURES OF HOSTS")] + failures.map(\.story)).joined(separator: "\n"),
            vms.isEmpty ? nil : sums.text(ink),
            lines.isEmpty
                ? nil : ([ink.faint(steps == nil ? "CHANGES" : "STEPS")] + lines).joined(separator: "\n"),
        ]
        return parts.compactMap(\.self).joined(separator: "\n\n")
    }

    static func time(_ range: TimeRange) -> String {
        guard range.isVague else {
            return TimeText.second((range.earliest + range.latest) / 2)
        }
        let (first, last) = (LocalTime(range.earliest), LocalTime(range.latest))
        return first.day == last.day && first.zone == last.zone
            ? "\(first.day) \(first.clock) to \(last.clock) \(last.zone)"
            : "\(TimeText.second(range.earliest)) to \(TimeText.second(range.latest))"
    }

    static func length(_ seconds: ClosedRange<Int64>) -> String {
        func words(_ count: Int64) -> String { count < 120 ? "\(count) s" : TimeText.span(Int(count) * 1000) }
        return seconds.upperBound - seconds.lowerBound > 6
            ? "\(words(seconds.lowerBound)) to \(words(seconds.upperBound))"
            : words((seconds.lowerBound + seconds.upperBound) / 2)
    }
}

extension HistoryReport.Change {
    init(_ entry: ChangeEntry, in pool: PoolConfiguration) {
        let takenBack = entry.takenBack.map { "; taken back, because \($0)" } ?? ""
        let progress = entry == pool.history.last && pool.work != nil ? " (in progress)" : ""
        self.init(wallSeconds: entry.at, text: "\(entry.by) asked: \(entry.text)\(takenBack)\(progress)")
    }
}

extension VMOutage {
    /// The outage's cause and its end.
    func story(_ failures: [HostFailure]) -> String {
        let failed = failures.first { $0.number == failure }.map { "\($0.host) \($0.cause.words)" }
        let begin =
            switch cause {
            case .hostFailed: failed ?? "\(host) failed"
            case .diskLost: "its disk did not answer on \(host)"
            case .isolated: "\(host) was cut off from its storage and the other hosts"
            case .paused: "it was paused on \(host)"
            case .hung: "its guest hung on \(host)"
            case .crashed: "it crashed on \(host)"
            case .shutDown: "it shut itself down on \(host)"
            case .planned: "it was stopped for work on \(host)"
            case .diskError: "a disk error paused it on \(host)"
            }
        let end = nextHost.map { hasStopped ? "restarted on \($0)" : "it went on" }
        let then = cause == .hostFailed ? nil : failed.map { "; then " + $0 }
        return begin + (then ?? "") + "; "
            + (end ?? (ended == nil ? "it is still down" : "then it was stopped or released"))
    }
}

extension HostFailure {
    /// When and why the host failed, and for how long, without the figures in its fence reason.
    var story: String {
        let away = backAt.map {
            "it was back after \(HistoryReport.length(max(0, $0 - began.latest)...max(0, $0 - began.earliest)))"
        }
        let words = fenceReason.map {
            "; fence reason: \"\(PlainWords.printable(String($0.prefix { $0 != ";" && $0 != "(" })).trimmingSpace)\""
        }
        return
            "\(HistoryReport.time(began))  \(host) failed, because it \(cause.words);"
            + " \(away ?? "it is not back")\(words ?? "")"
    }
}

extension TimeRange {
    /// Whether the range is too long to be shown as one time.
    var isVague: Bool { latest - earliest > 6 }
}

extension String {
    fileprivate var trimmingSpace: Substring { dropLast(hasSuffix(" ") ? 1 : 0) }
}

extension PoolHistoryReport {
    /// Only the failures of a host, the outages on it, and the lines that name it.
    fileprivate func about(host: String) -> PoolHistoryReport {
        var own = self
        let row = hosts.firstIndex(of: host) ?? -1
        own.recordedSince = nil
        own.outages.removeAll { $0.host != host }
        own.failures.removeAll { $0.host != host }
        own.entries.removeAll {
            $0.host != row && !($0.kind == .request && $0.text.split(separator: " ").contains(host[...]))
        }
        return own
    }
}

/// A line of the history as text, with the proofs behind it below.
enum HistoryText {
    static func lines(_ entry: HistoryEntry, hosts: [String], _ ink: Ink) -> [String] {
        let host = entry.host.flatMap { hosts.indices.contains($0) ? hosts[$0] : nil }
        let time = ink.faint(TimeText.second(entry.wallSeconds))
        let place = host.map { " on \($0)" } ?? ""
        let head = "\(time)  \(ink.strong(entry.vm)) \(entry.kind.rawValue)\(place): \(entry.text)"
        let proofs = entry.proofs.map(\.message)
        let times = entry.failover.map { ["    \($0.message)"] } ?? []
        return [head] + proofs.map { "    proof: \($0)" } + times
    }
}
