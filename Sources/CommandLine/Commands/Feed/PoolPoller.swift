import Control
import DaemonAPI
import Health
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
    /// As in `PoolPlanCommand`.
    var isFresh = false
}

/// What the manager and the event histories say about the pool.
///
/// A part is nil until it was first read.
struct PoolPicture {
    var managers: ConditionsCommand.Reply?
    /// False if the parts below are stale.
    var managerAnswers = true
    /// How many VMs are not protected, as a sentence.
    var unprotected: String? { managerAnswers ? vms?.unprotectedMessage : nil }
    var vms: VMListReport?
    var hosts: HostListReport?
    var promise: PromiseCommand.Reply?
    /// The history, reduced to its outages.
    var history: PoolHistoryReport?
    /// Oldest first.
    var events: [EventReport] = []
    /// The newest loss of each host that this run of the daemon saw.
    var losses: [LossReport] = []

    /// All conditions, with those of the daemon's `report`; a missing answer from the manager is a condition
    /// too.
    func conditions(with report: StatusReport) -> [Condition] {
        guard report.isUnderXAPI != true else { return report.conditions(with: []) }
        if managerAnswers, let managers { return report.conditions(with: managers.conditions) }
        let gap = managerAnswers ? Condition(.notChecked) : Condition(.managerDown, .host(report.host))
        return report.conditions(with: report.isHAOff ? [] : [gap])
    }

    func summary(of host: String) -> HostSummary? { hosts?.hosts.first { $0.name == host } }
}

/// Keeps a `PoolPicture` current, and asks for the long lists only when they may have changed.
struct PoolPoller {
    private static let eventLimit = 1000

    private(set) var picture = PoolPicture()
    private let daemon: AdminClient
    private let manager: AdminClient
    private let lists: AdminClient
    private var daemonEvents: EventStream
    private var managerEvents: EventStream
    private var lastStatus: ManagerStatusReport?
    private var changedAt = MonotonicInstant.distantPast
    private var listedAt = MonotonicInstant.distantPast

    /// `slow` has a longer timeout, for the lists of a large pool.
    init(_ connection: Connection, listsOver slow: Connection? = nil) {
        daemon = connection.client(of: .daemon)
        manager = connection.client(of: .manager)
        lists = slow?.client(of: .manager) ?? manager
        daemonEvents = EventStream(of: .daemon, connection)
        managerEvents = EventStream(of: .manager, connection)
    }

    mutating func refreshManager() {
        let status = try? manager.call(ManagerStatusCommand())
        picture.managerAnswers = status != nil

        if status?.record != lastStatus?.record || status?.epoch != lastStatus?.epoch {
            changedAt = BootClock().now()
        }
        lastStatus = status
    }

    /// Asks for the lists, if the manager has answered `refreshManager`.
    ///
    /// `changed` is called after each list, so that the first can be shown at once.
    mutating func refreshLists(changed: (PoolPicture) -> Void = { _ in }) {
        guard lastStatus != nil, isTimeForLists() else { return }
        // A refused question leaves its part nil, as happens for a moment after the manager's start.
        picture.managers = try? lists.call(ConditionsCommand())
        picture.vms = try? lists.call(VMListCommand())
        changed(picture)
        picture.promise = try? lists.call(PromiseCommand())
        picture.hosts = try? lists.call(HostListCommand())
        // Drop the ages, which change with each call and are not shown.
        for row in picture.hosts?.hosts.indices ?? 0..<0 {
            picture.hosts?.hosts[row].reportAgeMilliseconds = nil
        }
        changed(picture)
        var outages = HistoryCommand()
        outages.since = .max
        picture.history = try? lists.call(outages)
    }

    mutating func refreshEvents() {
        let news =
            daemonEvents.consumeIfThere() + (picture.managerAnswers ? managerEvents.consumeIfThere() : [])
        _ = (daemonEvents.consumeRemarks(), managerEvents.consumeRemarks())
        guard !news.isEmpty else { return }
        picture.losses = (try? daemon.call(LivesetCommand()))?.losses ?? []
        let all = (picture.events + news).sorted { $0.atNanoseconds < $1.atNanoseconds }
        picture.events = Array(all.suffix(Self.eventLimit))
    }

    /// Whether to fetch the lists: for 3 s after a change, and otherwise every 5 s.
    ///
    /// The plan and the hosts' reports follow a new record a little later, and some changes make no record.
    private mutating func isTimeForLists() -> Bool {
        let now = BootClock().now()
        guard now < changedAt + .seconds(3) || now >= listedAt + .seconds(5) else { return false }
        listedAt = now
        return true
    }
}
