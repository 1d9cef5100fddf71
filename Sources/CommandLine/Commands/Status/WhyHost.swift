import DaemonAPI
import Health
import ManagerAPI

/// Explains one host's state from the reports of the local daemon and manager.
struct WhyHost {
    let report: StatusReport
    let host: HostReport
    /// Whether to add the protocol's terms, the history and the events.
    let isVerbose: Bool
    /// Under XAPI: the names to show in place of UUIDs.
    var labels: [String: String] = [:]

    /// The result for `--json`.
    struct Explanation: Codable {
        let host: HostReport
        let joinObstacle: JoinObstacleReport?
        let obstacles: [String]
        let events: [EventReport]
        let vms: HostWhyReport?
        let managerError: String?
        /// The text's sentences about the host, the most important first.
        var messages: [String] = []
    }

    /// Fetches the events and prints the explanation.
    func show(_ connection: Connection, _ output: Output) throws(CommandFailure) {
        let all = try connection.ask(.daemon, EventsCommand(since: 0)).events
        let events = Array(all.filter(isAboutHost).suffix(20))
        var vms: HostWhyReport?
        var failure: String?
        do throws(CommandFailure) {
            if report.isUnderXAPI != true {
                vms = try connection.ask(.manager, HostWhyCommand(host: host.name))
            }
        } catch {
            // The daemon's report is useful even without the manager's.
            failure = error.message
        }
        if !host.isOwn, report.blindness != nil { vms?.messages = [] }
        var explanation = Explanation(
            host: host,
            joinObstacle: host.isOwn ? report.joinObstacle : nil,
            obstacles: ownFaults,
            events: events,
            vms: vms,
            managerError: failure
        )
        let messages =
            [standing] + reasons + [advice] + (vms?.messages ?? [])
            + (vms?.failures.suffix(5).map(\.story) ?? [])
        explanation.messages = messages.map { String($0.drop(while: \.isWhitespace)) }.filter {
            !$0.isEmpty
        }
        try output.show(explanation) { ink in
            labels.reduce(text(explanation, ink)) { $0.replacing($1.key, with: $1.value) } + advice
        }
    }

    /// What the daemon finds wrong; empty if the question is about a peer.
    private var ownFaults: [String] {
        guard host.isOwn else { return [] }
        return report.conditions(with: []).filter(\.severity.reducesProtection).map {
            $0.message(for: report.host)
        }
    }

    /// Whether the event concerns the host.
    ///
    /// For the local host, that is every event that is not about a peer. For a peer, the event must name it.
    private func isAboutHost(_ event: EventReport) -> Bool {
        if let peer = event.fields["PEER"] { return peer == host.name }
        if host.isOwn { return true }
        let words = event.message.split { !($0.isLetter || $0.isNumber || "-_.".contains($0)) }
        return (EventLevelOption(rawValue: event.level) ?? .critical) >= .notice
            && words.contains { $0 == host.name }
    }

    func text(_ explanation: Explanation, _ ink: Ink) -> String {
        let events = explanation.events
        var lines = [ink.strong(standing)] + reasons
        lines += ownFaults.map { "  now: " + ink.bad(shown($0)) }
        lines += vms(explanation, ink)
        if !isVerbose {
            lines.append(ink.faint(Why.hint))
        } else if !events.isEmpty {
            lines.append("")
            lines.append(ink.faint("What the daemon of \(report.host) noticed, oldest first:"))
            lines += events.map { "  " + EventText.line($0, ink) }
        }
        return lines.joined(separator: "\n")
    }

    private func vms(_ explanation: Explanation, _ ink: Ink) -> [String] {
        guard let found = explanation.vms else {
            guard let line = explanation.managerError?.split(separator: "\n").first else { return [] }
            return ["", ink.warning("Its VMs are not known: ") + line]
        }
        var lines = found.messages.map { "  " + $0 }
        lines += found.vms.map {
            "  VM \($0.name): \($0.state)" + ($0.note.isEmpty ? "" : ", \($0.note)")
        }
        if !found.failures.isEmpty {
            lines += ["", ink.faint("Its last failures; 'holdfast history \(host.name)' has all:")]
            lines += found.failures.suffix(5).map { "  " + $0.story }
        }
        if isVerbose, !found.history.isEmpty {
            lines += ["", ink.faint("The history, oldest first:")]
            let names = report.hosts.map(\.name)
            lines += found.history.flatMap { HistoryText.lines($0, hosts: names, ink) }.map { "  " + $0 }
        }
        return lines
    }

    private var reasons: [String] { (certificate + (isVerbose ? present : []) + history).map(shown) }

    private func shown(_ text: String) -> String { isVerbose ? text : PlainWords.withoutClauses(text) }

    private var standing: String {
        if report.isHAOff { return "High availability is off, so \(host.name) is not protected." }
        if report.epoch == 0 || report.hasLeft, let blindness = report.blindness { return blindness + "." }
        switch host.standing {
        case .member:
            let role = host.name == report.master ? ", as master" : ""
            let place = isVerbose ? "in the liveset of view \(report.epoch)" : "a member of the pool"
            return "\(host.name) is \(place)\(role)."
        case .absent where host.incarnation.number == 0:
            return "\(host.name) has never been a member of the pool."
        case .absent, .removed:
            let view = host.removedIn.map { "view \($0)" } ?? "an earlier view"
            let reason = host.removedFor.map(WhyHost.message) ?? "for a reason that is not on record"
            return shown("\(host.name) was left out \(isVerbose ? "by \(view)" : "of the pool") \(reason).")
        }
    }

    private static func message(_ reason: RemovalWord) -> String {
        switch reason {
        case .silent: "because nobody heard it, and it stopped writing to the statefile [FAULT-1]"
        case .partitioned: "because it was on the wrong side of a network partition [FAULT-2]"
        case .storageLost: "because it was without its storage for longer than storage-loss-limit [FAULT-4]"
        case .askedOut: "because an operator asked for it [FAULT-6]"
        case .left: "because it left cleanly [LEAVE-1]"
        case .knownDead: "because it had reset or rebooted [FAULT-9]"
        case .formedWithout: "because the pool formed again without it after a full outage [JOIN-4]"
        }
    }

    private var advice: String {
        guard host.standing == .removed, host.isInLiveset, host.phase == .unguarded else { return "" }
        return "\n\nIt was disarmed, so its VMs may still run. If it is off, run"
            + " 'holdfast host confirm-dead \(host.name)'."
    }

    private var certificate: [String] {
        if let wait = host.majorityWaitMilliseconds, advice.isEmpty {
            return [
                "  It may still run. Most hosts fell silent together, and they may live on without"
                    + " storage for timing.majority-lease [DEAD-1]. Its VMs restart in at most \(wait / 1000) s.",
                "  If you know that it is off, 'holdfast host confirm-dead \(host.name)' ends the wait.",
            ]
        }
        // While a removed host still counts as alive, its certificate is that of an earlier failure.
        guard let certificate = host.certificate, host.standing != .removed || !host.isInLiveset else {
            guard host.standing == .removed, host.isInLiveset else { return [] }
            guard advice.isEmpty else { return [] }
            return [
                "  It may still run: its VMs are restarted once it is fenced, at the latest"
                    + " \(TimeText.span(report.timing.largestCertainlyDeadMilliseconds)) after its last sign"
                    + " of life."
            ]
        }
        guard isVerbose else {
            let isLost = host.standing != .member && host.removedFor != .left
            return isLost ? ["  It is fenced, so its VMs may restart elsewhere."] : []
        }
        var text =
            "  Incarnation \(certificate.number) is certified dead: " + certificate.clause.reasonAndRule
        if certificate.clause == .leaseExpiry {
            let waited = certificate.issuedAtNanoseconds - certificate.evidenceFromNanoseconds
            text += ": no sign of life for \(TimeText.span(nanoseconds: waited)),"
            text += " \(TimeText.span(certificate.boundMilliseconds)) had to pass"
        }
        let age = report.takenAtNanoseconds - certificate.issuedAtNanoseconds
        text += ". Certified \(TimeText.span(nanoseconds: age)) ago by \(report.host)."
        return [text]
    }

    private var present: [String] {
        var lines: [String] = []
        if !host.isOwn {
            let heard = host.isHeard ? "is heard" : "is not heard"
            lines.append(
                "  \(report.host): it \(heard) (last heartbeat \(ago(host.heartbeatAgeMilliseconds))), its slot changed"
                    + " \(ago(host.slotAgeMilliseconds)) and was last read as \(host.slotVerdict.rawValue)."
            )
        }
        if host.phase != .empty, host.isOwn || report.readsSlot(of: host) {
            lines.append("  It reports: \(host.phase.rawValue), \(saying.joined(separator: ", ")).")
        }
        if host.isOwn, let obstacle = report.joinObstacle { lines.append("  It waits: \(obstacle.message)") }
        return lines
    }

    private func ago(_ milliseconds: Int?) -> String {
        milliseconds == nil ? "never" : TimeText.span(milliseconds) + " ago"
    }

    private var saying: [String] {
        [
            host.isStorageLive ? "storage live" : "storage lost",
            "links \(LinkVerdict(of: host, in: report).rawValue)",
            host.hears.isEmpty ? "hears nobody" : "hears " + host.hears.joined(separator: " "),
            host.hasGuests
                ? (report.isUnderXAPI == true ? "guests may run there" : "guests run there")
                : "no guest runs there",
        ]
    }

    private var history: [String] {
        var lines: [String] = []
        if report.isQuarantined(host) {
            lines.append(
                "  It is on again. \(Condition(.hostQuarantined, .host(host.name)).alertText)"
            )
        }
        if let fence = host.lastFence {
            lines.append("  Its last self-fence: \(WhyHost.message(fence)).")
        }
        if host.recentRemovals > 0 {
            lines.append("  Failures within the last hour: \(host.recentRemovals).")
        }
        if host.selfFences > 0 { lines.append("  Self-fences in a row: \(host.selfFences).") }
        if isVerbose || report.isUnderXAPI == true, !host.fenceReason.isEmpty {
            lines.append("  Its fence reason: \"\(host.fenceReason)\"")
        }
        return lines
    }

    private static func message(_ fence: SelfFenceWord) -> String {
        switch fence {
        case .leaseExpired: "it reached neither its storage nor enough hosts"
        case .removedFromView: "the pool went on without it [VIEW-5]"
        case .stalledFeed: "its fence loop stalled for too long between check and feed [TIME-1]"
        case .watchdogUnavailable: "its watchdog could not be opened or fed"
        case .operatorRequest: "an operator asked for it"
        case .guestDiskLost: "a VM had lost its disk there"
        case .guestWriteHung: "a write of a VM hung there"
        case .crashLoop: "its daemon crashed too often in a row"
        case .toolstackFailed: "XAPI failed, and a restart did not help"
        }
    }
}
