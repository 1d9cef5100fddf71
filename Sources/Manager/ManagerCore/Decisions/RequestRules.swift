import DaemonAPI
import ManagerAPI

/// Decides whether an operator's request can be applied to the pool record, and words the answer.
package enum RequestRules {
    /// The answer to a request while high availability is off.
    package static let whileDisabled =
        "high availability is off, so no host acts as master, and VMs and settings of the pool stay as they are;"
        + " 'holdfast pool ha-enable' switches it on"

    /// The answer to `request`; an accepted one is then carried out by `PoolRecord.apply`.
    static func answer(_ request: HostRequest, _ transaction: RecordTransaction) -> HostAnswer {
        let (record, liveset, budget) = (
            transaction.record, transaction.input.liveset, transaction.input.budget
        )
        if let name = request.presupposed, record.vm(name) == nil {
            var answer = HostAnswer(id: request.id, isAccepted: false, text: unknown(name))
            answer.isUnknownVM = true
            return answer
        }
        var refusal: String?
        let accepted: String
        switch request.kind {
        case .register(let requested):
            refusal = refusalOf(requested, on: record, liveset: liveset, budget: budget)
            accepted = registeredText(requested, transaction)
        case .set(let settings):
            refusal = record.vm(settings.name).flatMap {
                DefinitionRules.refusal(settings, of: $0, transaction)
            }
            accepted = DefinitionRules.acceptance(settings)
        case .start(let name, let host, let overrides):
            refusal =
                wrongHost(host, liveset)
                ?? record.vm(name).flatMap { transaction.refusal(toStart: $0, on: host, overrides) }
            accepted = record.vm(name).map { startText($0, on: host, transaction) } ?? ""
        case .stop(let name, let isForced):
            accepted = record.vm(name).map { stopText($0, isForced: isForced, record.settings) } ?? ""
        case .remove(let name):
            refusal = stillOn(name, record, liveset)
            accepted = "removed"
        case .move(let name, let host):
            refusal = MoveRules.refusal(name, to: host, transaction)
            accepted = "it is being moved"
        case .pool(let requested):
            refusal =
                refusalOf(requested, record.settings, liveset)
                ?? (try? record.settings.applying(requested)).flatMap {
                    transaction.refusal(ofPlacement: requested, $0)
                }
            accepted = "changed"
        case .maintenance(let requested):
            refusal = MoveRules.refusal(requested, transaction)
            accepted = MoveRules.acceptance(requested, transaction)
        case .unknown(let name):
            refusal = HostRequest.refusal(ofUnknown: name, by: liveset.name(liveset.own))
            accepted = ""
        case .restore(let backup) where backup.hostsOff != nil:
            accepted = "imported VMs no longer wait for that host"
        case .task:
            refusal = "hosts answer this request themselves"
            accepted = ""
        case .restore(let backup):
            refusal = refusalOf(backup, on: record, liveset: liveset, budget: budget)
            accepted =
                backup.vms.allSatisfy(record.has)
                ? "the pool has all these VMs already; the settings were imported"
                : "imported; the VMs start once every host has reported what it runs; existing VMs were kept"
        }
        if refusal == nil { refusal = Admission.refusal(of: request, transaction) }
        if let refusal { return HostAnswer(id: request.id, isAccepted: false, text: refusal) }
        return HostAnswer(id: request.id, isAccepted: true, text: accepted)
    }

    private static func registeredText(_ request: Registration, _ transaction: RecordTransaction) -> String {
        // A VM that already runs is neither restarted nor stopped, whatever `isStarted` says.
        if let host = transaction.evidence.hosts(running: VMEntry(request)).first {
            return "registered; it runs on \(transaction.name(host)) already, and keeps running there"
        }
        return request.isStarted
            ? "registered; \(startText(transaction.input.liveset))" : "registered; it is off"
    }

    private static func startText(_ liveset: LivesetSnapshot) -> String {
        switch liveset.poolState {
        case .active: "it is started on the next free host"
        case .enabling: "it is started once the pool is active; it is still enabling"
        case .disabled: "it is started once the pool is enabled again; it is disabled"
        }
    }

    private static func startText(_ entry: VMEntry, on host: Int?, _ transaction: RecordTransaction) -> String
    {
        guard let startOrder = entry.startOrders.first else { return startText(transaction.input.liveset) }
        let place = transaction.name(startOrder.host)
        guard entry.isWantedOn else {
            return "it is still being stopped on \(place), and is started again after that"
        }
        let deed =
            startOrder.isRunning ? "it runs on \(place) already" : "it is being started on \(place) already"
        guard let host, host != startOrder.host else { return deed }
        return "\(deed); 'holdfast vm migrate \(entry.name) --host \(transaction.name(host))' moves it"
    }

    private static func stopText(_ entry: VMEntry, isForced: Bool, _ settings: RecordSettings) -> String {
        guard !entry.startOrders.isEmpty else {
            return entry.isWantedOn ? "it does not run, and is not started any more" : "it is off already"
        }
        if isForced { return "it is being stopped by force and stays off" }
        return "it is asked to stop, is stopped after \(settings.stopGraceSeconds) s, and stays off"
    }

    package static func unknown(_ name: String) -> String {
        "there is no VM '\(name)' in the pool; 'holdfast vm list' shows all, and 'holdfast vm protect' adds one"
    }

    static func wrongHost(_ host: Int?, _ liveset: LivesetSnapshot) -> String? {
        guard let host, !liveset.hasHost(host) else { return nil }
        return "there is no host in row \(host); the pool has \(liveset.rows.count)"
    }

    private static func refusalOf(
        _ change: PoolSettingsChange,
        _ present: RecordSettings,
        _ liveset: LivesetSnapshot
    )
        -> String?
    {
        let goal: RecordSettings
        do throws(SettingError) { goal = try present.applying(change) } catch { return error.description }
        guard let failures = goal.failuresToTolerate, failures != present.failuresToTolerate,
            failures >= liveset.rows.count
        else { return nil }
        return "the pool has \(liveset.rows.count) hosts: it cannot tolerate \(failures) host failures"
    }

    private static func refusalOf(
        _ backup: PoolBackup,
        on record: PoolRecord,
        liveset: LivesetSnapshot,
        budget: RecordBudget
    ) -> String? {
        if let goal = backup.settings,
            let reason = refusalOf(PoolSettingsChange(to: goal), record.settings, liveset)
        {
            return reason
        }
        if let defect = backup.settings?.rules?.lazy.compactMap(\.defect).first {
            return "\(defect); nothing was imported"
        }
        let added = backup.vms.filter { !record.has($0) }
        guard !added.isEmpty else { return nil }
        var (index, earlier) = (ClashIndex(record.vms), [String: VMEntry]())
        for request in added {
            let others = index.sharers(of: request.needs).compactMap { earlier[$0] ?? record.vm($0) }
            let entry = VMEntry(request)
            index.add(entry)
            guard record.vm(request.name) == nil, earlier.updateValue(entry, forKey: entry.name) == nil else {
                return "another VM is called '\(request.name)'; rename it; nothing was imported"
            }
            if let reason = identityRefusal(request, others) ?? wrongHost(request.host, liveset) {
                return "\(request.name): \(reason); nothing was imported"
            }
        }
        let needed = budget.usedBytes(record, adding: added.count, added.map(\.definition))
        guard needed <= budget.newVMBytes else {
            return
                "the pool record would need \(needed) of \(budget.newVMBytes) bytes; \(RecordRoom.remedy)"
        }
        return nil
    }

    private static func stillOn(_ name: String, _ record: PoolRecord, _ liveset: LivesetSnapshot) -> String? {
        guard let entry = record.vm(name) else { return nil }
        if entry.isWantedOn { return "'\(name)' is on; stop it first: holdfast vm stop \(name)" }
        guard let startOrder = entry.startOrders.first else { return nil }
        return "'\(name)' may still run on \(liveset.name(startOrder.host)); wait until it has stopped"
    }

    private static func refusalOf(
        _ request: Registration,
        on record: PoolRecord,
        liveset: LivesetSnapshot,
        budget: RecordBudget
    ) -> String? {
        if record.vm(request.name) != nil {
            return
                "there is a VM '\(request.name)' already; change it with 'holdfast vm set', or remove it first"
        }
        if let reason = identityRefusal(request, record.vms) ?? wrongHost(request.host, liveset) {
            return reason
        }
        let needed = budget.usedBytes(record, adding: 1, [request.definition])
        guard needed <= budget.newVMBytes else {
            let used = budget.usedBytes(record)
            return
                "the pool record is full: \(used) of \(budget.newVMBytes) bytes are used and '\(request.name)' needs"
                + " \(needed - used); remove VMs, or \(RecordRoom.remedy)"
        }
        return nil
    }

    private static func identityRefusal(_ request: Registration, _ others: [VMEntry]) -> String? {
        DefinitionRules.nameRefusal(request.name, request.needs) ?? request.spec.refusal
            ?? DefinitionRules.driverRefusal(request.spec, of: request.name, request.needs)
            ?? DefinitionRules.lengthRefusal(request.definition)
            ?? DefinitionRules.memoryRefusal(request.spec.memoryMiB, request.needs)
            ?? DefinitionRules.clash(request.needs, with: others)
    }
}
