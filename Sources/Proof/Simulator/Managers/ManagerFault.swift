import ManagerAPI
import ManagerCore
package import PoolModel

/// Faults and operators' requests that concern a host's manager or VMs, with their words in scenarios.
package enum ManagerFault: String, CaseIterable, Sendable {
    case crashManager = "crash manager of"
    case stopManager = "stop manager of"
    case continueManager = "continue manager of"
    case stopHypervisor = "stop hypervisor of"
    case startHypervisor = "start hypervisor of"
    case failStart = "fail next start on"
    case crashVM = "crash a vm on"
    /// The write stays in the host's kernel, also after the end of the VM.
    case hangWrite = "hang a write of a vm on"
    case crashInWrite = "crash a vm with a hanging write on"
    case completeWrites = "complete hanging writes on"
    /// The servers of all disks stop answering the host, for less than `on-guest-storage-loss`.
    case stallDisks = "stall disks of"
    case resumeDisks = "resume disks of"
    case cycleVMs = "stop and start vms of"
    /// `virsh destroy`, `virsh edit` and `virsh start` for the VMs that the host runs.
    case cycleByHand = "destroy, edit and start vms by hand on"
    /// `virsh start` for every definition that the host has, as soon as its manager can be asked.
    case startByHand = "start vms by hand on"
    case migrateVMs = "migrate vms of"
    /// `vm move-disk` for the VMs whose home is the host, whether they run or not.
    case moveDisks = "let the pool move disks of vms on"
    /// Like `moveDisks`, but to mirrors with the next host.
    case mirrorDisks = "mirror disks of vms on"
    case cutMirrors = "cut mirror links of"
    case failVolumes = "fail mirror volumes of"
    /// The disk completes no request, until it is repaired.
    case hangVolumes = "hang mirror volumes of"
    /// The link passes DRBD's handshake and pings, but no data.
    case dropLargeFrames = "drop large frames on mirror links of"
    case repairMirrors = "repair mirrors of"
    /// The host mounts an old copy of the VMs' share, unless it runs a VM.
    case copyShare = "mount an old copy on"
    case breakBridge = "break bridge of"
    case breakStarts = "break vm starts on"
    case hangChecks = "hang checks of"
    /// Undoes the four faults above.
    case repairStandby = "repair standby"
    case cancelDiskMoves = "cancel disk moves on"
    /// Racks, a promise, and random rules and sizes for the host's VMs and some others.
    case addRules = "add rules for vms of"
    /// Undoes `addRules`, for every host.
    case removeRules = "remove rules for vms of"
    case beginMaintenance = "begin maintenance of"
    case endMaintenance = "end maintenance of"
    /// All copies in the area become unreadable. The last record is spared (docs/reference/assumptions.md).
    case spoilRecord = "spoil record area of"
    case fillDisk = "fill root disk of"
    case freeDisk = "free root disk of"
    case hangAgent = "hang fence agent of"
    case slowAgent = "slow fence agent of"
    case breakAgent = "break fence agent of"
    /// The host's first level gets new options, with which it switches nothing and says *off*.
    case miswireAgent = "miswire fence agent of"
    case repairAgent = "repair fence agent of"

    package static let repairs: [ManagerFault] = [
        .continueManager, .startHypervisor, .endMaintenance, .repairAgent, .removeRules, .completeWrites,
        .freeDisk, .resumeDisks, .repairMirrors, .repairStandby,
    ]

    package static let ofStandbys: [ManagerFault] = [.copyShare, .breakBridge, .breakStarts, .hangChecks]
}

extension World {
    /// Applies the fault; does nothing in a world without VMs.
    package func strike(_ fault: ManagerFault, on row: Int) {
        guard hasManagers else { return }
        let host = hosts[row]
        let names = newestRecord?.vms.filter { $0.startOrders.first?.host == row }.map(\.name) ?? []
        switch fault {
        case .crashManager: restartManager(host)
        case .stopManager, .continueManager:
            host.manager?.isStopped = fault == .stopManager
            if fault == .stopManager { account.unwatched.insert(host.index) }
        case .stopHypervisor, .startHypervisor: host.hypervisor?.isDown = fault == .stopHypervisor
        case .failStart: host.hypervisor?.failsNextStart = true
        case .fillDisk, .freeDisk: host.localCopy.isFull = fault == .fillDisk
        case .crashVM: host.hypervisor?.crashOne()
        case .hangWrite: hangGuestWrite(on: host)
        case .crashInWrite: if let name = hangGuestWrite(on: host) { host.hypervisor?.crash(name) }
        case .completeWrites: completeGuestWrites(on: host)
        case .stallDisks, .resumeDisks:
            for vm in vmNames.indices { setDiskServer(of: vm, on: row, hangs: fault == .stallDisks) }
        case .cycleVMs:
            requests.stopped.formUnion(names)
            requests.requests += names.map { StopRequest(name: $0, isForced: managerRandom.oneIn(2)) }
        case .cycleByHand:
            requests.stopped.formUnion(names)
            for name in names where !truth[name].isReleased {
                host.hypervisor?.destroy(name)
                host.hypervisor?.edit(name)
            }
            requests.handStarts.insert(host.index)
        case .startByHand: requests.handStarts.insert(host.index)
        case .migrateVMs:
            let moves: [any Request] = names.map { MigrateRequest(name: $0, source: hostNames[row]) }
            // Like `pool rebalance`.
            let sequence = SequenceRequest(.rebalance, token: "\(time)", steps: Array(moves.prefix(2)))
            requests.requests += managerRandom.oneIn(3) ? [sequence] + moves.dropFirst(2) : moves
        case .moveDisks, .mirrorDisks: moveDisks(on: row, toMirror: fault == .mirrorDisks)
        case .cutMirrors: host.mirrorFaults.insert(.cutLink)
        case .failVolumes: host.mirrorFaults.insert(.badVolumes)
        case .hangVolumes: host.mirrorFaults.insert(.hungVolumes)
        case .dropLargeFrames: host.mirrorFaults.insert(.smallFrames)
        case .repairMirrors: host.mirrorFaults = []
        case .copyShare, .breakBridge, .breakStarts, .hangChecks, .repairStandby:
            breakStandby(fault, on: host)
        case .cancelDiskMoves: requests.requests += names.map(CancelDiskMoveRequest.init)
        case .addRules: addRules(for: names)
        case .removeRules: requests.hasRules = false
        case .beginMaintenance: requests.maintenance.insert(host.index)
        case .endMaintenance: requests.maintenance = requests.maintenance.without(host.index)
        case .hangAgent: setAgents(of: row, .hangs)
        case .slowAgent: setAgents(of: row, .slow)
        case .breakAgent: setAgents(of: row, .fails)
        case .miswireAgent: rewireAgent(of: row, .lies)
        case .repairAgent: setAgents(of: row, .honest)
        case .spoilRecord:
            if hosts.indices.contains(where: { $0 != row && record(in: $0)?.vms.count == vmNames.count }) {
                disk.areas[row] = .damaged("simulated damage")
                disk.pages.spoil(row)
                loseReports()
            }
        }
        wakeManagers()
    }

    private func moveDisks(on row: Int, toMirror: Bool) {
        let partner = poolHosts.map(\.row).first { $0 > row } ?? 0
        let layout = DiskMirror.Layout(partner: hostNames[partner], volumeGroup: "vg", network: nil)
        for vm in newestRecord?.vms ?? [] where vm.ownership.home?.host == row {
            requests.requestCount += 1
            requests.requests.append(
                MoveDisksRequest(
                    name: vm.name,
                    id: UInt32(requests.requestCount),
                    to: toMirror ? .mirror(layout) : .directory(path: "/srv")
                )
            )
        }
    }

    /// In a disabled pool, stops the guests of a host by hand and starts them again after `pause`.
    package func cycleWhileDisabled(on row: Int, pause: TimeSpan) {
        for name in vmNames { hosts[row].hypervisor?.destroy(name) }
        run(for: pause)

        strike(.startByHand, on: row)
        run(for: .seconds(10))

    }

    func restartManager(_ host: SimulatedHost) {
        endManager(host)
        let pause = managerRandom.span(.milliseconds(100), .seconds(2))
        queue.schedule(.managerTurn, at: time + pause.nanoseconds, host: host.place, run: host.managerRun)
    }

    func repairManagers() {
        requests.requests = []
        for row in hosts.indices {
            for repair in ManagerFault.repairs { strike(repair, on: row) }
        }
        endWorkByHand()
    }
}
