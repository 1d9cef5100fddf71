import ManagerAPI
import PoolModel

/// Stored definitions, which outlive a boot and go stale when their VM moves.
extension SimulatedHypervisor: DefinitionStore {
    static func version(of definition: String) -> Int {
        definition.split(separator: "#").dropFirst().first.flatMap { Int($0) } ?? 0
    }

    var domains: [String: KnownDomain]? {
        guard !isDown else { return nil }
        var known: [String: KnownDomain] = [:]
        for name in Array(host.storedDefinitions.keys) + running.map(\.guest.name) {
            var domain = KnownDomain(name: name, uuid: name, memoryMiB: SimulatedOperator.memoryMiB)
            (domain.isRunning, domain.isDefined) = (runs(name), host.storedDefinitions[name] != nil)
            known[name] = domain
        }
        return known
    }

    func hasListed(since instant: MonotonicInstant) -> Bool { !isDown }

    func definition(_ query: DefinitionQuery) -> LiveDefinition? {
        let stored = query.isHome ? host.storedDefinitions[query.uuid] : nil
        guard !isDown, let text = stored ?? (runs(query.uuid) ? query.former : nil) else { return nil }
        return LiveDefinition(text: text, needs: needs(of: text))
    }

    func define(_ vm: TrackedVM, token: String, keepsHistory: Bool) {
        host.storedDefinitions[vm.uuid] = vm.definition
    }

    func undefine(_ uuid: String) { host.storedDefinitions[uuid] = nil }

    // Simulated VMs have no autostart and never leave the pool, and the simulated operator asks the hook.
    func setAutostart(_ uuid: String, _ isOn: Bool) {}
    func startByHand(_ uuid: String) -> Bool { true }
    func disown(_ uuid: String) {}
    func guardStarts(of uuids: Set<String>) {}
    func takeNews() -> [StoreNews] { [] }

    /// An operator changes a definition, unless it is stale: a new version would hide that from the oracle.
    func edit(_ name: String) {
        guard !isDown, let text = host.storedDefinitions[name], let vm = world.vmNames.firstIndex(of: name),
            SimulatedHypervisor.version(of: text) >= world.lastVersions[vm] ?? 0
        else { return }
        world.requests.editCount += 1
        host.storedDefinitions[name] = "\(name)#\(world.requests.editCount)"
    }

    private func runs(_ name: String) -> Bool { running.contains { $0.guest.name == name } }
}
