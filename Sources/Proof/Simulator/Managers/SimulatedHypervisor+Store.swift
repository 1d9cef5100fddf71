import ManagerAPI
import PoolModel

/// Stored definitions, which outlive a boot and go stale when their VM moves.
extension SimulatedHypervisor {
    var domains: [String: KnownDomain]? {
        guard !isDown else { return nil }
        if let list, list.files == host.libvirt { return list.domains }
        var known: [String: KnownDomain] = [:]
        for name in Array(host.libvirt.definitions.keys) + running.map(\.guest.name) where known[name] == nil
        {
            var domain = KnownDomain(name: name, uuid: name, memoryMiB: SimulatedOperator.memoryMiB)
            domain.digest = host.libvirt.definitions[name]?.text
            (domain.isRunning, domain.isDefined) = (index(of: name) != nil, domain.digest != nil)
            domain.autostarts = domain.isDefined && host.libvirt.autostarts.contains(name)
            known[name] = domain
        }
        list = (host.libvirt, known)
        return known
    }

    /// Unlike libvirt's revision, this number never changes without a cause, so no sweep can hide a change
    /// that was skipped.
    var revision: Int64? {
        guard !isDown else { return nil }
        if revised.files != host.libvirt { revised = (host.libvirt, revised.count + 1) }
        return revised.count
    }

    func hasListed(since instant: MonotonicInstant) -> Bool { !isDown }

    func definition(_ query: DefinitionQuery) -> LiveDefinition? {
        let stored = query.isHome ? host.libvirt.definitions[query.uuid] : nil
        let domain = running.first { $0.guest.name == query.uuid && $0.guest.state != .incoming }
        guard !isDown,
            var next = stored
                ?? domain.map({ query.former.isEmpty ? $0.definition : SimulatedDefinition(query.former) })
        else { return nil }
        next.disk = domain?.definition.disk ?? next.disk
        var live = described(next)
        live.openDisks = domain.flatMap { described($0.definition).openDisks }
        if var actual = domain?.definition {
            actual.disk = domain?.unlistedDisk ?? actual.disk
            live.emulatorDisks = described(actual).openDisks
        }
        if let target = domain?.mirror {
            live.holds = [.blockJob(from: next.diskName(next.disk), to: next.diskName(target))]
        }
        return live
    }

    private func described(_ definition: SimulatedDefinition) -> LiveDefinition {
        if let known = descriptions[definition] { return known }
        var live = LiveDefinition(text: definition.text, needs: definition.needs)
        live.openDisks = live.needs?.writtenDisks
        descriptions[definition] = live
        return live
    }

    func define(_ vm: TrackedVM, token: String, onlyHistory: Bool) throws(HypervisorError) {
        // Simulated VMs have no snapshots.
        guard !onlyHistory else { return }
        guard !host.localCopy.isFull else { throw .failed(name: vm.name, reason: "the disk is full") }
        var definition = SimulatedDefinition(vm.definition)
        if let index = index(of: vm.uuid) { definition.disk = running[index].definition.disk }
        host.libvirt.definitions[vm.uuid] = definition
    }

    func undefine(_ uuid: String) {
        guard !host.localCopy.isFull, let copy = host.libvirt.definitions.removeValue(forKey: uuid) else {
            return
        }
        host.libvirt.autostarts.remove(uuid)
        world.checkRemoval(of: copy, on: host)
    }

    func mayHaveLeft(_ uuid: String, named name: String, since: Int64, isThisBoot: Bool) -> Bool {
        host.libvirt.migrations[uuid].map { $0 >= since } == true
            || isThisBoot && unloggedMigrations.contains(uuid)
    }

    func save(_ vm: TrackedVM) -> Bool {
        world.checkDeletion(of: vm.uuid)
        return !host.localCopy.isFull
    }

    func setAutostart(_ uuid: String, _ isOn: Bool) {
        if isOn { host.libvirt.autostarts.insert(uuid) } else { host.libvirt.autostarts.remove(uuid) }
    }

    func startByHand(_ uuid: String) -> Bool {
        hookCalls.append(HookCall(name: uuid))
        return true
    }

    func disown(_ uuid: String) {
        guard let index = index(of: uuid) else { return }
        (running[index].guest.orderID, running[index].guest.incarnation) = (nil, .none)
    }

    func guardStarts(of uuids: Set<String>, disks: GuardedDisks) {
        host.libvirt.guarded = uuids.union(disks.all.map(\.key.name))
    }

    func consumeNews() -> [StoreNews] { exchange(&news, with: []) }
}
