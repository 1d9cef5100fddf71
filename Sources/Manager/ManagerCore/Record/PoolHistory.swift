import DaemonAPI
package import ManagerAPI

/// The restart history: the newest lines of what was decided and why, carried from master to master.
///
/// It keeps the newest lines overall, plus the newest line of each kind for each VM. Otherwise the loss of a
/// host with many VMs would push out the first explanations before anybody reads them. Outages have their
/// own limit, so that no routine work pushes one out.
package struct PoolHistory: Codable, Hashable, Sendable {
    /// The number of newest lines that are always kept.
    package static let newestCount = 64
    /// The maximum number of lines kept; the oldest go first.
    package static let limit = 512
    /// The lines, oldest first.
    package internal(set) var entries: [HistoryEntry] = []
    /// Oldest first; nil if there has been none.
    var keptOutages: [VMOutage]?
    package var outages: [VMOutage] { keptOutages ?? [] }
    /// Oldest first; nil if there has been none.
    var keptFailures: [HostFailure]?
    package var failures: [HostFailure] { keptFailures ?? [] }
    /// By row: the number of the newest `GuestStall` that a master has taken.
    var takenStalls: [Int: Int64]?
    /// Since when outages are recorded, in seconds since 1970; nil until a master has written.
    package var outagesSince: Int64?
    /// How many lines were ever written.
    package private(set) var count: UInt64 = 0
    /// Nil before the first start.
    package private(set) var totals: HistoryTotals?

    package init() {}

    mutating func add(
        _ kind: HistoryEntryKind,
        vm: String,
        host: Int?,
        orderID: StartOrderID? = nil,
        proofs: [CertificateReport] = [],
        text: String,
        event: EventKind? = nil,
        wallSeconds: Int64
    ) {
        count += 1
        outagesSince = outagesSince ?? wallSeconds
        entries.append(
            HistoryEntry(
                number: count,
                wallSeconds: wallSeconds,
                vm: vm,
                kind: kind,
                host: host,
                orderID: orderID,
                proofs: proofs,
                text: text
            )
        )
        entries[entries.count - 1].event = event?.rawValue
        dropSuperseded()
        shorten(to: PoolHistory.limit)
    }

    /// Counts the start that the newest line reports, and adds the times of its failover to that line.
    mutating func countStart(_ cause: StartCause, failover: FailoverTimes?) {
        guard let line = entries.last, line.kind == .running else { return }
        var totals = totals ?? HistoryTotals()
        totals.starts[cause.rawValue, default: 0] &+= 1
        if let failover { totals.add(failover, wallSeconds: line.wallSeconds) }
        (self.totals, entries[entries.count - 1].failover) = (totals, failover)
    }

    /// Adds or replaces an outage, and returns the outages that `limit` has pushed out before their year was
    /// over.
    ///
    /// The VM with the most outages loses its oldest, so that a VM in a crash loop erases no other VM's
    /// history.
    mutating func add(_ outage: VMOutage, limit: Int, wallSeconds: Int64) -> [VMOutage] {
        var all = outages.filter { wallSeconds - ($0.ended?.latest ?? wallSeconds) < VMOutage.keptSeconds }
        if let index = all.lastIndex(where: { $0.number == outage.number }) {
            all[index] = outage
        } else {
            all.append(outage)
        }
        var dropped: [VMOutage] = []
        while all.count > limit {
            let counts = Dictionary(all.map { ($0.vm, 1) }, uniquingKeysWith: +)
            let ended = all.indices.dropLast().filter { all[$0].ended != nil }
            guard let index = ended.min(by: { counts[all[$0].vm] ?? 0 > counts[all[$1].vm] ?? 0 }) else {
                break
            }
            dropped.append(all.remove(at: index))
        }
        keptOutages = all
        return dropped
    }

    /// Adds or replaces a failure.
    ///
    /// Beyond `limit`, the host with the most failures loses its oldest, if it has several.
    mutating func add(_ failure: HostFailure, limit: Int) {
        var all = (failures.filter { $0.number != failure.number } + [failure]).sorted {
            $0.number < $1.number
        }
        let counts = Dictionary(all.map { ($0.host, 1) }, uniquingKeysWith: +)
        if all.count > limit, let most = counts.values.max(), most > 1,
            let index = all.firstIndex(where: { counts[$0.host] == most })
        {
            all.remove(at: index)
        }
        keptFailures = all
    }

    /// Drops old lines for which a newer line has the same kind and VM.
    private mutating func dropSuperseded() {
        guard entries.count > PoolHistory.newestCount else { return }
        func isSame(_ one: Int, _ other: Int) -> Bool {
            entries[one].kind == entries[other].kind && entries[one].vm == entries[other].vm
                && (entries[one].kind != .request || entries[one].text == entries[other].text)
        }
        // Only two lines need a check: the line that has just become old, and the newest line.
        let (aged, newest) = (entries.count - PoolHistory.newestCount - 1, entries.count - 1)
        let superseded = (0..<aged).first { isSame($0, newest) }
        if (aged + 1...newest).contains(where: { isSame($0, aged) }) { entries.remove(at: aged) }
        if let superseded { entries.remove(at: superseded) }
    }

    mutating func rename(_ vm: String, to newName: String) {
        for index in entries.indices where entries[index].vm == vm { entries[index].vm = newName }
        for index in outages.indices where outages[index].vm == vm { keptOutages?[index].vm = newName }
    }

    /// Drops the oldest lines until at most `limit` are left.
    package mutating func shorten(to limit: Int) {
        if entries.count > limit { entries.removeFirst(entries.count - limit) }
    }
}
