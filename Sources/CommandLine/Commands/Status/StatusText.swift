import DaemonAPI
import Health

/// The details that `status --verbose` adds.
struct StatusText {
    let report: StatusReport
    let conditions: [Condition]
    let ink: Ink

    var text: String {
        let parts = [
            title, ownHost, hosts, report.hasLeft ? "" : LivesetMatrix(hosts: report.hosts, ink: ink).text,
            rejections, findings,
        ]
        return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
    }

    private var title: String {
        let master = report.master.map { "master \($0)" } ?? "no master"
        let acting = report.isActingMaster ? " (acting here)" : ""
        let generation = report.generation.isEmpty ? "no statefile read yet" : "pool \(report.generation)"
        let start = "\(ink.strong(report.host)) · \(generation) · "
        if report.epoch == 0 {
            return start + ink.warning(report.isHAOff ? "disabled" : "no view adopted here")
                + (report.isOutsideOfThePool ? ", the pool is at view \(report.newestEpochShown)" : "")
        }
        let state = ink.verdict(report.poolState == .active, "\(report.poolState.rawValue)")
        return start + "\(state), view \(report.epoch) · \(master)\(acting)"
    }

    private var ownHost: String {
        var lines = [
            line("host", "\(report.phase.rawValue), incarnation \(report.incarnation.number)" + guests),
            line("lease", lease), line("fencing", fencing), line("statefile", statefile),
        ]
        lines += paths.map { line("path", $0) }
        lines += report.networks.map { line("network", network($0)) }
        lines.append(line("timing", timing))
        return lines.joined(separator: "\n")
    }

    private func line(_ name: String, _ value: String) -> String {
        "  " + ink.faint(name + String(repeating: " ", count: 11 - name.count)) + value
    }

    private var guests: String { report.hasGuests ? ", guests run here" : ", no guest runs here" }

    private var lease: String {
        let left = TimeText.span(report.lease.leftMilliseconds)
        switch report.lease.ground {
        case .none: return ink.warning("none")
        case .storage: return ink.good("by own statefile rounds, \(left) left")
        case .vouched: return ink.warning("by the vouches of peers (own storage is lost), \(left) left")
        case .allLost: return ink.warning("because every member lost its storage, \(left) left")
        case .majority: return ink.bad(report.lease.majorityMessage ?? "in a majority, \(left) left")
        }
    }

    private var fencing: String {
        let fencing = report.fencing
        let device = fencing.path + (fencing.identity.map { " (\($0))" } ?? "")
        guard fencing.isArmed else {
            let isWanted = report.phase == .member || report.phase == .leaving
            let text = "not armed: \(device)" + (fencing.error.map { ": \($0)" } ?? "")
            return isWanted ? ink.bad(text) : ink.warning(text)
        }
        if fencing.isUnstoppable == true {
            return ink.warning(
                "disarmed: \(device), which cannot be stopped (nowayout) and is fed without a lease"
            )
        }
        let timeout = TimeText.span(fencing.timeoutMilliseconds)
        let soft = fencing.isSoftdog ? ink.warning(", software watchdog") : ""
        return ink.good("armed: \(device), resets after \(timeout)") + soft
    }

    /// The statefile line; its problems are listed under `findings`.
    private var statefile: String {
        let statefile = report.statefile
        let age = TimeText.span(statefile.lastGoodRoundAgeMilliseconds)
        let text = "\(statefile.path), last good round \(age)" + (age == "never" ? "" : " ago")
        return ink.verdict(statefile.isLive, text)
    }

    /// The paths to the statefile, if there are several or one has failed.
    private var paths: [String] {
        let paths = report.statefile.paths
        guard paths.count > 1 || paths.contains(where: { $0.failureCount > 0 }) else { return [] }
        return paths.map { path in
            let isWell = path.state == .active || path.state == .standby
            var parts = ["\(path.name) " + ink.verdict(isWell, path.state.rawValue)]
            if let age = path.stateAgeMilliseconds { parts[0] += " for \(TimeText.span(age))" }
            if let last = path.lastLatencyMicroseconds, let longest = path.longestLatencyMicroseconds {
                parts.append("newest request \(milliseconds(last)), longest \(milliseconds(longest))")
            }
            if path.failureCount > 0 { parts.append("failed \(path.failureCount) times") }
            return parts.joined(separator: ", ")
        }
    }

    private func milliseconds(_ microseconds: Int) -> String { "\(Double(microseconds / 10) / 100) ms" }

    private func network(_ network: NetworkReport) -> String {
        var parts = ["\(network.name) \(network.bind)"]
        for (name, hasCarrier) in network.interfaces.sorted(by: { $0.key < $1.key }) {
            parts.append("\(name) " + ink.verdict(hasCarrier, hasCarrier ? "up" : "no carrier"))
        }
        if let pingTarget = network.pingTarget {
            let answers = network.pingTargetAnswers ?? false
            parts.append(
                "ping target \(pingTarget) " + ink.verdict(answers, answers ? "answers" : "does not answer")
            )
        }
        if let error = network.error { parts.append(ink.bad(error)) }
        if !network.isOpen { parts.append(ink.bad("socket not open")) }
        if let notSent = network.notSent, notSent.bufferFull > 0 {
            parts.append(ink.warning("\(notSent.bufferFull) heartbeats not sent: the send buffer was full"))
        }
        return parts.joined(separator: ", ")
    }

    private var timing: String {
        let timing = report.timing
        let dead = TimeText.span(timing.certainlyDeadMilliseconds)
        let majority = timing.majorityLeaseMilliseconds.map {
            ", majority lease " + ($0 == 0 ? "off" : TimeText.span($0))
        }
        return
            "\(timing.choice): grace \(TimeText.span(timing.graceMilliseconds)), certainly dead after \(dead)"
            + (majority ?? "")
    }

    private var hosts: String {
        var table = TextTable([
            "HOST", "LIVESET", "PHASE", "INCARNATION", "VIEW", "HEARTBEAT", "SLOT", "STORAGE", "LINKS",
            "GUESTS",
        ])
        for host in report.hosts { table.add(row(of: host)) }
        return table.text(ink, indent: "  ")
    }

    private func row(of host: HostReport) -> [TextTable.Cell] {
        // Trust a slot only while it is current; it keeps its last content after its host's death.
        let isSeen = host.phase != .empty && (host.isOwn || report.readsSlot(of: host))
        let knowsStorage =
            report.phase != .left && (host.isOwn || report.statefile.isLive && report.sees(host))
        let links = LinkVerdict(of: host, in: report)
        let isCurrent = report.sees(host) || [.empty, .left, .fenced, .unguarded].contains(host.phase)
        return [
            .init(host.name + (host.name == report.master ? " *" : "")) { $0.strong },
            .init(liveset(host)) { ink in { ink.verdict(host.standing == .member, $0) } },
            .init(isCurrent ? host.phase.rawValue : report.phase == .left ? "-" : "silent"),
            .init("\(host.incarnation.number)"),
            .init("\(host.epoch)") { ink in { host.epoch == report.epoch ? $0 : ink.warning($0) } },
            .init(host.isOwn ? "own" : TimeText.span(host.heartbeatAgeMilliseconds)) { ink in
                { host.isOwn || host.isHeard ? $0 : ink.bad($0) }
            },
            .init(slot(host)) { ink in { host.isStorageLive ? $0 : ink.bad($0) } },
            .init(knowsStorage ? host.isStorageLive ? "live" : "lost" : "-") { ink in
                { host.isStorageLive ? $0 : ink.bad($0) }
            },
            .init(isSeen ? links.rawValue : "-") { ink in { links != .down ? $0 : ink.bad($0) } },
            .init(isSeen ? host.hasGuests ? "yes" : "no" : "-"),
        ]
    }

    private func liveset(_ host: HostReport) -> String {
        switch host.standing {
        case .member: "member"
        case .removed: host.isInLiveset ? "removed" : "dead"
        case .absent: "-"
        }
    }

    private func slot(_ host: HostReport) -> String {
        if host.isOwn { return "own" }
        switch host.slotVerdict {
        case .valid: return TimeText.span(host.slotAgeMilliseconds)
        case .torn: return host.slotAgeMilliseconds == nil ? "never" : "torn"
        case .foreign: return "foreign"
        }
    }

    private var rejections: String {
        guard !report.rejections.isEmpty else { return "" }
        let counts = report.rejections.map { "\($0.place) \($0.cause) \($0.count)" }
        return "  " + ink.faint("refused   ") + " " + ink.warning(counts.joined(separator: ", "))
    }

    private var findings: String {
        let head =
            conditions.isProtected
            ? [ink.good("  protected: nothing is missing") + (report.unprotected.map { "; \($0)" } ?? "")]
            : []
        let lines = conditions.map { condition in
            let code = condition.code.rawValue
            let mark =
                condition.severity.reducesProtection ? ink.bad("  ! \(code): ") : ink.warning("  ~ \(code): ")
            return mark + PlainWords.printable(condition.message(for: report.host))
        }
        return (head + lines).joined(separator: "\n")
    }
}
