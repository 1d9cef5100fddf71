import DaemonAPI

/// The findings of a rehearsal and their verdict, as text.
struct RehearsalText {
    let report: RehearsalReport
    let verdict: RehearsalVerdict
    /// How many of the newest decisions are listed.
    let decisionCount: Int
    let ink: Ink

    var text: String {
        [[head], [table], slowest, decisions, repairs, [conclusion]].filter { !$0.isEmpty }
            .map { $0.joined(separator: "\n") }.joined(separator: "\n\n")
    }

    private func time(_ wallSeconds: Int64) -> String {
        TimeText.instant(wallMilliseconds: wallSeconds * 1000).prefix(19) + "Z"
    }

    private var head: String {
        let since = "since \(time(report.beganWallSeconds)), with \(report.timing.choice)"
        return switch report.state {
        case .none, .ended:
            "the rehearsal has ended: \(report.endReason ?? "no reason is known"); it ran \(since)"
        case .beginning: "this host rehearses \(since), and would not be an armed member now"
        case .running: "the pool rehearses \(since); members now: \(report.members.joined(separator: ", "))"
        }
    }

    private var table: String {
        var table = TextTable([
            "HOST", "REHEARSED", "RESETS", "VOUCHED", "ALL LOST", "MAJORITY", "HOLDS", "DAEMON RESTARTS",
        ])
        for host in report.hosts {
            let tally = report.tallies[host] ?? RehearsalTally()
            let resets = RehearsalVerdict.resets(tally)
            let counts = [RehearsalDecision.Kind.vouched, .allLost, .majority, .hold, .resumed].map {
                "\(tally.count($0))"
            }
            var row = [TextTable.Cell(host), TextTable.Cell(TimeText.span(tally.seconds * 1000))]
            row.append(TextTable.Cell("\(resets)") { ink in { ink.verdict(resets == 0, $0) } })
            table.add(row + counts.map { TextTable.Cell($0) })
        }
        return table.text(ink)
    }

    private var slowest: [String] {
        var table = TextTable(["SLOWEST", "DELAY", "ALLOWED", "HOST", "WHEN"])
        for worst in verdict.slowest where worst.moment.milliseconds > 0 {
            let host = worst.host + (worst.moment.peer.map { " from \($0)" } ?? "")
            let spans = [worst.moment.milliseconds, worst.allowedMilliseconds].map { TimeText.span($0) }
            table.add(
                ([worst.cause.rawValue] + spans + [host, time(worst.moment.wallSeconds)]).map { .init($0) }
            )
        }
        let fit =
            verdict.fittingTiming.map { "the fastest times that allow twice these delays: \($0)" }
            ?? "no times allow twice these delays"
        let cut = verdict.falseFences > 0 ? ["a delay that ended in a reset may have lasted longer"] : []
        return [table.text(ink), fit] + cut
    }

    private var decisions: [String] {
        let shown = report.decisions.suffix(decisionCount)
        guard let last = shown.last else { return [] }
        return ["the newest \(shown.count) of \(last.number) decisions that this host has seen:"]
            + shown.map { "  \(ink.faint(time($0.wallSeconds))) \($0.sentence)" }
    }

    private var repairs: [String] {
        guard !verdict.repairs.isEmpty else { return [] }
        return ["repair first:"] + verdict.repairs.enumerated().map { "  \($0.offset + 1). \($0.element)" }
    }

    var conclusion: String {
        let fences = "\(verdict.falseFences) false \(verdict.falseFences == 1 ? "fence" : "fences")"
        let found = "\(fences) in \(TimeText.span(verdict.seconds * 1000))"
        if verdict.isReady { return ink.good("ready: \(found); 'holdfast pool ha-enable' goes live") }
        guard verdict.repairs.isEmpty else {
            return ink.bad(
                "not ready: \(found); repair what is listed or choose slower times, then rehearse again"
            )
        }
        return ink.warning("too early to tell: \(found); rehearse for a day at least")
    }
}
