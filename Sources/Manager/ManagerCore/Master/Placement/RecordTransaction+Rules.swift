import FailoverPlanner
import ManagerAPI
import PoolModel

extension RecordTransaction {
    /// The members on which a VM runs or is about to.
    func places(of name: String) -> [HostIndex] {
        (record.vm(name)?.startOrders ?? []).filter { input.liveset.members[$0.host] != nil }.map {
            HostIndex($0.host)
        }
    }

    /// Why `host` could not start the VM as things are, whatever memory it has; nil if it could.
    func obstacle(to vm: VMEntry, on host: Int) -> HostObstacle? {
        fitness.obstacle(vm, on: host) ?? fitness.conflict(of: vm, on: host, places)
    }

    /// The other VMs that must share the VM's host, and have one.
    func placedColocatedVMs(of vm: VMEntry) -> [VMEntry] {
        fitness.rules.group(of: vm.name).compactMap {
            $0 == vm.name || places(of: $0).isEmpty ? nil : record.vm($0)
        }
    }

    /// The rules that are broken once the migrations under way have ended.
    var brokenRules: [BrokenRule] {
        let usable = HostSet(rows: input.liveset.members.keys.filter { !record.isInMaintenance($0) })
        return fitness.rules.broken(usable: usable) { places(of: $0).last }
    }

    /// Why the rules and hosts of `goal` are refused; nil if they are not.
    func refusal(ofPlacement change: PoolSettingsChange, _ goal: RecordSettings) -> String? {
        guard change.rules != nil || change.removedRules != nil || change.hosts != nil else { return nil }
        let (hosts, present) = (input.liveset.hosts, record.settings.rules ?? [])
        if let name = change.removedRules?.first(where: { name in !present.contains { $0.name == name } }) {
            return "there is no rule '\(name)'; 'holdfast rule list' shows all"
        }
        let named = (change.rules ?? []).flatMap { ($0.hosts ?? [:]).keys } + (change.hosts ?? [:]).keys
        if let host = named.sorted().first(where: { $0.isEmpty || !hosts.contains($0) }) {
            return "there is no host '\(host)' in the pool; 'holdfast host list' shows all"
        }
        for rule in change.rules ?? [] {
            if let defect = rule.defect { return defect }
            if let vm = rule.vms.first(where: { record.vm($0) == nil }) { return RequestRules.unknown(vm) }
        }
        guard (goal.rules ?? []).reduce(0, { $0 + 8 + $1.vms.count }) <= 16_000 else {
            return "the pool record has no room for more rules; remove some"
        }
        var next = record
        next.settings = goal
        let after = HostFitness([:], hosts: hosts, record: next)
        // Refuse only a new contradiction; one left by a host's removal must not block other changes.
        if let reason = after.rules.contradiction, reason != fitness.rules.contradiction,
            change.removedRules == nil
        {
            return "the rules would contradict each other: \(reason); nothing was changed"
        }
        for vm in (change.rules ?? []).filter(\.isRequired).flatMap(\.vms).compactMap({ record.vm($0) }) {
            let reasons = input.liveset.rows.compactMap { row in
                after.restriction(of: vm, on: row).map { "\(name(row)) \($0)" }
            }
            guard reasons.count == input.liveset.rows.count else { continue }
            return
                "'\(vm.name)' could run nowhere: \(reasons.prefix(3).joined(separator: "; ")); nothing was changed"
        }
        return nil
    }
}

extension RecordTransaction {
    /// Why the operator cannot start the VM, or not on this host; nil if that is fine.
    func refusal(toStart vm: VMEntry, on host: Int?, _ overrides: StartOverrides?) -> String? {
        if vm.startOrders.isEmpty, let reason = vm.diskMoveObstacle {
            return "'\(vm.name)' is not started: \(reason)"
        }
        // Refuse now: a template that waited for its clones would take their disk at the next failover.
        if !vm.desired.isOn, overrides?.trustsRecord != true,
            let clash = DefinitionRules.clash(
                vm.needs,
                on: vm.place,
                with: record.vms.filter(\.desired.isOn),
                keys
            )
        {
            return clash.description
        }
        guard let host, vm.startOrders.isEmpty else { return nil }
        var named = vm
        named.desired.homeHost =
            vm.boundHost == nil || overrides?.trustsRecord == true ? host : vm.desired.homeHost
        named.preconditions.overrides = overrides
        if let reason = fitness.binding(of: named, on: host) {
            return
                "\(name(host)) \(reason); --force binds '\(vm.name)' to \(name(host)), with that host's devices"
        }
        let reason =
            fitness.restriction(of: named, on: host) ?? fitness.rules.conflict(
                of: vm.name,
                on: HostIndex(host),
                places
            )
            ?? fitness.rules.separation(of: vm.name, on: HostIndex(host), places)
        return reason.map { "'\(vm.name)' cannot start on \(name(host)), which \($0)" }
    }
}
