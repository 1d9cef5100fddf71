package import DaemonAPI
import FailoverPlanner
package import ManagerAPI
import PoolModel

/// One thing that a host's manager has to do with its own guests.
package enum GuestAction: Hashable, Sendable {
    /// Start a VM by this order, if the daemon permits it at that moment.
    case start(GuestSpec, StartOrder)
    /// Give up a start that may not go on, for example because high availability was switched off.
    case withdrawStart(vm: String)
    /// Adopt an unmanaged guest under this order.
    case adopt(GuestSpec, StartOrder)
    /// Ask the guest to shut down, and kill it after the grace period.
    case stop(vm: String, graceSeconds: Int, why: String)
    /// Stop the guest at once.
    case kill(vm: String, why: String)
    /// Prepare for a VM that comes from another host.
    case prepareIncoming(GuestSpec, StartOrder)
    /// Resume an incoming VM, if the daemon permits it at that moment.
    case resume(GuestSpec, StartOrder)
    /// Migrate a running VM to the host that has prepared for it.
    case migrateOut(vm: String, address: String, to: Int)
    /// This host is in maintenance and empty: leave the liveset.
    case leave(by: String)
    /// The pool shuts down, and its VMs have stopped.
    case powerOff(by: String)
    /// The host has left the liveset for `pool reboot`.
    case reboot(by: String)
    /// The host's maintenance is over: join again.
    case rejoin
}

/// A guest as the driver lists it.
package struct ListedGuest: Hashable, Sendable {
    package var guest: RunningGuest
    /// The host's incarnation under which the guest was started; nil when the driver does not know.
    package var number: UInt32?

    package init(guest: RunningGuest, number: UInt32?) {
        self.guest = guest
        self.number = number
    }
}

/// The part of the manager that runs on every host: carries out the orders that name this host, and reports.
///
/// This is a decider. The thread that owns it also calls the driver, so starts and reports never overlap
/// ([ACT-1]: "under one lock"). Its reports stay binding after a manager restart, because it continues from
/// the host's newest report.
package struct OrderFollower: Sendable {
    /// The host's row.
    package let host: Int
    package let boot: String
    /// The admitted number of this incarnation; 0 before it is admitted.
    package private(set) var number: UInt32 = 0
    /// The newest epoch shown: nothing is started for an earlier one.
    package private(set) var epoch: UInt64 = 0
    /// The newest record adopted, nil when none is known to this run.
    @Boxed package private(set) var record: PoolRecord?
    /// The record's VMs that have an order for this host.
    private(set) var ordered: [VMEntry] = []
    /// The newest record that this host ever said it acts on.
    package private(set) var seen = RecordVersion.zero
    /// The outcome of orders that the record still holds.
    package private(set) var results: [StartOrderResult] = []
    /// Why orders wait here.
    package private(set) var waiting: [String: StartDelay] = [:]
    /// The newest report of each host, which carries the confirmations of migrations.
    var reports: [Int: ManagerReport] = [:]
    @Boxed private var liveset: LivesetSnapshot?
    private var hasForgotten: Bool
    /// As in `ManagerReport`.
    private var interruptedSequence: String?
    /// This run asked the daemon to leave for maintenance.
    var hasAskedToLeave = false
    var mutation = Mutation()

    /// Creates the follower of `host`, continuing from the newest report in its area.
    ///
    /// `hasForgotten` means that this report is lost. Earlier orders may already have run and ended, and the
    /// master may know that. The follower therefore reports each of its orders in the first record as failed,
    /// and carries out none of them.
    package init(host: Int, boot: String, previous: ManagerReport?, hasForgotten: Bool = false) {
        self.host = host
        self.boot = boot
        self.hasForgotten = hasForgotten
        guard let previous, previous.host == host else { return }
        seen = previous.seen
        interruptedSequence = previous.interruptedSequence
        // Keep the confirmations of migrations, even after a boot: a destination may still wait for them.
        results = previous.results.filter { $0.outcome == .migratedOut }
        // A new boot is a new incarnation, so the old orders and epoch do not apply.
        guard previous.boot == boot else { return }
        number = previous.number
        epoch = previous.epoch
        results = previous.results
    }

    /// Records the daemon's liveset.
    package mutating func learn(_ snapshot: LivesetSnapshot) {
        liveset = snapshot
        // Ignore a view that is older than the record, as a host that has just booted may show.
        if snapshot.poolState == .disabled, let record, snapshot.epoch >= record.version.epoch {
            interruptedSequence = record.sequence?.request.token
        }
        guard snapshot.isMember, let admitted = snapshot.members[host] else { return }
        if admitted > number {
            // Orders for an earlier incarnation name its number; a later incarnation never carries them out.
            number = admitted
        }
        // Never lower the epoch that was shown, even if an answer comes late.
        epoch = max(epoch, snapshot.epoch)
    }

    /// Adopts a record, unless it is older than one adopted before.
    package mutating func learn(_ part: PoolRecord) {
        guard part.version >= seen else { return }
        record = part
        ordered = mutation.orderOfAnotherHost ? part.vms : part.vms(on: host)
        seen = part.version
        if hasForgotten {
            hasForgotten = false
            for vm in part.vms {
                for startOrder in vm.startOrders where startOrder.host == host {
                    failed(vm.name, startOrder.orderID, .areaDamaged)
                }
            }
        }
        guard !results.isEmpty else { return }
        let named = Set(part.vms.flatMap(\.startOrders).map(\.orderID))
        // Drop the results of orders that the record no longer holds; nobody can give those again.
        results.removeAll { !named.contains($0.orderID) }
    }

    // MARK: What to do

    /// Records the other hosts' reports.
    package mutating func learn(_ reports: [Int: ManagerReport]) { self.reports = reports }

    /// What to do now, given what runs; stops before starts.
    package mutating func actions(_ running: [ListedGuest]) -> [GuestAction] {
        guard let liveset else { return [] }
        if liveset.isFencing {
            return running.map { .kill(vm: $0.guest.id, why: "this host fences itself") }
        }
        var actions = leftovers(running, liveset)
        waiting = [:]
        guard let record else { return actions + withdrawals(running, besides: []) }
        actions += stops(running, record)
        actions += running.compactMap { takeover($0.guest, record) }
        actions += running.compactMap { migration($0.guest, record, liveset) }
        reportMissingUnmanaged(running, record)
        // Leave out guests that are still starting: a slow start advances only when the call is repeated.
        let names = Set(
            running.filter { $0.guest.state != .starting }.compactMap { record.vm(of: $0.guest)?.name }
        )
        let due = ordered.filter {
            $0.desired.isOn && startOrder(on: $0) != nil && !names.contains($0.name)
        }
        let begun = Set(running.filter { $0.guest.state == .starting }.compactMap(\.guest.orderID))
        for vm in due.sorted(by: { $0.rank < $1.rank }) {
            if let action = start(vm, record, liveset, begun: begun) { actions.append(action) }
        }
        if let action = maintenance(running, record, liveset) { actions.append(action) }
        return actions + withdrawals(running, besides: actions)
    }

    /// The starts that have begun, and that none of `actions` continues.
    private func withdrawals(_ running: [ListedGuest], besides actions: [GuestAction]) -> [GuestAction] {
        let continued = actions.compactMap {
            if case .start(_, let order) = $0 { order.orderID } else { nil }
        }
        return running.filter {
            $0.guest.state == .starting && $0.guest.orderID.map(continued.contains) == false
        }
        .map { .withdrawStart(vm: $0.guest.id) }
    }

    /// Guests of an earlier incarnation of this host: that incarnation is certified dead, and somebody else
    /// may run them.
    private func leftovers(_ running: [ListedGuest], _ liveset: LivesetSnapshot) -> [GuestAction] {
        let incarnation = max(number, liveset.ownNumber)
        return running.compactMap { listed in
            guard let started = listed.number, started < incarnation else { return nil }
            return .kill(
                vm: listed.guest.id,
                why: "it was started before this host last dropped out of the pool"
            )
        }
    }

    private func stops(_ running: [ListedGuest], _ record: PoolRecord) -> [GuestAction] {
        running.compactMap { listed in
            // Leave a guest alone until the master knows of it; somebody may have started it manually.
            guard let vm = record.vm(of: listed.guest), let order = startOrder(on: vm),
                !vm.desired.isOn || order.mustStop == true, listed.guest.orderID != nil || !hasEnded(order)
            else { return nil }
            if vm.desired.isStopForced || order.restart == .forced {
                return .kill(vm: listed.guest.id, why: "the operator stops it by force")
            }
            guard listed.guest.state != .stopping else { return nil }
            let grace = order.graceSeconds ?? record.settings.stopGraceSeconds
            let why =
                vm.desired.isOn && order.restart == nil
                ? "this host is being emptied" : "the operator stops it"
            return .stop(vm: listed.guest.id, graceSeconds: grace, why: why)
        }
    }

    private mutating func start(
        _ vm: VMEntry,
        _ record: PoolRecord,
        _ liveset: LivesetSnapshot,
        begun: Set<StartOrderID>
    ) -> GuestAction? {
        guard let startOrder = startOrder(on: vm) else { return nil }
        guard !results.contains(where: { $0.orderID == startOrder.orderID }) || mutation.finishedOrderRepeated
        else { return nil }
        guard startOrder.arrival?.stage != .withdrawn else {
            failed(vm.name, startOrder.orderID, .arrivalCancelled)
            return nil
        }
        guard startOrder.mustStop == nil else {
            ended(vm.name, startOrder.orderID, .stopped, ranSeconds: 0, .hostShutsDown)
            return nil
        }
        // A start that has begun is in every report, so the masters of later views count it as running.
        let goesOn = begun.contains(startOrder.orderID) && liveset.poolState == .active
        guard goesOn || startOrder.orderID.epoch == epoch && record.version.epoch == epoch else { return nil }
        guard liveset.isMember else {
            waiting[vm.name] = .notMember(phase: liveset.phase.rawValue)
            return nil
        }
        guard let definition = record.definition(of: vm) else {
            failed(vm.name, startOrder.orderID, .definitionDamaged)
            return nil
        }
        var guest = GuestSpec(vm, startOrder, definition: definition)
        guest.firmware = record.firmwarePlan(of: vm)
        guest.deviceMap = record.settings.deviceMap(of: vm, on: liveset.name(host))
        return startOrder.arrival == nil ? .start(guest, startOrder) : .prepareIncoming(guest, startOrder)
    }

    // MARK: What came of it

    /// A start failed for good: this order is over.
    package mutating func failed(_ vm: String, _ orderID: StartOrderID, _ cause: OrderEnd) {
        conclude(StartOrderResult(orderID: orderID, vm: vm, outcome: .failed, ranSeconds: 0, cause: cause))
    }

    /// The daemon did not permit the start now; the order stays valid and is retried.
    package mutating func refused(_ vm: String, _ delay: StartDelay) { waiting[vm] = delay }

    /// A guest ended, was stopped, or has migrated.
    package mutating func ended(
        _ vm: String,
        _ orderID: StartOrderID?,
        _ outcome: StartOrderResult.Outcome,
        ranSeconds: Int64,
        _ cause: OrderEnd
    ) {
        guard let orderID else { return }
        conclude(
            StartOrderResult(
                orderID: orderID,
                vm: vm,
                outcome: outcome,
                ranSeconds: ranSeconds,
                cause: cause
            )
        )
    }

    /// A migration failed: the guest keeps running here, and the host that prepared for it need not wait.
    package mutating func notMigrated(_ vm: String, _ cause: OrderEnd) {
        let startOrders = record?.vm(uuid: vm)?.startOrders ?? []
        guard let successor = startOrders.first(where: { $0.arrival != nil && $0.host != host }) else {
            return
        }
        conclude(
            StartOrderResult(
                orderID: successor.orderID,
                vm: vm,
                outcome: .notMigrated,
                ranSeconds: 0,
                cause: cause
            )
        )
    }

    mutating func date(
        _ orderID: StartOrderID,
        at wallSeconds: Int64,
        lastSeenAt: Int64?,
        unwatchedSince since: Int64?
    ) {
        guard let index = results.firstIndex(where: { $0.orderID == orderID }) else { return }
        results[index].wallSeconds = wallSeconds
        results[index].unwatchedSince = since
        results[index].lastSeenAt = lastSeenAt
    }

    private mutating func conclude(_ result: StartOrderResult) {
        guard !results.contains(where: { $0.orderID == result.orderID }) else { return }
        results.append(result)
    }

    /// What this host reports about itself, with everything that runs at this moment.
    package func report(_ running: [ListedGuest], totalMiB: Int, requests: [HostRequest], beat: UInt64)
        -> ManagerReport
    {
        var report = ManagerReport(host: host, boot: boot)
        report.number = number
        report.epoch = epoch
        report.seen = seen
        report.running = running.map(\.guest)
        report.results = results
        report.waiting = waiting
        report.totalMiB = totalMiB
        report.requests = requests
        report.interruptedSequence = interruptedSequence
        report.beat = beat
        report.formerFailure = liveset?.failedNumber.map {
            .init(incarnation: $0, wasFenced: liveset?.wasFenced == true)
        }
        return report
    }
}
