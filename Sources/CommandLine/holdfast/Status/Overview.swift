import DaemonAPI
import ManagerAPI

/// The answer to "am I safe?" in the operator's words.
///
/// `status` and the Cockpit page show these sentences, and make none of their own.
struct Overview: Codable, Equatable {
    enum Tone: String, Codable, CaseIterable { case good, info, warning, bad }

    struct Row: Codable, Equatable {
        var name: String
        var state: String
        var tone: Tone
        /// Nil if it is not known.
        var vmCount: Int?
    }

    var tone = Tone.good
    var headline = "Protected"
    /// How many VMs run, and which are not protected.
    var vms: String
    /// How many hosts may fail; nil if this host cannot say.
    var tolerance: String?
    var problems: [String] = []
    /// What to do now; empty if there is nothing.
    var advice: [String] = []
    var hosts: [Row]
    var incident: String?

    init(_ report: StatusReport, _ picture: PoolPicture) {
        var (report, pool) = (report, picture)
        if !pool.managerAnswers { (pool.vms, pool.hosts, pool.promise) = (nil, nil, nil) }
        if report.phase == .member, report.isUnderXAPI != true { report.managerFaults = pool.managerFaults }
        hosts = report.hosts.map { Row($0, report, pool.summary(of: $0.name)) }
        vms = Self.words(of: pool.vms, report)
        incident = IncidentStory(report, pool).text
        if report.isRehearsing {
            (tone, headline) = (.warning, "Rehearsal: nothing is armed")
            add(
                "no VM is protected: the hosts only log what an armed pool would do",
                "read the verdict with 'holdfast pool rehearsal', then go live with 'holdfast pool ha-enable'"
            )
        } else if report.hasLeft, pool.summary(of: report.host)?.isInMaintenance == true {
            (tone, headline) = (.info, "This host is in maintenance")
            advise("you may reboot it or switch it off. Afterwards, run 'holdfast host maintenance off'")
            advise("for the state of the pool, run 'holdfast status' on another host")
        } else {
            judge(report, pool)
        }
    }

    private mutating func add(_ problem: String, _ step: String?) {
        problems.append(PlainWords.sentence(problem))
        if let step { advise(step) }
    }

    private mutating func advise(_ step: String) {
        let sentence = PlainWords.capital(PlainWords.sentence(step))
        if !advice.contains(sentence) { advice.append(sentence) }
    }

    private mutating func judge(_ report: StatusReport, _ pool: PoolPicture) {
        let shortcomings = Protection(of: report).all
        for one in shortcomings where one.kind == .fault { add(one.sentence, one.advice) }
        defer { for one in shortcomings where one.kind == .passing { add(one.sentence, one.advice) } }
        guard report.phase == .member, !report.isHAOff else {
            tone = .bad
            headline = report.isHAOff ? "High availability is off" : "This host is not protected"
            if problems.isEmpty, report.secondsToJoin != nil {
                (tone, headline) = (.warning, "This host is joining")
            }
            return
        }
        judgeHosts(report, pool)
        if report.isUnderXAPI != true { judgeVMs(report, pool) }
        let protected = pool.vms?.vms.filter { !$0.haRestartPriority.isEmpty }
        if !problems.isEmpty {
            let isDown = protected?.contains { $0.isDown && $0.state == "waiting" } == true
            (tone, headline) = (isDown ? .bad : .warning, "Protection is reduced")
        } else if protected?.isEmpty == true {
            (tone, headline) = (.info, "No VM is protected yet")
        } else if shortcomings.contains(where: { $0.kind == .passing }) {
            (tone, headline) = (.info, "Protection is starting")
        }
    }

    private mutating func judgeHosts(_ report: StatusReport, _ pool: PoolPicture) {
        for warning in report.warnings where ["resets-nothing", "statefile-divided"].contains(warning.code) {
            add(warning.message, nil)
        }
        let late = report.hosts.filter { $0.isHeard && report.isLate($0) }.map(\.name)
        if !late.isEmpty { add("the heartbeats of \(PlainWords.list(late)) have stopped", nil) }
        let heard = report.hosts.filter {
            $0.standing == .member && $0.phase == .member && !report.isLate($0)
        }
        for host in heard where !host.isOwn && report.readsSlot(of: host) {
            let missing = heard.map(\.name).filter { $0 != host.name && !host.hears.contains($0) }
            guard !missing.isEmpty else { continue }
            add("\(host.name) does not hear \(PlainWords.list(missing))", "check the network of \(host.name)")
        }
        for (host, row) in zip(report.hosts, hosts) where row.state == Row.enteringMaintenance {
            advise("to give \(host.name) VMs again, run 'holdfast host maintenance off \(host.name)'")
        }
        for (host, row) in zip(report.hosts, hosts) where host.standing != .member {
            if row.state == Row.inMaintenance {
                advise(
                    "when the work on \(host.name) is done, run 'holdfast host maintenance off \(host.name)'"
                )
            } else if report.isHeldOut(host) {
                add(HoldOutWords.problem(host.name), HoldOutWords.advice(on: host.name))
            } else {
                add(
                    "\(host.name) is \(row.state)",
                    row.state == "joining"
                        ? "wait a moment; if this stays, run 'holdfast status' on \(host.name)"
                        : "bring \(host.name) back; 'holdfast why \(host.name)' says what happened"
                )
            }
        }
        if report.hosts.count == 1, report.isUnderXAPI != true {
            add(
                "the pool has only one host",
                "add a host; 'holdfast pool tokens new' prints the command for it"
            )
        }
    }

    private mutating func judgeVMs(_ report: StatusReport, _ pool: PoolPicture) {
        guard let list = pool.vms, let promise = pool.promise else {
            if pool.managerAnswers { add("the manager has not checked the VMs yet", "ask again in a moment") }
            return
        }
        let down = list.vms.filter(\.isDown).map(\.name)
        if let first = down.first {
            add(
                "\(PlainWords.count(down.count, "protected VM")) not known to run: \(PlainWords.list(down))",
                "see why with 'holdfast why \(first)'"
            )
        }
        let answer = promise.answer
        let stuck = Set(
            answer.notRestartable + answer.notAgile + list.vms.filter { $0.doubt != nil }.map(\.name)
        )
        .subtracting(down).sorted()
        if !stuck.isEmpty {
            add(
                "no other host would restart \(PlainWords.list(stuck))",
                "see why with 'holdfast pool check --vms'"
            )
        }
        let most = min(answer.maxFailures, max(0, report.members.count - 1))
        // The plan counts hosts that are in trouble until they are removed.
        let isSure = report.hosts.allSatisfy {
            $0.standing != .member || report.readsSlot(of: $0) && !report.isLate($0)
        }
        if isSure, report.poolState == .active,
            list.vms.contains(where: { $0.haRestartPriority == "restart" })
        {
            // Ceph may run on these very hosts, and the plan knows only their room for VMs.
            let limit = report.statefile.path.hasPrefix("rados:") ? ", as long as Ceph survives that" : ""
            let noun = report.members.count < report.hosts.count ? "more host" : "host"
            tolerance =
                most == 0 ? "No host may fail." : "\(PlainWords.count(most, noun)) may fail\(limit)."
        }
        let room = "see what would make room with 'holdfast pool status'"
        if promise.isOvercommitted {
            add("the pool cannot tolerate the configured host failures", room)
        } else if most == 0, answer.breach != nil, report.hosts.count > 1 {
            add("the pool has no room to lose another host", room)
        }
        if list.outside?.isEmpty == false {
            advise("protect VMs with 'holdfast vm protect NAME', or all with 'holdfast vm protect --all'")
        } else if list.vms.isEmpty {
            advise("make a VM with libvirt, then run 'holdfast vm protect NAME'")
        } else if let vm = list.vms.first(where: \.haRestartPriority.isEmpty) {
            advise("to protect \(vm.name), run 'holdfast vm set \(vm.name) ha-restart-priority=restart'")
        }
    }

    private static func words(of list: VMListReport?, _ report: StatusReport) -> String {
        guard report.isUnderXAPI != true else { return "XAPI manages the VMs; 'xe vm-list' shows them." }
        guard let list, report.isHAOff || report.phase == .member && report.statefile.isLive else {
            return "This host cannot say which VMs run."
        }
        // Several hosts may have the definition of a VM outside the pool.
        let outside = Dictionary(grouping: list.outside ?? [], by: \.uuid).values.compactMap { copies in
            copies.first(where: \.runs) ?? copies.first
        }
        let silent = Set(report.hosts.filter { !report.isHAOff && !report.sees($0) }.map(\.name))
        let all = list.vms + outside
        let running = all.count { $0.runs && !silent.contains($0.host ?? "") }
        let names = all.filter(\.haRestartPriority.isEmpty).map(\.name).sorted()
        var text =
            "\(running) of \(PlainWords.count(all.count, "VM")) \(running == 1 || all.count == 1 ? "runs" : "run")."
        if all.isEmpty {
            text = "The pool has no VM."
        } else if report.isHAOff || report.isRehearsing {
            text += " None would be restarted."
        } else if !names.isEmpty {
            text += " Not protected: \(PlainWords.list(names))."
        } else if list.unlistedHosts == nil {
            text += " No VM is left unprotected."
        }
        return text + (list.unlistedHosts.map { " Other VMs on \(PlainWords.list($0)) are not known." } ?? "")
    }
}

extension Overview.Row {
    fileprivate static let inMaintenance = "in maintenance"
    fileprivate static let enteringMaintenance = "entering maintenance"

    fileprivate init(_ host: HostReport, _ report: StatusReport, _ summary: HostSummary?) {
        let (state, tone) = Self.judge(host, report, summary)
        let isKnown = report.isHAOff || report.statefile.isLive && !report.hasLeft
        self.init(name: host.name, state: state, tone: tone, vmCount: isKnown ? summary?.vmCount : nil)
    }

    private static func judge(_ host: HostReport, _ report: StatusReport, _ summary: HostSummary?)
        -> (String, Overview.Tone)
    {
        if report.hasLeft, !host.isOwn { return ("not known here", .info) }
        if summary?.isInMaintenance == true, host.phase == .left || !host.isInLiveset {
            return (inMaintenance, .info)
        }
        if host.phase == .unguarded { return ("unguarded", .bad) }
        if report.isHAOff || report.isRehearsing {
            guard report.sees(host) || summary?.facts != nil else { return ("not answering", .bad) }
            let isArmed = host.isOwn && report.fencing.isArmed && report.fencing.isUnstoppable != true
            if !report.isRehearsing, isArmed || host.phase == .member { return ("disarming", .warning) }
            return report.isRehearsing ? ("rehearsing", .info) : ("not armed", .warning)
        }
        if host.phase == .left { return ("out of the pool", .warning) }
        guard report.sees(host) else {
            let isOff = report.phase == .member && !host.isInLiveset && host.removedFor != nil
            return (isOff ? "off" : "not answering", .bad)
        }
        switch host.phase {
        case .empty, .joining, .disabled: return ("joining", .warning)
        case .heldOut: return ("staying out", .bad)
        case .fenced: return ("resetting", .bad)
        case .leaving: return ("leaving", .info)
        case .member, .left, .unguarded: break
        }
        if host.standing == .removed { return (host.isInLiveset ? "being stopped" : "off", .bad) }
        if !host.isHeard || report.isLate(host) { return ("not heard", .bad) }
        if !host.isOwn, !report.statefile.isLive { return ("answering", .info) }
        if !host.isStorageLive { return ("without storage", .warning) }
        if LinkVerdict(of: host, in: report) == .down { return ("link down", .warning) }
        if summary?.isInMaintenance == true { return (enteringMaintenance, .info) }
        return summary?.state == "silent" ? ("manager silent", .warning) : ("ok", .good)
    }
}

extension VMReport {
    fileprivate var runs: Bool { state == "running" || state == "leaving" }
    fileprivate var isDown: Bool { !haRestartPriority.isEmpty && isWantedOn && !runs }
}
