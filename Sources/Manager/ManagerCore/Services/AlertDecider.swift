import DaemonAPI
import ManagerAPI
import PoolModel

/// Turns what this host sees into alerts, the pool's problems and incidents.
struct AlertDecider {
    private var alerts = PoolAlerts()
    private var failover = FailoverWatch()
    private var departures = DepartureAlerts()
    private(set) var book: IncidentBook
    /// Nil while this host cannot judge the pool.
    private(set) var problems: [Problem]?
    /// Whether this host publishes alerts: it is the acting master, or the master without its storage.
    private(set) var speaks = false
    private var ledgerCount: UInt64?

    /// `inherited` is the mark that the previous manager of this host left.
    init(host: String, inherited: IncidentMark?) { book = IncidentBook(host: host, inherited: inherited) }

    /// Returns the alerts that are new.
    mutating func step(_ seen: ServiceSnapshot, agents: FenceListReport) -> [PoolAlert] {
        let news =
            alerts.look(seen.view, seen.outlook, seen.status, now: seen.now)
            + failover.look(seen.view, seen.status, now: seen.now)
            + departures.update(seen.view, now: seen.now)
        (speaks, problems) = (false, nil)
        if let liveset = seen.view.liveset, let status = seen.status {
            speaks = liveset.isActingMaster || liveset.master == liveset.own && !status.statefile.isLive
            problems = alerts.standing.map { $0.compactMap { Problem($0) } + Problem.liars(in: agents) }
        }
        let standsIn = departures.sender(seen.view).map { $0 == seen.view.liveset?.own } == true
        if standsIn { speaks = true }
        if standsIn || !departures.standing.isEmpty {
            problems = (problems ?? []) + departures.standing.compactMap { Problem($0) }
        }
        if let problem = failover.standing.flatMap({ Problem($0) }) {
            (speaks, problems) = (speaks || failover.speaks(seen.status), [problem] + (problems ?? []))
        }
        guard seen.hasReceivers || book.mark != nil else {
            ledgerCount = nil
            return news
        }
        let notes = news.filter { !$0.kind.isProblem }.map {
            IncidentNote(wallSeconds: seen.wallSeconds, text: $0.sentence)
        }
        book.look(
            role(seen.view),
            notes: notes + restarts(seen.view),
            resolveAfter: seen.resolveAfter,
            now: seen.now,
            wallSeconds: seen.wallSeconds
        )
        return news
    }

    private func role(_ view: ManagerView) -> IncidentBook.Role {
        if speaks, let problems { return .sender(problems) }
        guard let liveset = view.liveset,
            let master = liveset.isMember ? liveset.master : departures.sender(view),
            master != liveset.own, let facts = view.core?.payloads[master]?.report.facts
        else { return .undecided }
        return .follower(facts.incident)
    }

    /// The new lines of the ledger that say what became of the VMs of a lost host.
    private mutating func restarts(_ view: ManagerView) -> [IncidentNote] {
        guard let record = view.core?.newestRecord else { return [] }
        defer { ledgerCount = record.ledger.count }
        guard let known = ledgerCount, known < record.ledger.count else { return [] }
        return record.ledger.entries.compactMap { line in
            guard line.number > known, let vm = record.vm(line.vm) else { return nil }
            if line.kind == .running, vm.startOrders.first?.proofs.isEmpty == false {
                let times = line.recovery.map { ", \($0.sentence)" } ?? ""
                return IncidentNote(wallSeconds: line.wallSeconds, text: "\(line.vm) \(line.text)\(times)")
            }
            guard line.kind == .leftOff, vm.release?.cause == .hostLost else { return nil }
            return IncidentNote(wallSeconds: line.wallSeconds, text: "\(line.vm): \(line.text)")
        }
    }
}
