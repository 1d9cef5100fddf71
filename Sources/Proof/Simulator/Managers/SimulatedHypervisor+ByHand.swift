import LivesetEngine
import ManagerAPI
import PoolModel

/// A manual start or migration that waits in libvirt's hook, and is retried until a manager answers.
struct HookCall {
    enum Kind: Equatable {
        case start
        case clone
        /// From the machine in this place, or from outside the pool.
        case migration(from: UInt8?)
    }

    let name: String
    var kind = Kind.start
}

/// What libvirt does for `virsh`.
extension SimulatedHypervisor {
    /// The domain, if it runs and nothing else is going on with it.
    func steadyIndex(of name: String) -> Int? {
        guard !isDown, let index = index(of: name), running[index].guest.state == .running,
            running[index].destination == nil
        else { return nil }
        return index
    }

    func destroy(_ name: String) {
        guard let index = steadyIndex(of: name) else { return }
        end(index, .destroyed)
        news.append(.stopped(uuid: name, isByOperator: true))
    }

    /// `virsh define`, or with nil `virsh undefine`; false if libvirt cannot store that.
    @discardableResult
    func store(_ definition: SimulatedDefinition?, as name: String) -> Bool {
        guard !isDown, definition == nil || !host.localCopy.isFull else { return false }
        host.libvirt.definitions[name] = definition
        news.append(definition == nil ? .undefined(uuid: name) : .defined(uuid: name))
        world.wakeManagers()
        return true
    }

    /// An operator changes a definition, unless it is stale: a new version would hide that from the oracle.
    func edit(_ name: String, _ change: (inout SimulatedDefinition) -> Void = { _ in }) {
        guard var definition = host.libvirt.definitions[name],
            definition.version >= world.truth[name].bootedVersion
        else { return }
        definition.version = world.truth[name].newestVersion + 1
        change(&definition)
        if store(definition, as: name) { world.truth[name].newestVersion += 1 }
    }

    /// `virsh blockcopy`, which switches the guest to the copy if it `pivots`.
    func copyDisk(_ name: String, pivots: Bool) {
        guard let index = steadyIndex(of: name), running[index].unlistedDisk == nil else { return }
        if running[index].mirror == nil {
            world.truth[name].diskCount += 1
            (running[index].mirror, running[index].hasPoolsJob) = (world.truth[name].diskCount, false)
        }
        guard pivots, !running[index].hasPoolsJob, let target = running[index].mirror.take() else { return }
        if host.libvirt.definitions[name]?.disk == running[index].definition.disk, !host.localCopy.isFull {
            host.libvirt.definitions[name]?.disk = target
        }
        (running[index].definition.disk, world.truth[name].disk) = (target, target)
    }

    /// libvirtd ends during a snapshot.
    ///
    /// The guest goes on to the overlay, and libvirt names the base.
    func forgetSnapshot(of name: String) {
        guard let index = steadyIndex(of: name), running[index].mirror == nil,
            running[index].unlistedDisk == nil
        else {
            return
        }
        world.truth[name].diskCount += 1
        world.truth[name].disk = world.truth[name].diskCount
        running[index].unlistedDisk = world.truth[name].disk
        // The end of libvirtd fails a migration that has begun, also before the hook has asked.
        for other in world.hosts {
            other.hypervisor?.hookCalls.removeAll {
                $0.name == name && $0.kind == .migration(from: UInt8(host.place))
            }
            other.hypervisor?.failedArrivals.insert(name)
        }
    }

    /// `virsh create` for a domain that has the VM's disk under another name.
    func startClone(of name: String) {
        guard waitingClones[name] == nil else { return }
        hookCalls.append(HookCall(name: name, kind: .clone))
        let deadline = world.time + StartHook.limit.nanoseconds
        waitingClones[name] = deadline
        world.queue.schedule(.hypervisorAdvances, at: deadline, host: host.place)
    }

    /// The hook decides by itself about the clones for which no answer has come.
    func endWaitsOfHook() {
        for (name, deadline) in waitingClones.sorted(by: <) where deadline <= world.time {
            let call = HookCall(name: name, kind: .clone)
            waitingClones[name] = nil
            hookCalls.removeAll { $0.name == name && $0.kind == .clone }
            guard let clone = definition(for: call),
                StartHook.admitsUnanswered(
                    .sharesDisk(clone.diskName(clone.disk), vm: name),
                    hasObjected: false,
                    isAllowed: false,
                    mutation: host.settings.mutation
                )
            else { continue }
            begin(call, clone)
        }
    }

    /// The XML that libvirt gives the hook; nil if the command fails before that.
    func definition(for call: HookCall) -> SimulatedDefinition? {
        guard !isDown, index(of: call.kind == .clone ? call.name + "+" : call.name) == nil,
            world.isInPool(call.name, on: host)
        else { return nil }
        switch call.kind {
        case .start: return host.libvirt.definitions[call.name]
        case .clone:
            // The operator who ends the clones also interrupts one that waits for the hook.
            guard world.requests.isAtWork else { return nil }
            var clone = SimulatedDefinition(call.name + "+")
            clone.disk = world.truth[call.name].disk
            return host.libvirt.guarded.contains(clone.diskName(clone.disk)) ? clone : nil
        case .migration(nil): return world.truth[call.name].outside
        case .migration(let place?):
            guard let source = world.machine(place).hypervisor, let index = source.steadyIndex(of: call.name),
                source.running[index].mirror == nil
            else { return nil }
            return source.running[index].definition
        }
    }

    /// The hook has admitted `definition`.
    func begin(_ call: HookCall, _ definition: SimulatedDefinition) {
        let spec = GuestSpec(
            name: definition.name,
            uuid: definition.name,
            memoryMiB: SimulatedOperator.memoryMiB,
            definition: definition.text,
            orderID: "",
            incarnation: .none
        )
        guard self.definition(for: call) == definition, !world.isLocked(spec) else { return }
        if case .migration(_?) = call.kind, failedArrivals.contains(call.name) { return }
        defer { world.wakeManagers() }
        if case .migration(let place?) = call.kind, let source = world.machine(place).hypervisor,
            let index = source.index(of: call.name)
        {
            _ = create(spec, .incoming)
            source.running[index].destination = (UInt8(host.place), nil)
            source.begin(.running, index, within: .seconds(2))
            // Without its source, the incoming emulator ends by itself.
            running[running.count - 1].dueAt = source.running[index].dueAt + 1
            return world.queue.schedule(
                .hypervisorAdvances,
                at: source.running[index].dueAt + 1,
                host: host.place
            )
        }
        if call.kind == .migration(from: nil) { world.truth[call.name].outside = nil }
        world.guestRuns(create(spec, .running), on: host, isBoot: call.kind == .start)
    }

    /// Ends `virsh migrate`, with random flags; `other` has all of the guest's memory.
    func handOver(_ index: Int, to other: SimulatedHypervisor, _ target: Int) {
        let name = running[index].guest.name
        let (flags, stored) = (
            world.managerRandom.below(3), host.libvirt.definitions[name] ?? running[index].definition
        )
        end(index, .saved)
        other.running[target].guest.state = .running
        if flags > 0, other.store(stored, as: name), flags == 2 { store(nil, as: name) }
        world.guestRuns(other.running[target], on: other.host, isBoot: false)
    }
}
