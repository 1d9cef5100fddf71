import DaemonAPI
import LivesetEngine
import ManagerAPI
import ManagerCore
import PoolChange
import PoolModel

/// What the operator of a world wants.
///
/// These intents outlive every manager.
struct OperatorIntents {
    /// Requests that are made once.
    var requests: [any Request] = []
    var maintenance = HostSet()
    /// VMs that the operator has ever stopped.
    ///
    /// The operator starts each one again, and no others.
    var stopped: Set<String> = []
    /// The hosts on which the operator starts every stored definition.
    var handStarts = HostSet()
    /// The operator has worked by hand since the last repair.
    var isAtWork = false
    /// A forced start that its host has not reported yet.
    var override: (host: SimulatedHost, name: String)?
    var requestCount = 0
    var isRegistered = false
    /// Whether the operator wants placement rules; if not, it removes every rule.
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
    private var hooked:
        [String: (call: HookCall, definition: SimulatedDefinition, askedAt: MonotonicInstant)] = [:]
    /// The requests to protect or release.
    private var protections: Set<String> = []
    private var nextProtection = MonotonicInstant.distantPast
    /// The operator waits for this before the first start, so that the VMs spread over all hosts.
    private var haveAllReported = false

    private var checkedVersion = RecordVersion.zero
    private var nextLook = MonotonicInstant.distantPast
    /// The record that this host's manager acts on.
    private var record: PoolRecord?
    private let servicePorts: SimulatedServices?

    init(of host: SimulatedHost, in world: World, services: SimulatedServices?) {
        (self.host, self.world, servicePorts) = (host, world, services)
    }

    var services: ServiceView { servicePorts?.published ?? ServiceView() }

    func consumeWakeUp() -> Set<Int>? { host.wakeUp.take() }

    func settle(_ answer: HostAnswer) {
        if let (call, definition, askedAt) = hooked.removeValue(forKey: answer.id) {
            let isAwaited =
                call.kind == .clone
                ? host.hypervisor?.waitingClones.removeValue(forKey: call.name) != nil
                : host.now - askedAt
                    < (world.mirrors.isEmpty ? StartHook.limit : StartHook.mirrorDecisionLimit)
            if answer.isAccepted, isAwaited { host.hypervisor?.begin(call, definition) }
        } else if protections.remove(answer.id) == nil {
            unanswered -= 1
        }
    }

    private func request(_ kind: any Request) -> HostRequest {
        world.requests.requestCount += 1
        return HostRequest(
            id: "\(world.requests.requestCount)",
            by: "operator",
            kind: kind,
            askedAt: host.now
        )
    }

    private func handStarts() -> [HostRequest] {
        guard let hypervisor = host.hypervisor else { return [] }
        if world.requests.handStarts.contains(host.index) {
            world.requests.handStarts = world.requests.handStarts.without(host.index)
            hypervisor.hookCalls += host.libvirt.definitions.keys.sorted().map { HookCall(name: $0) }
        }
        return exchange(&hypervisor.hookCalls, with: []).compactMap { call in
            // libvirt runs one job at a time for a domain.
            guard let definition = hypervisor.definition(for: call),
                !hooked.values.contains(where: { $0.definition.name == definition.name })
            else { return nil }
            let isIncoming = call.kind != .start && call.kind != .clone
            let asked = request(
                StartAttempt(definition: definition.text, isIncoming: isIncoming, isAllowed: false)
            )
            host.hypervisor?.failedArrivals.remove(call.name)
            hooked[asked.id] = (call, definition, host.now)
            return asked
        }
    }

    /// Releases VMs, and after the repair protects each where it runs, or else defines it on the master.
    private func protection() -> [HostRequest] {
        guard let hypervisor = host.hypervisor, protections.isEmpty else { return [] }
        var change = ProtectionRequest(
            host: world.hostNames[host.index.row],
            uuids: exchange(&hypervisor.releases, with: []).sorted(),
            spec: nil
        )
        for name in change.uuids { world.truth[name].isReleased = true }
        if !world.requests.isAtWork, host.now >= nextProtection, let record, host.phase == .member {
            nextProtection = host.now + .seconds(5)
            (change.spec, change.isChosen) = (VMSpec(), true)
            change.spec?.priority = .restart
            change.uuids = world.vmNames.filter { name in
                guard world.truth[name].isReleased, record.vm(name) == nil,
                    world.newestRecord?.vm(name) == nil
                else { return false }
                world.truth[name].outside = nil
                var definition = SimulatedDefinition(name)
                (definition.version, definition.disk) = (
                    world.truth[name].newestVersion, world.truth[name].disk
                )
                return (hypervisor.index(of: name) != nil || host.isActing && world.runsNowhere(name))
                    && hypervisor.store(definition, as: name)
            }
        }
        guard !change.uuids.isEmpty else { return [] }
        let asked = request(change)
        protections.insert(asked.id)
        return [asked]
    }

    func publish(_ view: ManagerView) {
        record = view.core?.orders.record
        servicePorts?.managerView = view
        host.hypervisor?.ordered = Set(
            record?.vms.filter { $0.startOrders.contains { $0.host == host.index.row } }.map(\.name) ?? []
        )
        if host.isActing { world.checkRules(view, checked: &checkedVersion) }
        guard !world.requests.isRegistered, let core = view.core, let liveset = view.liveset else { return }
        haveAllReported =
            liveset.poolState == .active
            && liveset.members.keys.allSatisfy { core.payloads[$0]?.report.epoch == liveset.epoch }
    }

    func consumeInbox(most count: Int) -> [HostRequest] {
        handStarts() + protection() + requests(most: count)
    }

    private func requests(most count: Int) -> [HostRequest] {
        guard host.isActing, unanswered == 0, let record else { return [] }
        var kinds = world.requests.requests
        world.requests.requests = []
        if host.now >= nextLook, haveAllReported || world.requests.isRegistered {
            nextLook = host.now + .seconds(5)
            kinds += corrections(record)
        }
        unanswered += min(count, kinds.count)
        return kinds.prefix(count).map(request)
    }

    private func corrections(_ record: PoolRecord) -> [any Request] {
        var kinds: [any Request] = []
        // A record that loses VMs later is a bug, which a second registration would hide.
        if record.vms.count == world.vmNames.count { world.requests.isRegistered = true }
        for name in world.vmNames where !world.requests.isRegistered && record.vm(name) == nil {
            var vm = Registration(name: name, memoryMiB: SimulatedOperator.memoryMiB, definition: "")
            vm.spec.priority = .restart
            kinds.append(vm)
        }
        for vm in record.vms where !vm.desired.isOn && world.requests.stopped.contains(vm.name) {
            world.replaceDisk(of: vm, besides: host)
            kinds.append(StartRequest(name: vm.name))
        }
        // No simulated VM crashes its host, so the operator finds nothing in the logs.
        for vm in record.vms where vm.preconditions.holds.contains(where: { $0.ends(with: .started) }) {
            kinds.append(StartRequest(name: vm.name))
        }
        for vm in record.vms where world.attend(to: vm, in: record) {
            var overrides = StartOverrides(trustsRecord: true)
            if world.truth[vm.name].isTouched { overrides.oldDisks = vm.needs?.storages }
            kinds.append(StartRequest(name: vm.name, overrides: overrides))
        }
        if !world.requests.hasRules { kinds += world.removals(from: record) }
        // A sequence ends the maintenance that it has begun.
        for host in world.poolHosts where !world.fencing.verifying.contains(host) {
            let isWanted = world.requests.maintenance.contains(host)
            guard isWanted != record.isInMaintenance(host.row) else { continue }
            kinds.append(MaintenanceRequest(host: host.row, isOn: isWanted))
        }
        return kinds
    }
}
