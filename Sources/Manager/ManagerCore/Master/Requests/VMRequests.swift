import DaemonAPI
import FailoverPlanner
import ManagerAPI

extension Registration: MasterRequest {
    var subject: String? { name }
    var words: String { "add it to the pool (\(spec.memoryMiB) MiB, \(spec.priority.label))" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        let (record, budget) = (transaction.record, transaction.input.budget)
        if record.vm(name) != nil {
            return "there is a VM '\(name)' already; change it with 'holdfast vm set', or remove it first"
        }
        if let reason = refusal(among: record.vms, transaction) { return reason }
        let needed = budget.usedBytes(record, adding: 1, [definition])
        guard needed > budget.newVMBytes else { return nil }
        let used = budget.usedBytes(record)
        return "the pool record is full: \(used) of \(budget.newVMBytes) bytes are used and '\(name)' needs"
            + " \(needed - used); remove VMs, or \(RecordCapacity.remedy)"
    }

    func refusal(among others: [VMEntry], _ transaction: RecordTransaction) -> String? {
        DefinitionRules.nameRefusal(name) ?? spec.refusal
            ?? DefinitionRules.lengthRefusal(definition)
            ?? DefinitionRules.memoryRefusal(spec.memoryMiB, needs)
            ?? DefinitionRules.clash(needs, on: host, isOn: isStarted, with: others, transaction.keys)?
            .description
            ?? RequestRules.wrongHost(host, transaction.input.liveset)
    }

    func addsLoad(to record: PoolRecord) -> Bool { isStarted }

    func acceptance(_ transaction: RecordTransaction) -> String {
        // A VM that already runs is neither restarted nor stopped, whatever `isStarted` says.
        if let host = transaction.evidence.hosts(running: VMEntry(self)).first {
            return "added; it runs on \(transaction.name(host)) already, and keeps running there"
        }
        return "added; \(isStarted ? transaction.startOutlook : "it is off")"
    }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        var entry = VMEntry(self)
        entry.storage.firmwareSerials = firmwareSerials
        entry.preconditions.holds = holds
        entry.storage.trail = diskTrail
        // Search all hosts before the first start, because somebody else may have started the VM.
        entry.preconditions.search = .everyHost
        entry.preconditions.checkedFrom = record.version
        entry.recordedSince = wallSeconds
        entry.desired.homeHost = host
        entry.desired.isOn = isStarted
        entry.desired.since = record.version
        record.add(entry, definition: definition)
    }
}

extension VMSettingsChange: MasterRequest {
    var subject: String? { name }
    var words: String { "set " + settings.words }

    func words(before record: PoolRecord) -> String {
        "set " + settings.words(were: record.vm(name)?.spec.texts)
    }

    func refusal(_ transaction: RecordTransaction) -> String? {
        guard let vm = transaction.record.vm(name) else { return nil }
        do throws(SettingError) {
            let spec = try vm.spec.applying(settings)
            return settings["memory"] == nil ? nil : DefinitionRules.memoryRefusal(spec.memoryMiB, vm.needs)
        } catch { return error.description }
    }

    func addsLoad(to record: PoolRecord) -> Bool {
        guard let entry = record.vm(name), entry.desired.isOn else { return false }
        let (old, new) = (entry.spec, (try? entry.spec.applying(settings)) ?? entry.spec)
        return new.priority == .restart && old.priority != .restart
            || new.memoryMiB > old.memoryMiB
    }

    func acceptance(_ transaction: RecordTransaction) -> String {
        settings["memory"] == nil ? "changed" : "changed; a running VM keeps the memory it started with"
    }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        record.update(name) { $0.spec = (try? $0.spec.applying(settings)) ?? $0.spec }
    }
}

extension StartRequest: MasterRequest {
    var subject: String? { name }
    var words: String { overrides != nil ? "start it, overruling its safeguards" : "start it" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        RequestRules.wrongHost(host, transaction.input.liveset)
            ?? transaction.record.vm(name).flatMap { transaction.refusal(toStart: $0, on: host, overrides) }
    }

    func addsLoad(to record: PoolRecord) -> Bool { record.vm(name)?.desired.isOn == false }

    func acceptance(_ transaction: RecordTransaction) -> String {
        guard let entry = transaction.record.vm(name), let order = entry.startOrders.first else {
            return transaction.startOutlook
        }
        let place = transaction.name(order.host)
        guard entry.desired.isOn else {
            return "it is still being stopped on \(place), and is started again after that"
        }
        let deed = order.isRunning ? "it runs on \(place) already" : "it is being started on \(place) already"
        guard let host, host != order.host else { return deed }
        return "\(deed); 'holdfast vm migrate \(name) --host \(transaction.name(host))' moves it"
    }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        let (version, prefersHosts) = (record.version, record.prefersHosts(name))
        record.update(name) { entry in
            // A named host applies to one start; the next start follows the VM's rule.
            if entry.agileObstacle != nil {
                entry.desired.homeHost = host ?? entry.boundHost
            } else if host != nil || prefersHosts {
                entry.desired.homeHost = host
            }
            if !entry.desired.isOn { entry.release = nil }
            if entry.startOrders.isEmpty {
                entry.preconditions.overrides = overrides
                if let overrides { entry.endHolds(by: overrides) }
                entry.preconditions.search = entry.preconditions.search ?? .answeringHosts
                entry.preconditions.checkedFrom = version
                if entry.release?.cause == .moved { entry.release?.cause = .requested }
            }
            if overrides?.trustsRecord == true {
                // The operator confirms that the VM does not run anywhere unknown to the pool.
                entry.preconditions.holds.end(with: .found)
                entry.ownership.handovers?.isDepartureLate = false
            }
            // An operator's start overrides the hold that reserves memory for failover.
            if entry.spec.priority == .bestEffort { entry.release?.cause = .requested }
            entry.desired.isOn = true
            entry.desired.since = version
            entry.desired.isStopForced = false
            entry.health.failures = 0
            entry.health.suspicion = nil
            entry.preconditions.holds.end(with: .started)
            if !entry.startOrders.isEmpty { entry.startOrders[0].askedAgainAt = wallSeconds }
        }
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        guard let vm = transaction.record.vm(name), vm.desired.isOn else {
            return RequestProgress(.failed, "'\(name)' was stopped, renamed or removed meanwhile")
        }
        let message = transaction.message(about: vm)
        let failure = RequestProgress(.failed, "'\(name)' does not run: \(message)")
        guard let order = vm.startOrders.first else {
            return vm.health.failures > 0 || !vm.preconditions.holds.isEmpty
                ? failure : RequestProgress(.stalled, message, of: 3)
        }
        guard case .running(let guest) = transaction.evidence.standing(of: order, on: vm),
            [.running, .leaving, .paused].contains(guest.state)
        else { return RequestProgress(.working, message, done: 1, of: 3) }
        if guest.state == .paused { return failure }
        return guest.awaitsReadiness == true
            ? RequestProgress(.working, message, done: 2, of: 3)
            : RequestProgress(.done, "runs on \(transaction.name(order.host))", done: 3, of: 3)
    }
}

extension StopRequest: MasterRequest {
    var subject: String? { name }
    var words: String { isForced ? "stop it by force" : "stop it" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        guard !isForced, let vm = transaction.record.vm(name),
            let host = transaction.evidence.hostOfPausedEmulator(vm)
        else { return nil }
        return "'\(name)' is off, but libvirt on \(host) has a paused emulator for it, which may work on its"
            + " disks; wait for that, or end it with 'holdfast vm stop \(name) --force'"
    }

    func acceptance(_ transaction: RecordTransaction) -> String {
        if let entry = transaction.record.vm(name), entry.startOrders.isEmpty,
            transaction.evidence.hostOfPausedEmulator(entry) == nil
        {
            return entry.desired.isOn ? "it does not run, and is not started any more" : "it is off already"
        }
        if isForced { return "it is being stopped by force and stays off" }
        let grace = transaction.record.settings.stopGraceSeconds
        return "it is asked to stop, is stopped after \(grace) s, and stays off"
    }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        record.update(name) { [version = record.version] entry in
            entry.desired.isOn = false
            entry.desired.since = version
            entry.desired.isStopForced = isForced
            entry.migration.request = nil
            entry.migration.movedFrom = nil
            entry.preconditions.overrides = nil
        }
    }
}

extension RestartRequest: MasterRequest {
    var subject: String? { name }
    var words: String { isForced ? "restart it by force" : "restart it" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        guard transaction.isActive else {
            return "the pool is \(transaction.input.liveset.poolState.rawValue), not active"
        }
        guard let vm = transaction.record.vm(name), vm.desired.isOn, let order = vm.startOrders.first,
            order.isRunning
        else { return "'\(name)' does not run; 'holdfast vm start \(name)' starts it" }
        guard !vm.isMoving, vm.storage.move?.isOpen != true else {
            return "'\(name)' or its disks are being moved; restart it when 'holdfast vm list' shows the end"
        }
        guard "\(order.orderID)" == orderID else {
            return
                "'\(name)' has restarted or migrated since you asked; ask again if it still needs a restart"
        }
        return vm.preconditions.holds.reason.map {
            "'\(name)' keeps running, because it would not start again: \($0)"
        }
    }

    func acceptance(_ transaction: RecordTransaction) -> String {
        if isForced { return "it is being stopped by force, and then starts again" }
        let grace = transaction.record.settings.stopGraceSeconds
        return "it is asked to stop, is stopped after \(grace) s, and then starts again"
    }

    /// The VM stays wanted, so no failure of a host or a terminal between stop and start can leave it off.
    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        record.update(name) { entry in
            guard let host = entry.startOrders.first?.host else { return }
            entry.desired.homeHost = host
            entry.desired.isStopForced = false
            entry.startOrders[0].mustStop = true
            entry.startOrders[0].restart = isForced ? .forced : .graceful
        }
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        guard let order = transaction.record.vm(name)?.startOrders.first, "\(order.orderID)" == orderID else {
            return StartRequest(name: name).progress(transaction)
        }
        return RequestProgress(.working, "shuts down on \(transaction.name(order.host))", of: 3)
    }
}

extension RemoveRequest: MasterRequest {
    var subject: String? { name }
    var words: String { "take it out of the pool" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        let entry = transaction.record.vm(name)
        if entry?.desired.isOn == true { return "'\(name)' is on; stop it first: holdfast vm stop \(name)" }
        return entry?.startOrders.first.map {
            "'\(name)' may still run on \(transaction.name($0.host)); wait until it has stopped"
        }
    }

    func acceptance(_ transaction: RecordTransaction) -> String { "removed" }
    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) { record.remove(name) }
}

extension MigrateRequest: MasterRequest {
    var subject: String? { name }
    var words: String { "move it to another host" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        let record = transaction.record
        if let reason = RequestRules.wrongHost(host, transaction.input.liveset) { return reason }
        guard transaction.isActive else {
            return "the pool is \(transaction.input.liveset.poolState.rawValue), not active"
        }
        if let vm = record.vm(name), vm.ownership.home != nil, vm.startOrders.isEmpty {
            return transaction.refusal(toMove: vm, to: host)
        }
        guard let entry = record.vm(name), let startOrder = entry.startOrders.first, startOrder.isRunning
        else {
            return "'\(name)' does not run; 'holdfast vm start \(name) --host HOST' starts it on a host"
        }
        guard entry.startOrders.count == 1 else { return "'\(name)' is being moved already" }
        guard startOrder.host != host else {
            return "'\(name)' runs on \(transaction.name(startOrder.host)) already"
        }
        if let reason = transaction.migrationObstacle(of: entry) {
            return "'\(name)' cannot leave \(transaction.name(startOrder.host)): \(reason)"
        }
        if let host, let obstacle = transaction.targetObstacle(host) {
            return "\(transaction.name(host)) \(obstacle)"
        }
        let colocatedVMs = transaction.placedColocatedVMs(of: entry).filter {
            $0.startOrders.first?.host != host
        }
        for colocated in colocatedVMs {
            guard let reason = transaction.migrationObstacle(of: colocated) else { continue }
            return "'\(name)' must run with '\(colocated.name)', which cannot migrate: \(reason)"
        }
        let plan = transaction.plan(
            ([entry] + colocatedVMs).map { transaction.migrationNeed(of: $0, to: host) }
        )
        return plan.unplaced.first.map { "no host can take '\($0.name)': it \($0.reason)" }
    }

    func acceptance(_ transaction: RecordTransaction) -> String { "it is being moved" }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        move(name, &record)
        // VMs that must run together move together.
        let group = PlacementRules(record.settings.rules ?? [], hosts: [], racks: []).group(of: name)
        for colocated in group.compactMap(record.vm(_:))
        where colocated.name != name && record.vm(name)?.migration.request != nil {
            if let order = colocated.startOrders.first, order.host != host { move(colocated.name, &record) }
        }
    }

    private func move(_ name: String, _ record: inout PoolRecord) {
        record.update(name) { [version = record.version] entry in
            guard let host, entry.ownership.home != nil, entry.startOrders.isEmpty else {
                entry.migration.request = MoveRequest(host: host)
                entry.migration.movedFrom = nil
                entry.migration.failed = nil
                return
            }
            entry.changeHandovers { [home = entry.ownership.home] in $0.formerHome = home?.host }
            entry.preconditions.checkedFrom = version
            entry.ownership.home = Home(host: host, token: "\(version)")
            entry.desired.homeHost = nil
        }
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        guard let vm = transaction.record.vm(name) else {
            return RequestProgress(.failed, "\(name) is no longer in the pool")
        }
        if source == nil, vm.startOrders.isEmpty, let home = vm.ownership.home?.host, home == host {
            let report = transaction.input.reports[home]
            return report.map { vm.awaitsHome($0, transaction.input.record.version) } == true
                ? RequestProgress(.stalled, "\(name) is not defined on \(transaction.name(home)) yet")
                : RequestProgress(.done, "\(name) is defined on \(transaction.name(home))")
        }
        let group = [vm] + transaction.placedColocatedVMs(of: vm)
        if let moving = group.first(where: { $0.isMoving || $0.startOrders.first?.isRunning == false }) {
            return RequestProgress(.working, "\(moving.name) \(transaction.message(about: moving))")
        }
        let place = vm.startOrders.first?.host
        let stayed = group.first { $0.startOrders.first?.host != host ?? place }
        guard let place, transaction.name(place) != source, stayed == nil else {
            let vm = stayed ?? vm
            let advice = "'holdfast history --steps \(vm.name)' says why"
            return RequestProgress(
                .failed,
                "\(vm.name) has not migrated (\(transaction.message(about: vm))); \(advice)"
            )
        }
        return RequestProgress(.done, "\(name) is running on \(transaction.name(place))")
    }
}

extension CancelMigrationRequest: MasterRequest {
    var subject: String? { name }
    var words: String { "cancel its migration" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        let vm = transaction.record.vm(name)
        guard vm?.migration.request == nil,
            vm?.startOrders.contains(where: { $0.arrival?.stage == .preparing }) != true
        else { return nil }
        return "'\(name)' has no migration that can still be cancelled; 'holdfast vm list' shows where it is"
    }

    func acceptance(_ transaction: RecordTransaction) -> String { "its migration is being cancelled" }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        record.update(name) { $0.cancelMove(.cancelledByOperator) }
    }
}

extension RecordTransaction {
    /// When a VM without an order is started.
    fileprivate var startOutlook: String {
        switch input.liveset.poolState {
        case .active: "it is started on the next free host"
        case .enabling: "it is started once the pool is active; it is still enabling"
        case .disabled: "it is started once the pool is enabled again; it is disabled"
        }
    }
}

extension VMEntry {
    /// An entry with the identity, the settings and the needs of `request`.
    init(_ request: Registration) {
        self.init(
            name: request.name,
            memoryMiB: request.spec.memoryMiB,
            definitionHash: ContentHash.of(request.definition)
        )
        spec = request.spec
        needs = request.needs
    }

    /// Whether the report of the VM's home does not yet show the definition of record `version`.
    func awaitsHome(_ report: ManagerReport, _ version: RecordVersion) -> Bool {
        report.seen < version || report.homes?.unsettled.contains(uuid) == true
    }

    var isMoving: Bool { migration.request != nil || startOrders.contains { $0.arrival != nil } }
}
