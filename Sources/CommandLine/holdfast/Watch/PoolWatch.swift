import Control
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `pool-plan` without the list of hosts and VMs, which is slow to decode in a large pool.
struct PromiseCommand: AdminQuestion {
    struct Reply: Codable, Equatable {
        var answer = PoolAnswer()
        var failuresToTolerate: Int?
        var failuresToTolerateNow: Int?
        var allowsOvercommit = false
        var isOvercommitted = false
    }
    static let name = PoolPlanCommand.name
}

/// What the manager and the event histories say about the pool.
///
/// A part is nil until it was first read.
struct PoolPicture {
    /// What keeps this host's manager, or another one, from restarting VMs.
    var managerFaults: [String] = []
    /// False if the parts below are stale.
    var managerAnswers = true
    var vms: VMListReport?
    var hosts: HostListReport?
    var promise: PromiseCommand.Reply?
    var ledger: LedgerReport?
    /// Oldest first.
    var events: [EventReport] = []

    var incident: WatchedIncident? { WatchedIncident(events: events, ledger: ledger) }
}

/// Keeps a `PoolPicture` current, and asks for the long lists only when they may have changed.
struct PoolWatch {
    static let managerIsSilent =
        "the manager of this host does not answer, so no VM is started here; see"
        + " 'systemctl status holdfast-manager'"
    private static let eventLimit = 1000

    private(set) var picture = PoolPicture()
    private let manager: AdminClient
    private var daemonEvents: EventStream
    private var managerEvents: EventStream
    private var lastStatus: ManagerStatusReport?
    private var changedAt = MonotonicInstant.distantPast
    private var listedAt = MonotonicInstant.distantPast

    init(_ connection: Connection) {
        manager = connection.client(of: .manager)
        daemonEvents = EventStream(of: .daemon, connection, from: 0)
        managerEvents = EventStream(of: .manager, connection, from: 0)
    }

    /// Asks the manager.
    ///
    /// `changed` is called after each list, so that the first can be shown at once.
    mutating func refreshLists(changed: (PoolPicture) -> Void = { _ in }) {
        do throws(CommandFailure) {
            let status = try manager.ask(.manager, ManagerStatusCommand())
            (picture.managerAnswers, picture.managerFaults) = (true, status.faults ?? [])
            guard isTimeForLists(status) else { return }
            picture.vms = try manager.ask(.manager, VMListCommand())
            changed(picture)
            // These two are refused for a moment after the manager's start.
            picture.promise = try? manager.call(PromiseCommand())
            picture.hosts = try? manager.call(HostListCommand())
            // The ages change with each call, and nobody here shows them.
            for row in picture.hosts?.hosts.indices ?? 0..<0 {
                picture.hosts?.hosts[row].reportAgeMilliseconds = nil
            }
            changed(picture)
            picture.ledger = try manager.ask(.manager, LedgerCommand())
        } catch {
            (picture.managerAnswers, picture.managerFaults) = (false, [Self.managerIsSilent])
            lastStatus = nil
        }
    }

    mutating func refreshEvents() {
        let news = daemonEvents.takeIfThere() + (picture.managerAnswers ? managerEvents.takeIfThere() : [])
        _ = (daemonEvents.takeRemarks(), managerEvents.takeRemarks())
        guard !news.isEmpty else { return }
        let all = (picture.events + news).sorted { $0.atNanoseconds < $1.atNanoseconds }
        picture.events = Array(all.suffix(Self.eventLimit))
    }

    /// The plan and the hosts' reports follow a new record a little later, and some changes make no record.
    private mutating func isTimeForLists(_ status: ManagerStatusReport) -> Bool {
        let now = BootClock().now()
        if status.record != lastStatus?.record || status.epoch != lastStatus?.epoch { changedAt = now }
        lastStatus = status
        guard now < changedAt + .seconds(3) || now >= listedAt + .seconds(5) else { return false }
        listedAt = now
        return true
    }
}
