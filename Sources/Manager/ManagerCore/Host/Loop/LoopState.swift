import DaemonAPI
import ManagerAPI
import PoolModel

/// What all parts of the manager's loop share: its ports, and what it knows of the pool.
///
/// `ManagerLoop` makes one for the life of the process, and only its thread uses it.
///
/// Any part may read all of it. Each field of `view`, `digest` and `hypervisor` is written by one part only,
/// which a test enforces; `ManagerLoop` fills in the rest, and clears them when the statefile was formatted
/// again. Parts tell `core` what has happened through its methods, and each has its own key in `errors`.
final class LoopState {
    let settings: ManagerLoop.Settings
    let daemon: any DaemonPort
    let driver: any HypervisorDriver
    let host: any HostPort
    let operators: any OperatorPort
    let log: LoopLog
    /// Nil until the record areas are open.
    var core: ManagerState?
    var view: ManagerView
    var digest = RecordDigest()
    /// For this host's next report.
    var hypervisor = HypervisorReport()
    /// The current problem of each component.
    var errors: [ManagerPart: String] = [:]
    /// As in `LivesetReport`.
    var isApart = false
    /// When `host evacuate` last said that this host shuts down.
    var shutdownAnnouncedAt = MonotonicInstant.distantPast
    private var converted: (from: [Guest], to: [RunningGuest]) = ([], [])

    init(
        settings: ManagerLoop.Settings,
        daemon: any DaemonPort,
        driver: any HypervisorDriver,
        host: any HostPort,
        operators: any OperatorPort,
        log: LoopLog
    ) {
        self.settings = settings
        self.daemon = daemon
        self.driver = driver
        self.host = host
        self.operators = operators
        self.log = log
        view = ManagerView(host: settings.host)
    }

    /// The driver's guests in the form of reports, which is made again only when they have changed.
    func runningGuests(_ guests: [Guest]) -> [RunningGuest] {
        if guests != converted.from { converted = (guests, guests.map { RunningGuest($0) }) }
        return converted.to
    }
}

/// One duty of the manager's loop, with the state that only it changes.
///
/// A part knows only the parts that its initialiser names, so the dependencies run one way.
protocol LoopPart: AnyObject {
    var shared: LoopState { get }
}

extension LoopPart {
    var settings: ManagerLoop.Settings { shared.settings }
    var daemon: any DaemonPort { shared.daemon }
    var driver: any HypervisorDriver { shared.driver }
    var host: any HostPort { shared.host }
    var operators: any OperatorPort { shared.operators }
    var log: LoopLog { shared.log }
    var errors: [ManagerPart: String] { shared.errors }

    // These values are large, so they are changed in place. Do not use `_read`: Swift 6.3 can read what it
    // yields after that is freed. An inlined getter copies only the field that its caller reads.
    var core: ManagerState? {
        @inline(__always) get { shared.core }
        _modify { yield &shared.core }
    }
    var view: ManagerView {
        @inline(__always) get { shared.view }
        _modify { yield &shared.view }
    }
    var digest: RecordDigest {
        @inline(__always) get { shared.digest }
        _modify { yield &shared.digest }
    }
    var hypervisor: HypervisorReport {
        @inline(__always) get { shared.hypervisor }
        _modify { yield &shared.hypervisor }
    }

    /// High availability is off, and no host is known to think otherwise.
    var isOff: Bool {
        view.liveset?.poolState == .disabled
            && !workingReports.values.contains { $0.facts?.phase == .member }
    }

    /// The reports of the pool's other hosts whose managers are not silent.
    ///
    /// The last report of a removed host stays on the statefile, and may still call that host a member.
    var workingReports: [Int: ManagerReport] {
        guard let core else { return [:] }
        let removed = view.hosts.indices.filter { view.hosts[$0].isEmpty }
        var reports = core.payloads.mapValues(\.report)
        for row in core.silentHosts.union(removed + [core.orders.host]) { reports[row] = nil }
        return reports
    }

    /// The adopted record, or this host's copy if that is newer, as it is on a restored statefile.
    var newestKnownRecord: PoolRecord? {
        let adopted = core?.orders.record
        guard let kept = view.copy?.record else { return adopted }
        return adopted.flatMap { $0.version >= kept.version ? $0 : nil } ?? kept
    }

    /// The version of `newestKnownRecord`, without a copy of the record.
    var newestKnownVersion: RecordVersion? {
        let adopted = shared.core?.orders.record?.version
        return shared.view.copy.map { max($0.record.version, adopted ?? .zero) } ?? adopted
    }

    /// Records and logs the beginning or end of a problem.
    func settle(_ part: ManagerPart, _ error: String?) {
        guard errors[part] != error else { return }
        if let error {
            log.warning("\(error)", metadata: ["reason": part.rawValue])
        } else {
            log.info("\(part.rawValue) works again", metadata: ["reason": part.rawValue])
        }
        shared.errors[part] = error
    }

    func name(_ row: Int) -> String { view.knownLiveset.name(row) }
}
