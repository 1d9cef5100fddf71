import DaemonAPI
import ManagerAPI
import ManagerCore
import PoolModel

/// What the operator of a world wants.
///
/// It outlives every manager.
struct OperatorIntents {
    /// Requests that are made once.
    var requests: [ManagerRequest.Kind] = []
    var maintenance = HostSet()
    /// VMs that the operator has ever stopped.
    ///
    /// The operator starts each one again, and no others.
    var stopped: Set<String> = []
    var requestCount = 0
    var isRegistered = false
}

/// The operator at the master, who registers the world's VMs and asks for what `OperatorIntents` holds.
final class SimulatedOperator: OperatorPort {
    static let memoryMiB = 1024

    private unowned let world: World
    private unowned let host: SimulatedHost
    private var unanswered = 0
    /// The operator waits for this before the first start, so that the VMs spread over all hosts.
    private var haveAllReported = false
    private var nextLook = MonotonicInstant.distantPast
    /// The record that this host's manager acts on.
    private var record: PoolRecord?
    let facts: HostFacts? = nil

    init(of host: SimulatedHost, in world: World) { (self.host, self.world) = (host, world) }

    func trial(now: MonotonicInstant) -> StatefileTrial? { nil }
    func settle(_ answer: ManagerAnswer) { unanswered -= 1 }
    func publish(_ view: ManagerView) {
        record = view.core?.agent.record
        guard !world.requests.isRegistered, let core = view.core, let liveset = view.liveset else { return }
        haveAllReported =
            liveset.poolState == .active
            && liveset.members.keys.allSatisfy { core.payloads[$0]?.report.epoch == liveset.epoch }
    }

    func takeInbox(most count: Int) -> [(request: ManagerRequest, at: MonotonicInstant)] {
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
            return (
                ManagerRequest(id: "\(world.requests.requestCount)", by: "operator", kind: kind), host.now
            )
        }
    }

    private func corrections(_ record: PoolRecord) -> [ManagerRequest.Kind] {
        var kinds: [ManagerRequest.Kind] = []
        // A record that loses VMs later is a bug, which a second registration would hide.
        if record.vms.count == world.vmNames.count { world.requests.isRegistered = true }
        for name in world.vmNames where !world.requests.isRegistered && record.vm(name) == nil {
            var vm = Registration(name: name, memoryMiB: SimulatedOperator.memoryMiB, definition: "")
            vm.spec.priority = .restart
            if world.startsEarly(name) {
                vm.spec.policy = VMPolicy()
                vm.spec.policy?.earlyStart = .linksDown
            }
            kinds.append(.register(vm))
        }
        for vm in record.vms where !vm.isWantedOn && world.requests.stopped.contains(vm.name) {
            kinds.append(.start(name: vm.name, host: nil))
        }
        for host in world.all {
            let isWanted = world.requests.maintenance.contains(host)
            guard isWanted != record.isInMaintenance(host.row) else { continue }
            kinds.append(.maintenance(MaintenanceRequest(host: host.row, isOn: isWanted)))
        }
        return kinds
    }
}
