import DaemonAPI
import ManagerAPI

/// The lines of `status --watch --verbose`.
///
/// Columns have fixed widths, and a healthy age is shown as a word. Nothing moves while all is well.
struct WatchText {
    let report: StatusReport
    let pool: PoolPicture
    let ink: Ink
    let width: Int

    private static let labelWidth = 11
    private static let stepLimit = 8
    private static let vmLimit = 5

    var title: String {
        let master = report.master.map { "master \($0)" } ?? "no master"
        let state =
            report.isHAOff
            ? "disabled"
            : report.epoch == 0
                ? "no view adopted" : "\(report.poolState.rawValue), view \(report.epoch)"
        return "\(ink.strong("Holdfast on \(report.host)")) · \(state) · \(master)"
    }

    var lines: [String] {
        Array(
            [first.verdict, summary, hosts, incident, warnings].filter { !$0.isEmpty }.joined(separator: [""])
        )
    }

    /// A sentence that wraps beside its label.
    private func item(_ label: String, _ text: String, _ paint: (String) -> String = { $0 }) -> [String] {
        let margin = label.count == 1 ? 2 : Self.labelWidth
        return ScreenLine.wrap(text, to: width - margin).enumerated().map { index, line in
            ink.faint(ScreenLine.pad(index == 0 ? label : "", to: margin)) + paint(line)
        }
    }

    /// What is shown without `--verbose`.
    var first: OverviewText {
        OverviewText(overview: Overview(report, pool), report: report, ink: ink, width: width)
    }

    private var warnings: [String] {
        report.warnings.flatMap { item("~", "\($0.code): \($0.message)", ink.faint) }
    }

    // MARK: This host, the VMs and the promise

    private var summary: [String] {
        let lease =
            switch report.lease.ground {
            case .none: "no lease"
            case .storage: "lease from its own rounds"
            case .vouched: "lease from its peers' vouches"
            case .allLost: "lease because all lost the storage"
            case .majority: "lease from a majority without storage"
            }
        let timing = report.timing
        let left = report.lease.leftMilliseconds ?? timing.graceMilliseconds
        let isShort = left < timing.graceMilliseconds - timing.storageTimeoutMilliseconds
        let own =
            "\(report.phase.rawValue), watchdog \(report.fencing.isArmed ? "armed" : "not armed"), \(lease)"
            + (isShort ? ", \(max(left, 0) / 1000) s left" : "")
        return item("this host", own) + item("statefile", report.statefile.path) + promise + vms
    }

    private var promise: [String] {
        guard let promise = pool.promise else { return [] }
        let most = promise.answer.maxFailures
        var text = most == 0 ? "can lose no more hosts" : "can lose \(most) more host\(most == 1 ? "" : "s")"
        if report.poolState != .active { text = "once armed, " + text }
        if let promised = promise.failuresToTolerate { text += " (\(promised) configured)" }
        if let breach = promise.answer.breach, !breach.vms.isEmpty {
            let more = breach.vms.count > 3 ? " and \(breach.vms.count - 3) more" : ""
            text +=
                "; one failure more leaves no room for \(breach.vms.prefix(3).joined(separator: ", "))\(more)"
        }
        return item("the pool", text, promise.isOvercommitted ? ink.bad : { $0 })
    }

    private static func needsAttention(_ vm: VMReport) -> Bool {
        vm.isWantedOn && vm.state != "running" && vm.state != "leaving"
    }

    private var vms: [String] {
        guard let vms = pool.vms?.vms else { return [] }
        let counts = Dictionary(grouping: vms, by: \.state).sorted { $0.key < $1.key }
        let text = vms.isEmpty ? "none" : counts.map { "\($1.count) \($0)" }.joined(separator: ", ")
        let failing = vms.filter(Self.needsAttention)
        var lines = item("VMs", text + (pool.managerAnswers ? "" : " (when the manager last answered)"))
        lines += failing.prefix(Self.vmLimit).flatMap { item("", "\($0.name): \($0.note)", ink.warning) }
        if failing.count > Self.vmLimit {
            lines += item("", "and \(failing.count - Self.vmLimit) more; see 'holdfast vm list'")
        }
        return lines
    }

    // MARK: Hosts

    private var hosts: [String] {
        let nameWidth = min(report.hosts.map(\.name.count).reduce(4, max), 36) + 2
        func cell(_ text: String, _ width: Int) -> String { ScreenLine.pad(text, to: width) }
        let head =
            cell("HOST", nameWidth) + cell("STATE", 13) + cell("HEARTBEAT", 11) + cell("STATEFILE", 11)
            + cell("VMS", 5) + "HEARS"
        let summaries = Dictionary((pool.hosts?.hosts ?? []).map { ($0.name, $0) }) { first, _ in first }
        return [ink.faint(head)]
            + report.hosts.map { host in
                let summary = summaries[host.name]
                let isAway = summary?.isInMaintenance == true
                let state = isAway ? "maintenance" : state(of: host)
                let isWell = host.standing == .member && host.phase == .member
                let slotAge =
                    host.isOwn ? report.statefile.lastGoodRoundAgeMilliseconds : host.slotAgeMilliseconds
                func sign(_ isGood: Bool, _ age: Int?) -> String {
                    let text = cell(isGood ? "ok" : Self.age(age), 11)
                    return isGood ? text : isAway ? ink.faint(text) : ink.bad(text)
                }
                return ink.strong(cell(ScreenLine.cut(host.name, to: nameWidth - 2), nameWidth))
                    + (isAway ? ink.warning(cell(state, 13)) : ink.verdict(isWell, cell(state, 13)))
                    + sign(host.isOwn || host.isHeard && !report.isLate(host), host.heartbeatAgeMilliseconds)
                    + sign(host.isStorageLive, slotAge)
                    + cell(summary.map { "\($0.vmCount)" } ?? "-", 5) + hearing(of: host)
            }
    }

    private func state(of host: HostReport) -> String {
        switch host.standing {
        case .member:
            host.phase != .member ? host.phase.rawValue : host.name == report.master ? "master" : "member"
        case .removed where host.isInLiveset: "removed"
        case .removed, .absent:
            host.isOwn || host.isHeard || host.phase == .left
                ? host.phase.rawValue : host.standing == .removed ? "dead" : "absent"
        }
    }

    private func hearing(of host: HostReport) -> String {
        // A silent host's row of the matrix is as old as its last sign of life.
        guard host.standing == .member, host.isOwn || host.isHeard || host.isStorageLive else { return "-" }
        let heard = Set(host.hears)
        let missing = report.members.filter { $0 != host.name && !heard.contains($0) }
        return missing.isEmpty ? "all members" : ink.bad("not " + missing.joined(separator: ", "))
    }

    /// An age that changes seldom once it is large.
    static func age(_ milliseconds: Int?) -> String {
        guard let seconds = milliseconds.map({ $0 / 1000 }) else { return "never" }
        if seconds < 120 { return "\(seconds) s" }
        if seconds < 7200 { return "\(seconds / 60) min" }
        return seconds < 172_800 ? "\(seconds / 3600) h" : "\(seconds / 86_400) d"
    }

    // MARK: The last incident

    private var incident: [String] {
        guard let incident = pool.incident else {
            return [ink.faint("No incident since this host's daemon started")]
        }
        let began = TimeText.instant(wallMilliseconds: incident.wallMilliseconds).prefix(19)
        func lines(_ step: WatchedIncident.Step) -> [String] {
            let offset = "+" + Self.age(Int(step.wallMilliseconds - incident.wallMilliseconds))
            let isGrave = EventLevelOption(rawValue: step.level) ?? .critical >= .error
            return item("  " + offset, step.sentence, isGrave ? ink.warning : { $0 })
        }
        var steps = incident.steps.map(lines)
        if steps.count > Self.stepLimit {
            let gap = 2..<steps.count - (Self.stepLimit - 3)
            steps.replaceSubrange(
                gap,
                with: [item("", "\(gap.count) more; see 'holdfast events'", ink.faint)]
            )
        }
        return [ink.strong("Last incident") + ", \(began) UTC"] + steps.joined()
    }
}
