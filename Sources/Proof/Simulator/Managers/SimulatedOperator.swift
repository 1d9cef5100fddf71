import DaemonAPI
import LivesetEngine
import ManagerAPI
import ManagerCore
import PoolChange
import PoolModel

/// What the operator of a world wants.
///
/// It outlives every manager.
struct OperatorIntents {
    /// Requests that are made once.
    var requests: [HostRequest.Kind] = []
    var maintenance = HostSet()
    /// VMs that the operator has ever stopped.
    ///
    /// The operator starts each one again, and no others.
    var stopped: Set<String> = []
    /// The hosts on which the operator starts every stored definition.
    var handStarts = HostSet()
    var editCount = 0
    var startsWhileDisabled = false
    var requestCount = 0
    var isRegistered = false
    /// Otherwise the operator removes every rule.
    var hasRules = false
    var promise: SeenPromise?
}

/// The operator at the master, who registers the world's VMs and asks for what `OperatorIntents` holds.
final class SimulatedOperator: OperatorPort {
    static let memoryMiB = 1024

    private unowned let world: World
    private unowned let host: SimulatedHost
    private var unanswered = 0
    /// The VMs that wait for the hook, by request.
    private var hooked: [String: String] = [:]
    /// The operator waits for this before the first start, so that the VMs spread over all hosts.
    private var haveAllReported = false
    private var isArmed = false
    private var checkedVersion = RecordVersion.zero
    private var nextLook = MonotonicInstant.distantPast
    /// The record that this host's manager acts on.
    private var record: PoolRecord?
    private let servicePorts: SimulatedServices?

    init(of host: SimulatedHost, in world: World, services: SimulatedServices?) {
        (self.host, self.world, servicePorts) = (host, world, services)
    }

    var services: ServiceView { servicePorts?.published ?? ServiceView() }

    func takeWakeUp() -> Set<Int>? { host.wakeUp.take() }

    func settle(_ answer: HostAnswer) {
        guard let name = hooked.removeValue(forKey: answer.id) else { return unanswered -= 1 }
        // Nothing fences a host that is not armed, so random faults would break the oracles for such a guest.
        if answer.isAccepted,
            isArmed || world.requests.startsWhileDisabled || host.settings.mutation.hookAdmitsAll
        {
            host.hypervisor?.boot(name)
        }
    }

    private func handStarts() -> [HostRequest] {
        guard world.requests.handStarts.contains(host.index) else { return [] }
        world.requests.handStarts = world.requests.handStarts.without(host.index)
        return (host.hypervisor?.domains ?? [:]).values.filter { !$0.isRunning }.map(\.uuid).sorted().map {
            name in
            world.requests.requestCount += 1
            let id = "\(world.requests.requestCount)"
            hooked[id] = name
            return HostRequest(id: id, by: "operator", kind: .task(.handStart(uuid: name)), askedAt: host.now)
        }
    }
    func publish(_ view: ManagerView) {
        record = view.core?.agent.record
        servicePorts?.managerView = view
        isArmed = view.liveset?.poolState == .active
        if host.isActing { world.checkRules(view, checked: &checkedVersion) }
        guard !world.requests.isRegistered, let core = view.core, let liveset = view.liveset else { return }
        haveAllReported =
            liveset.poolState == .active
            && liveset.members.keys.allSatisfy { core.payloads[$0]?.report.epoch == liveset.epoch }
    }

    func takeInbox(most count: Int) -> [HostRequest] { handStarts() + requests(most: count) }

    private func requests(most count: Int) -> [HostRequest] {
        guard host.isActing, unanswered == 0, let record else { return [] }
        var kinds = world.requests.requests
        world.requests.requests = []
        if host.now >= nextLook, haveAllReported || world.requests.isRegistered {
            nextLook = host.now + .seconds(5)
            kinds += corrections(record)
        }
        return kinds.prefix(count).map { kind in
            unanswered += 1
            world.requests.requestCount += 1
            return HostRequest(
                id: "\(world.requests.requestCount)",
                by: "operator",
                kind: kind,
                askedAt: host.now
            )
        }
    }

    private func corrections(_ record: PoolRecord) -> [HostRequest.Kind] {
        var kinds: [HostRequest.Kind] = []
        // A record that loses VMs later is a bug, which a second registration would hide.
        if record.vms.count == world.vmNames.count { world.requests.isRegistered = true }
        for name in world.vmNames where !world.requests.isRegistered && record.vm(name) == nil {
            var vm = Registration(name: name, memoryMiB: SimulatedOperator.memoryMiB, definition: "")
            vm.spec.priority = .restart
            kinds.append(.register(vm))
        }
        for vm in record.vms where !vm.isWantedOn && world.requests.stopped.contains(vm.name) {
            kinds.append(.start(name: vm.name, host: nil))
        }
        // A host that was removed never says with which disks its VMs ran last ([REC-3]).
        for vm in record.vms {
            guard let row = vm.unreportedOrder?.host, let pool = world.pool,
                pool.newest.host(inRow: row) == nil
            else { continue }
            kinds.append(.start(name: vm.name, host: nil, overrides: StartOverrides(trustsRecord: true)))
        }
        for vm in record.vms
        where vm.startOrders.isEmpty && vm.holds.contains(.definitionUnknown(cause: .stateLost)) {
            kinds.append(.start(name: vm.name, host: nil, overrides: StartOverrides(trustsRecord: true)))
        }
        if !world.requests.hasRules { kinds += world.removals(from: record) }
        for host in world.poolHosts {
            let isVerified = world.recovery.verifying.contains(host)
            let isWanted = world.requests.maintenance.contains(host) || isVerified
            guard isWanted != record.isInMaintenance(host.row) else { continue }
            var request = MaintenanceRequest(host: host.row, isOn: isWanted)
            if isVerified { request.staysMember = true }
            kinds.append(.maintenance(request))
        }
        return kinds
    }
}
