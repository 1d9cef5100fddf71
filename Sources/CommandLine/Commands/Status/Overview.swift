import DaemonAPI
import Health
import ManagerAPI

/// The answer to "am I safe?" in the operator's words, as a view of the conditions.
///
/// `status` and the Cockpit page show these sentences, and make none of their own.
struct Overview: Codable, Equatable {
    struct Row: Codable, Equatable {
        var name: String
        var state: String
        var tone: Headline.Tone
        /// The number of VMs; nil if unknown.
        var vmCount: Int?
    }

    struct Remedy: Codable, Hashable {
        var message: String
        /// The command that the message recommends; nil unless it can be run on this host as it stands.
        var command: String?
    }

    var tone: Headline.Tone
    var headline: String
    /// How many VMs run, and which are not protected.
    var vms: String
    /// How many hosts may fail; nil if this host cannot say.
    var tolerance: String?
    var problems: [String] = []
    /// What to do now; empty if there is nothing.
    var advice: [Remedy] = []
    /// The weak spots of this host's set-up that nobody has acknowledged.
    var warnings: [String]
    var hosts: [Row]
    /// Which hosts outlast the loss of all their networks; nil if this host cannot say.
    var gate: String?
    var incident: String?

    /// How many conditions with one code are spelt out.
    private static let shownCount = 3

    init(_ report: StatusReport, _ picture: PoolPicture) {
        var pool = picture
        if !pool.managerAnswers {
            pool = PoolPicture(
                managerAnswers: false,
                history: pool.history,
                events: pool.events,
                losses: pool.losses
            )
        }
        let conditions = pool.conditions(with: report)
        tone = conditions.headline.tone
        headline = conditions.headline.text
        let managers = pool.managers?.conditions ?? []
        hosts = report.hosts.map { Row($0, report, managers, pool.summary(of: $0.name)) }
        vms = Self.words(of: pool.vms, report)
        incident = IncidentStory(report, pool).text
        warnings = conditions.filter {
            $0.severity == .warning && pool.managers?.acknowledged.contains($0.code) != true
        }
        .map { PlainWords.sentenceCase($0.message(for: report.host)) }
        add(conditions.filter(\.severity.reducesProtection), viewer: report.host)
        guard report.phase == .member, !report.isHAOff, let list = pool.vms else { return }
        gate = Self.gate(report)
        if !conditions.contains(where: { $0.severity == .critical }), let promise = pool.promise {
            tolerance = Self.tolerance(promise.answer, list, report)
        }
        advice += [Self.hint(list)].compactMap(\.self)
    }

    private mutating func add(_ conditions: [Condition], viewer: String) {
        for code in conditions.map(\.code).uniqued {
            let same = conditions.filter { $0.code == code }
            let shown = same.prefix(Self.shownCount)
            // Leave maintenance out; the headline and the table of hosts show it.
            if code != .ownMaintenance && code != .hostInMaintenance {
                problems += shown.map { PlainWords.sentenceCase($0.message(for: viewer)) }
            }
            let rest = same.dropFirst(Self.shownCount).map(\.subject.name)
            if !rest.isEmpty { problems.append("The same goes for \(PlainWords.list(rest)).") }
            advice += shown.filter { !$0.remedy.isEmpty }.map {
                Remedy(message: $0.remedy, command: $0.command)
            }
        }
        advice = advice.uniqued
    }

    private static func tolerance(_ answer: PoolAnswer, _ list: VMListReport, _ report: StatusReport)
        -> String?
    {
        // Trust the plan only if all members are well: it counts hosts in trouble until they are removed.
        let isSure = report.hosts.allSatisfy {
            $0.standing != .member || report.readsSlot(of: $0) && !report.isLate($0)
        }
        guard isSure, report.poolState == .active,
            list.vms.contains(where: { $0.haRestartPriority == .restart })
        else { return nil }
        let most = min(answer.maxFailures, max(0, report.members.count - 1))
        // Add a caveat for Ceph: it may run on these very hosts, and the plan knows only their room for VMs.
        let limit = report.statefile.path.hasPrefix("rados:") ? ", as long as Ceph survives that" : ""
        let noun = report.members.count < report.hosts.count ? "more host" : "host"
        return most == 0 ? "No host may fail." : "\(PlainWords.count(most, noun)) may fail\(limit)."
    }

    private static func gate(_ report: StatusReport) -> String? {
        guard let own = report.gate, own.isolatedMilliseconds == nil, own.obstacle?.kind != .switchedOff
        else { return nil }
        let without = report.hosts.filter { $0.standing == .member && $0.isGated != true }.map(\.name)
        guard !without.isEmpty else { return "Every host uses the gate, and outlasts a switch's reboot." }
        return "Without the gate, and reset when cut off: \(PlainWords.list(without))."
            + (own.obstacle.map { " Here, \($0)." } ?? "")
    }

    /// How to protect more VMs; nil if all are protected.
    private static func hint(_ list: VMListReport) -> Remedy? {
        if list.outside?.isEmpty == false {
            return Remedy(
                message:
                    "Protect VMs with 'holdfast vm protect NAME', or all with 'holdfast vm protect --all'."
            )
        }
        if list.vms.isEmpty {
            return Remedy(message: "Make a VM with libvirt, then run 'holdfast vm protect NAME'.")
        }
        return list.vms.first { $0.haRestartPriority == .unprotected }.map {
            let command = "holdfast vm set \($0.name) ha-restart-priority=restart"
            return Remedy(message: "To protect \($0.name), run '\(command)'.", command: command)
        }
    }

    private static func words(of list: VMListReport?, _ report: StatusReport) -> String {
        guard report.isUnderXAPI != true else { return "XAPI manages the VMs; 'xe vm-list' shows them." }
        guard let list, report.isHAOff || report.phase == .member && report.statefile.isLive else {
            return "This host cannot say which VMs run."
        }
        // Count each VM outside the pool once, although several hosts may have its definition.
        let outside = Dictionary(grouping: list.outside ?? [], by: \.uuid).values.compactMap { copies in
            copies.first(where: \.runs) ?? copies.first
        }
        let silent = Set(report.hosts.filter { !report.isHAOff && !report.sees($0) }.map(\.name))
        let all = list.vms + outside
        let running = all.count { $0.runs && !silent.contains($0.host ?? "") }
        let names = list.unprotectedNames
        var text =
            "\(running) of \(PlainWords.count(all.count, "VM")) \(running == 1 || all.count == 1 ? "runs" : "run")."
        if all.isEmpty {
            text = "The pool has no VM."
        } else if report.isHAOff {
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
    fileprivate init(
        _ host: HostReport,
        _ report: StatusReport,
        _ managers: [Condition],
        _ summary: HostSummary?
    ) {
        let state = HostState(of: host, in: report, managers, hasReported: summary?.facts != nil)
        let isKnown = report.isHAOff || report.statefile.isLive && !report.hasLeft
        self.init(
            name: host.name,
            state: state.rawValue,
            tone: state.tone,
            vmCount: isKnown ? summary?.vmCount : nil
        )
    }
}

extension VMReport {
    fileprivate var runs: Bool { state.runs }
}
