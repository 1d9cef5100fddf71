import ManagerAPI
import ManagerCore
import PoolModel

/// What an operator does with libvirt on one host, to each of the VMs there, with its words in scenarios.
package enum HandAction: String, CaseIterable, Sendable {
    case migrate = "migrate vms by hand from"
    case migrateOut = "migrate vms out of the pool from"
    case migrateBack = "migrate vms back into the pool to"
    case migrateOffline = "migrate vms offline from"
    /// Undefines only the VMs of which another host has a copy that is as new.
    case undefine = "undefine moved vms on"
    case destroy = "destroy vms on"
    case edit = "edit vms on"
    case addDisk = "add a disk to vms on"
    case defineOld = "put the first disk back into vms on"
    case autostart = "set autostart of vms on"
    case beginCopy = "begin to copy disks of vms on"
    case copyDisk = "move disks of vms on"
    case forgetSnapshot = "interrupt snapshots of vms on"
    /// The operator stops the VMs, edits or moves them, often while a manager hangs, and starts them again.
    case replaceDisk = "give new disks to vms on"
    case clone = "start clones of vms on"
    /// The VMs are protected again when the operator next looks.
    case release = "release vms of"
    /// `vm allow-start` and `virsh start`, with all that the command asks for.
    case override = "force starts of vms on"
}

extension World {
    /// Carries out the action; does nothing in a world without VMs.
    package func work(_ action: HandAction, on row: Int) {
        guard let hypervisor = hosts[row].hypervisor, !hypervisor.isDown, !isOverriding else { return }
        beginWorkByHand()
        mark(.byHand)
        for name in vmNames where isInPool(name, on: hosts[row]) {
            requests.stopped.insert(name)
            truth[name].isTouched = true
            work(action, name, hypervisor)
        }
        wakeManagers()
    }

    private func work(_ action: HandAction, _ name: String, _ hypervisor: SimulatedHypervisor) {
        let host = hypervisor.host
        let peers = hosts.filter { $0 !== host && isInPool(name, on: $0) }.compactMap(\.hypervisor)
        let peer = peers.isEmpty ? nil : peers[managerRandom.below(peers.count)]
        let stored = host.libvirt.definitions[name]
        switch action {
        case .migrate: peer?.hookCalls.append(HookCall(name: name, kind: .migration(from: UInt8(host.place))))
        case .migrateBack: hypervisor.hookCalls.append(HookCall(name: name, kind: .migration(from: nil)))
        case .clone: hypervisor.startClone(of: name)
        case .forgetSnapshot: hypervisor.forgetSnapshot(of: name)
        case .replaceDisk:
            truth[name].wantsNewDisk = hypervisor.steadyIndex(of: name) != nil
            hypervisor.destroy(name)
        case .migrateOut:
            guard let domain = hypervisor.steadyIndex(of: name), hypervisor.running[domain].mirror == nil,
                hypervisor.running[domain].unlistedDisk == nil,
                !hypervisor.hasHungWrite(name)
            else { return }
            (truth[name].outside, truth[name].leftAt) = (hypervisor.running[domain].definition, time)
            truth[name].isDepartureReported = false
            hypervisor.end(domain, .saved)
            if managerRandom.oneIn(2) { hypervisor.store(nil, as: name) }
        case .migrateOffline:
            if let stored, peer?.host.libvirt.definitions[name] == nil, isCurrent(stored) {
                peer?.store(stored, as: name)
            }
        case .undefine:
            let copies = peers.compactMap { $0.host.libvirt.definitions[name] }
            guard let stored, copies.contains(where: { $0.version >= stored.version && isCurrent($0) }) else {
                return
            }
            hypervisor.store(nil, as: name)
        case .destroy: [name, name + "+"].forEach(hypervisor.destroy)
        case .edit: hypervisor.edit(name)
        case .addDisk: hypervisor.edit(name) { $0.spareCount += 1 }
        case .defineOld:
            truth[name].awaited = []
            hypervisor.edit(name) { $0.disk = 0 }
        case .autostart: if stored != nil { hypervisor.setAutostart(name, true) }
        case .beginCopy, .copyDisk: hypervisor.copyDisk(name, pivots: action == .copyDisk)
        case .release: if hypervisor.steadyIndex(of: name) != nil { hypervisor.releases.insert(name) }
        case .override:
            guard !isOverriding, let stored, isCurrent(stored), runsNowhere(name) else { return }
            requests.override = (host, name)
            for other in hosts + clones where other !== host { restartManager(other) }
            hypervisor.begin(HookCall(name: name), stored)
        }
    }

    /// Gives a stopped VM a copy of its disk: with `virsh edit`, or with a new definition on another host.
    func replaceDisk(of vm: VMEntry, besides master: SimulatedHost) {
        let name = vm.name
        guard exchange(&truth[name].wantsNewDisk, with: false), requests.isAtWork, !isOverriding,
            runsNowhere(name),
            vm.startOrders.isEmpty, newestRecord?.vm(name) == vm, let row = vm.ownership.home?.host,
            let home = hosts[row].hypervisor, isInPool(name, on: hosts[row]), !home.isDown,
            !home.host.localCopy.isFull,
            var definition = home.host.libvirt.definitions[name], isCurrent(definition)
        else { return }
        let peer = hosts.first { isInPool(name, on: $0) && $0.libvirt.definitions[name] == nil }?.hypervisor
        let place = managerRandom.oneIn(2) ? peer ?? home : home
        (definition.disk, definition.version) = (truth[name].diskCount + 1, truth[name].newestVersion + 1)
        guard place.store(definition, as: name) else { return }
        if place !== home { home.store(nil, as: name) }
        (truth[name].disk, truth[name].diskCount) = (definition.disk, definition.disk)
        truth[name].newestVersion = definition.version
        truth[name].equalDisks = []
        truth[name].awaited = [home.host, place.host].map { ($0, $0.number) }
        if place.host !== master, managerRandom.oneIn(2) { place.host.manager?.isStopped = true }
    }

    /// Whether the VM counts as part of the pool on this host.
    ///
    /// Holdfast promises nothing for a VM that is released, or on a host that has not learnt of it.
    func isInPool(_ name: String, on host: SimulatedHost) -> Bool {
        !truth[name].isReleased && isInstalled(host) && host.libvirt.guarded.contains(name)
    }

    func isCurrent(_ definition: SimulatedDefinition) -> Bool {
        definition.disk == truth[definition.name].disk
            && definition.version >= truth[definition.name].bootedVersion
    }

    package var haveVMsBootedEdited: Bool { vmNames.allSatisfy { truth[$0].bootedVersion > 0 } }

    func runsNowhere(_ name: String) -> Bool {
        truth[name].outside == nil
            && (hosts + clones).compactMap(\.hypervisor).allSatisfy {
                $0.index(of: name) == nil && $0.index(of: name + "+") == nil && !$0.hasHungWrite(name)
            }
    }

    /// The operator keeps the other hosts' managers stopped until the host of a forced start has reported.
    var isOverriding: Bool {
        if let (host, name) = requests.override, host.hypervisor?.index(of: name) == nil {
            requests.override = nil
        }
        return requests.override != nil
    }

    /// The operator is busy from now on, and does not look after the VMs that wait.
    package func beginWorkByHand() { requests.isAtWork = true }

    /// The operator ends clones and block jobs, and from now on looks after the VMs that wait.
    package func endWorkByHand() {
        requests.isAtWork = false
        for hypervisor in hosts.compactMap(\.hypervisor) {
            hypervisor.hookCalls.removeAll { $0.kind != .start }
            hypervisor.releases = []
            for name in vmNames { hypervisor.destroy(name + "+") }
            for index in hypervisor.running.indices { hypervisor.running[index].mirror = nil }
        }
    }

    /// What an operator who knows the truth does for a VM that waits; true to confirm its start.
    ///
    /// A VM that nobody has touched gets help only if a host, or that host's state, is gone for good.
    func attend(to vm: VMEntry, in record: PoolRecord) -> Bool {
        let known = truth[vm.name]
        let isOrphan =
            vm.preconditions.unreportedOrder.map { pool != nil && pool?.newest.host(inRow: $0.host) == nil }
            == true
        let isInspected =
            known.isTouched || vm.preconditions.holds.contains(.definitionUnknown(cause: .olderRecord))
        guard !requests.isAtWork,
            isInspected || isOrphan
                || vm.preconditions.holds.contains(.definitionUnknown(cause: .stateLost))
        else { return false }
        // The operator shuts the VM down outside the pool.
        truth[vm.name].outside = nil
        if vm.hasLeft, vm.startOrders.first?.isRunning == true { return true }
        guard !vm.preconditions.holds.isEmpty, vm.startOrders.isEmpty, runsNowhere(vm.name) else {
            return false
        }
        var definition = SimulatedDefinition(record.definition(of: vm) ?? vm.name)
        guard !isCurrent(definition), isInspected else { return true }
        (definition.disk, definition.version) = (known.disk, known.newestVersion)
        if let home = vm.ownership.home { hosts[home.host].hypervisor?.store(definition, as: vm.name) }
        return false
    }
}
