import DaemonAPI
import ManagerAPI
import PoolModel

/// Decides when the manager may skip its work, so that its cost follows changes and not the pool's size.
struct IdleMonitor {
    /// Everything that a turn's result depends on, besides time.
    struct Inputs: Equatable {
        var liveset: LivesetSnapshot?
        var guests: [ListedGuest]
        var newsCount: Int?
        var silent: Set<Int>?
        var results: [StartOrderResult]?
        var facts: HostFacts?
        var answers: [HostAnswer]
        var hypervisor: HypervisorReport
        var errors: [ManagerPart: String]
    }

    /// What may wait for time to pass, and so can change although the inputs do not.
    struct Waits {
        /// Some work of this host is under way.
        var onHost: Bool
        /// Some VM is not where it should be.
        var forVMs: Bool
        /// This host has to decide as master, or has not opened the record areas.
        var forDecision: Bool
        var isMaster: Bool
    }

    private var last: Inputs?
    private var wasWaiting = true
    private var wasBusy = true
    /// The last turn found nothing new, and no work of this host.
    private(set) var isQuiet = false
    /// The turn that was judged last may have a different result from the turn before it.
    private(set) var hasWork = true
    /// Grows with each turn whose inputs are new.
    private(set) var changeCount = 0
    private var busyAt = MonotonicInstant.distantPast

    /// How long the manager stays busy after a change, because further changes usually follow.
    private static func alertness(isWoken: Bool) -> TimeSpan { isWoken ? .milliseconds(150) : .seconds(3) }

    /// `isWoken` says that hosts announce changes.
    ///
    /// While the pool has a fault, the manager polls often, but it has no work without news.
    mutating func isIdle(_ inputs: Inputs, _ waits: Waits, isWoken: Bool, now: MonotonicInstant) -> Bool {
        let isCalm = inputs.liveset.map {
            $0.poolState == .active && $0.isMember && $0.liveset.isSubset(of: $0.storageLive)
        }
        let isUnsettled = waits.forVMs || isCalm != true || !inputs.errors.isEmpty
        let isWaiting =
            waits.onHost || waits.forDecision || waits.isMaster && waits.forVMs
            || inputs.liveset?.isFencing == true
        let isNew = inputs != last
        if isNew { (last, changeCount) = (inputs, changeCount + 1) }
        hasWork = exchange(&wasWaiting, with: isWaiting) || isWaiting || isNew
        isQuiet = !isNew && !waits.onHost
        let isBusy = isWaiting || isUnsettled
        if exchange(&wasBusy, with: isBusy) || isBusy || isNew { busyAt = now }
        return now - busyAt > IdleMonitor.alertness(isWoken: isWoken)
    }
}

/// What the loop needs from the pool record in every turn, worked out once for each version.
struct RecordDigest {
    private(set) var version: RecordVersion?
    private(set) var needs = PoolNeeds()
    /// The VMs whose home is this host, and that have no order here.
    private(set) var resting: [VMEntry] = []
    /// The VMs with an order for this host.
    private(set) var own: [(vm: VMEntry, order: StartOrder)] = []
    /// The disks that those VMs write, as in `GuestNeeds.storages`.
    private(set) var ownDisks: Set<String> = []
    /// Where each order is in `own`, by the name that drivers know.
    private(set) var ownIndex: [String: Int] = [:]
    /// By index in `own`: the guests for which no timer runs, as they were last supervised.
    var healthy: [Int: Guest] = [:]
    /// The VMs that are held until this host has reported about their last run.
    private(set) var unreported: [(vm: VMEntry, order: StartOrder)] = []
    /// The UUIDs of the VMs whose disks a hook provides.
    private(set) var hooked: Set<String> = []
    /// The VMs with a move of disks that has not ended.
    private(set) var diskMoves: [VMEntry] = []
    /// Each mirror with the VM that has it.
    private(set) var mirrors: [(mirror: DiskMirror, vm: VMEntry?)] = []
    private(set) var checkedFrom = RecordVersion.zero
    /// The hosts that have an order.
    private(set) var busyHosts: Set<Int> = []
    /// Some host is starting or receiving a VM.
    private(set) var hasPendingStarts = false
    /// Every VM is where it should be.
    private(set) var isSettled = false

    init() {}

    init(_ record: PoolRecord, host: Int) {
        version = record.version
        needs = PoolNeeds(record)
        resting = record.vms.filter {
            $0.ownership.home?.host == host && !$0.startOrders.contains { $0.host == host }
        }
        own = record.vms(on: host).flatMap { vm in vm.startOrders.filter { $0.host == host }.map { (vm, $0) }
        }
        ownDisks = Set(own.flatMap { vm, _ in vm.disksInUse.filter { vm.needs?.disks?[$0] != .read } })
        ownIndex = Dictionary(own.indices.map { ("\(own[$0].order.orderID)", $0) }) { first, _ in first }
        unreported = record.vms.compactMap { vm in
            vm.preconditions.unreportedOrder.flatMap { $0.host == host ? (vm, $0) : nil }
        }
        diskMoves = record.vms.filter { $0.storage.move?.stage ?? .ended != .ended }
        mirrors = (record.mirrors ?? []).map { ($0, record.user(of: $0)) }
        hooked = Set(record.vms.filter(\.hookProvidesDisks).map(\.uuid))
        checkedFrom = record.vms.compactMap(\.preconditions.checkedFrom).max() ?? .zero
        busyHosts = Set(record.vms.compactMap(\.startOrders.first?.host))
        hasPendingStarts = record.vms.contains { !$0.startOrders.allSatisfy(\.isRunning) }
        isSettled =
            record.maintenance(of: host) == nil
            && record.vms.allSatisfy { vm in
                guard vm.desired.isOn else { return vm.startOrders.isEmpty }
                guard vm.startOrders.count == 1, let order = vm.startOrders.first else { return false }
                return order.isRunning && vm.migration.request == nil && !record.isInMaintenance(order.host)
            }
    }
}
