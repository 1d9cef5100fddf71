import DaemonAPI
import Health
import ManagerAPI
import PoolModel

/// Turns what this host sees into alerts, the pool's problems and log.
struct AlertDecider {
    private var events = PoolEvents()
    private var failover = FailoverMonitor()
    private var timer = AlertTimer()
    /// `ReportBuilder.vmConditions`, and what it was made from.
    private var vms: (changeCount: Int, liveset: LivesetSnapshot?, conditions: [Condition])?
    /// An alert has stood since high availability went off, so somebody must send its end too.
    private var hasAlertedWhileOff = false
    /// The conditions that only the service loop can find.
    private(set) var ownConditions: [Condition] = []
    /// All conditions at the last step; nil while the daemon does not answer.
    private(set) var conditions: [Condition]?
    private(set) var log: IncidentLog
    /// Nil while this host cannot judge the pool.
    private(set) var problems: [Problem]?
    /// Whether this host publishes alerts: it is the acting master, or the master without its storage.
    private(set) var speaks = false
    private var historyCount: UInt64?

    /// `inherited` is the mark that the previous manager of this host left.
    init(host: String, inherited: IncidentMark?) { log = IncidentLog(host: host, inherited: inherited) }

    /// Returns the alerts that are new; `surveyed` are the conditions that this host has found on itself.
    ///
    /// `liars` are the hosts whose fence agents have lied.
    mutating func step(_ seen: ServiceSnapshot, liars: [String], surveyed: [Condition]) -> [PoolAlert] {
        failover.update(seen.view, seen.status, now: seen.now)
        ownConditions =
            surveyed + liars.map { Condition(.fenceAgentLied, .host($0)) }
            + [failover.standing].compactMap(\.self)
        conditions = seen.status.map { $0.conditions(with: managersConditions(seen)) }
        // What happens while the daemon is slow to answer is reported once it does.
        let happened = seen.status.map { events.update(seen.view, seen.outlook, $0, now: seen.now) } ?? []
        let news = happened + changes(seen)
        findProblems(seen)
        guard seen.hasReceivers || log.mark != nil else {
            historyCount = nil
            return news
        }
        let notes = news.filter { !$0.kind.isProblem }.map {
            IncidentNote(wallSeconds: seen.wallSeconds, text: $0.message)
        }
        log.look(
            role(seen.view),
            notes: notes + restarts(seen.view),
            resolveAfter: seen.resolveAfter,
            now: seen.now,
            wallSeconds: seen.wallSeconds
        )
        return news
    }

    private mutating func managersConditions(_ seen: ServiceSnapshot) -> [Condition] {
        let (view, builder) = (seen.view, ReportBuilder(seen.view))
        if vms?.changeCount != view.changeCount || vms?.liveset != view.liveset {
            vms = (view.changeCount, view.liveset, builder.vmConditions)
        }
        return ownConditions + (vms?.conditions ?? []) + builder.poolConditions(seen.outlook, now: seen.now)
    }

    /// The alerts for the conditions that have now lasted, or have ended.
    private mutating func changes(_ seen: ServiceSnapshot) -> [PoolAlert] {
        let judged =
            conditions?.filter { canJudge($0, seen) } ?? timer.standing.filter { $0.code != .cannotFailOver }
        // The failover condition needs neither the daemon nor a place in the pool.
        let present = [failover.standing].compactMap(\.self) + judged
        let (begun, ended) = timer.update(present, now: seen.now)
        // Leave out a lying agent; `FenceAgentDecider` announces that itself, with its evidence.
        return begun.filter { $0.code != .fenceAgentLied }.compactMap { PoolAlert($0) }
            + ended.filter { isRepaired($0, seen) }.compactMap { PoolAlert(endOf: $0) }
    }

    /// Only a member judges the pool, but a missing VM matters also while high availability is off.
    private func canJudge(_ condition: Condition, _ seen: ServiceSnapshot) -> Bool {
        if condition.code == .cannotFailOver || events.standing != nil { return true }
        return seen.view.liveset?.poolState == .disabled
            && [.vmMissing, .vmMayRunTwice].contains(condition.code)
    }

    /// Whether a vanished condition is repaired, and not just out of sight or replaced by a worse condition.
    private func isRepaired(_ condition: Condition, _ seen: ServiceSnapshot) -> Bool {
        guard let status = seen.status, canJudge(condition, seen) else { return false }
        switch condition.code {
        case .cannotFailOver: return status.phase == .member && status.poolState == .active
        case .storageLost, .statefileUnusable:
            let host = status.hosts.first { $0.name == condition.subject.name }
            return status.statefile.isLive && (host?.isOwn == true || host?.isStorageLive == true)
        case .managerSilent:
            let row = seen.view.hosts.firstIndex(of: condition.subject.name)
            return row.map { seen.view.core?.silentHosts.contains($0) == false } ?? false
        default: return true
        }
    }

    /// Sets `problems` and `speaks`.
    private mutating func findProblems(_ seen: ServiceSnapshot) {
        let lasting = timer.standing.compactMap { PoolAlert($0) }
        let isOff = seen.view.liveset?.poolState == .disabled
        hasAlertedWhileOff = isOff && (hasAlertedWhileOff || lasting.contains { $0.kind != .cannotFailOver })
        let standsIn = deputy(seen.view).map { $0 == seen.view.liveset?.own } == true
        speaks = standsIn || failover.speaks(seen.status)
        if let liveset = seen.view.liveset, let status = seen.status {
            speaks =
                speaks || liveset.isActingMaster || liveset.master == liveset.own && !status.statefile.isLive
        }
        let losses = seen.status == nil ? nil : events.standing
        let isKnown = losses != nil || standsIn || failover.standing != nil || isOff && !lasting.isEmpty
        problems = isKnown ? ((losses ?? []) + lasting).compactMap { Problem($0) } : nil
    }

    /// The host that sends in place of a master: the first host whose manager works; nil if none is needed.
    private func deputy(_ view: ManagerView) -> Int? {
        guard hasAlertedWhileOff, let core = view.core, let liveset = view.liveset else { return nil }
        let working = Set(core.payloads.keys).subtracting(core.silentHosts)
        return liveset.rows.first { $0 == liveset.own || working.contains($0) }
    }

    private func role(_ view: ManagerView) -> IncidentLog.Role {
        if speaks, let problems { return .sender(problems) }
        guard let liveset = view.liveset,
            let master = liveset.isMember ? liveset.master : deputy(view),
            master != liveset.own, let facts = view.core?.payloads[master]?.report.facts
        else { return .undecided }
        return .follower(facts.incident)
    }

    /// The new lines of the history that say what became of the VMs of a lost host.
    private mutating func restarts(_ view: ManagerView) -> [IncidentNote] {
        guard let record = view.core?.newestRecord else { return [] }
        defer { historyCount = record.history.count }
        guard let known = historyCount, known < record.history.count else { return [] }
        return record.history.entries.compactMap { line in
            guard line.number > known, let vm = record.vm(line.vm) else { return nil }
            if line.kind == .running, vm.startOrders.first?.proofs.isEmpty == false {
                let down = record.history.outages.last { $0.vm == line.vm }?.seconds(now: line.wallSeconds)
                let time = down.map { ", after about \(($0.lowerBound + $0.upperBound) / 2) s" } ?? ""
                let host = line.host.map(view.knownLiveset.name) ?? "another host"
                return IncidentNote(
                    wallSeconds: line.wallSeconds,
                    text: "\(line.vm) runs on \(host) now\(time)"
                )
            }
            guard line.kind == .leftOff, vm.release?.cause == .hostLost else { return nil }
            return IncidentNote(wallSeconds: line.wallSeconds, text: "\(line.vm): \(line.text)")
        }
    }
}
