import AdminProtocol

/// Decides whether an operator's request can be applied to the pool record, and words the answer.
package enum RequestRules {
    /// The answer to a request while high availability is off.
    package static let whileDisabled =
        "high availability is off, so no host acts as master, and VMs and settings of the pool stay as they are;"
        + " 'holdfast pool ha-enable' switches it on"

    /// The answer to `request`; an accepted one is then carried out by `PoolRecord.apply`.
    static func answer(_ request: ManagerRequest, _ transaction: RecordTransaction) -> RequestAnswer {
        let (record, liveset, budgetBytes) = (
            transaction.record, transaction.input.liveset, transaction.input.budgetBytes
        )
        if let name = request.presupposed, record.vm(name) == nil {
            var answer = RequestAnswer(id: request.id, isAccepted: false, text: unknown(name))
            answer.isUnknownVM = true
            return answer
        }
        var refusal: String?
        let accepted: String
        switch request.kind {
        case .register(let wish):
            refusal = refusalOf(wish, on: record, liveset: liveset, budgetBytes: budgetBytes)
            accepted = registeredText(wish, transaction)
        case .set(let settings):
            refusal = valueRefusal(
                order: settings.order,
                delay: settings.startDelaySeconds,
                memory: settings.memoryMiB
            )
            refusal =
                refusal
                ?? record.vm(settings.name).flatMap { DefinitionRules.refusal(settings, of: $0, transaction) }
            accepted = DefinitionRules.acceptance(settings)
        case .start(let name, let host, _):
            refusal = wrongHost(host, liveset)
            accepted = record.vm(name).map { startText($0, on: host, transaction) } ?? ""
        case .stop(let name, let isForced):
            accepted = record.vm(name).map { stopText($0, isForced: isForced, record.settings) } ?? ""
        case .remove(let name):
            refusal = stillOn(name, record, liveset)
            accepted = "removed"
        case .move(let name, let host):
            refusal = MoveRules.refusal(name, to: host, transaction)
            accepted = "it is being moved; 'holdfast vm list' shows where it is"
        case .pool(let wish):
            refusal = refusalOf(wish, liveset)
            accepted = "changed"
        case .maintenance(let wish):
            refusal = MoveRules.refusal(wish, transaction)
            accepted = MoveRules.acceptance(wish, transaction)
        case .restore(let backup):
            refusal = refusalOf(backup, on: record, liveset: liveset, budgetBytes: budgetBytes)
            accepted =
                backup.vms.allSatisfy(record.has)
                ? "the pool has all these VMs already; the settings were imported"
                : "imported; the VMs start once every host has reported what it runs; existing VMs were kept"
        }
        if refusal == nil { refusal = Admission.refusal(of: request, transaction) }
        if let refusal { return RequestAnswer(id: request.id, isAccepted: false, text: refusal) }
        return RequestAnswer(id: request.id, isAccepted: true, text: accepted)
    }

    private static func registeredText(_ wish: Registration, _ transaction: RecordTransaction) -> String {
        // A VM that already runs is neither restarted nor stopped, whatever `isStarted` says.
        if let host = transaction.evidence.hosts(running: VMEntry(wish)).first {
            return "registered; it runs on \(transaction.name(host)) already, and keeps running there"
        }
        return wish.isStarted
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

    private static func stopText(_ entry: VMEntry, isForced: Bool, _ settings: PoolSettings) -> String {
        guard !entry.startOrders.isEmpty else {
            return entry.isWantedOn ? "it does not run, and is not started any more" : "it is off already"
        }
        if isForced { return "it is being stopped by force and stays off" }
        return "it is asked to stop, is stopped after \(settings.stopGraceSeconds) s, and stays off"
    }

    package static func unknown(_ name: String) -> String {
        "there is no VM '\(name)' in the pool; 'holdfast vm list' shows all"
    }

    static func wrongHost(_ host: Int?, _ liveset: LivesetSnapshot) -> String? {
        guard let host, !liveset.hasHost(host) else { return nil }
        return "there is no host in row \(host); the pool has \(liveset.rows.count)"
    }

    private static func refusalOf(_ wish: PoolSettingsChange, _ liveset: LivesetSnapshot) -> String? {
        if let failures = wish.failuresToTolerate, failures >= liveset.rows.count {
            return "the pool has \(liveset.rows.count) hosts: it cannot tolerate \(failures) host failures"
        }
        if let moves = wish.parallelMoves, !(1...32).contains(moves) {
            return "parallel-moves = \(moves) is not in 1 ... 32"
        }
        if let limit = wish.migrationLimitSeconds, !(5...7200).contains(limit) {
            return "migration-limit = \(limit) s is not in 5 s ... 120 min"
        }
        if let limit = wish.storageLossSeconds, !(0...86_400).contains(limit) {
            return "on-guest-storage-loss = \(limit) s is not in 0 ... 86400 s"
        }
        if let path = wish.guestStateDirectory, !path.isEmpty, !path.hasPrefix("/") || path.utf8.count > 1024
        {
            return "guest-state-directory must be an absolute path of at most 1024 bytes"
        }
        if let grace = wish.stopGraceSeconds, !(1...1200).contains(grace) {
            return "stop-grace = \(grace) s is not in 1 s ... 20 min"
        }
        return nil
    }

    private static func refusalOf(
        _ backup: PoolBackup,
        on record: PoolRecord,
        liveset: LivesetSnapshot,
        budgetBytes: Int
    ) -> String? {
        if let reason = refusalOf(backup.settings, liveset) { return reason }
        let added = backup.vms.filter { !record.has($0) }
        guard !added.isEmpty else { return nil }
        var others = record.vms
        for wish in added {
            defer { others.append(VMEntry(wish)) }
            guard !others.contains(where: { $0.name == wish.name }) else {
                return "another VM is called '\(wish.name)'; rename it; nothing was imported"
            }
            let values = valueRefusal(
                order: wish.order,
                delay: wish.startDelaySeconds,
                memory: wish.memoryMiB
            )
            if let reason = identityRefusal(wish, others) ?? wrongHost(wish.host, liveset) ?? values {
                return "\(wish.name): \(reason); nothing was imported"
            }
        }
        let texts = Set(added.map(\.definition)).union(record.definitions.values)
        let needed = DefinitionRules.usedBytes(record.vms.count + added.count, texts)
        guard needed <= budgetBytes else {
            return "the pool record would need \(needed) of \(budgetBytes) bytes; \(DefinitionRules.moreRoom)"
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
        _ wish: Registration,
        on record: PoolRecord,
        liveset: LivesetSnapshot,
        budgetBytes: Int
    ) -> String? {
        if record.vm(wish.name) != nil {
            return
                "there is a VM '\(wish.name)' already; change it with 'holdfast vm set', or remove it first"
        }
        if let reason = identityRefusal(wish, record.vms) ?? wrongHost(wish.host, liveset) { return reason }
        if let reason = valueRefusal(order: wish.order, delay: wish.startDelaySeconds, memory: wish.memoryMiB)
        {
            return reason
        }
        let texts = Set(record.definitions.values)
        let used = DefinitionRules.usedBytes(record.vms.count, texts)
        let needed = DefinitionRules.usedBytes(record.vms.count + 1, texts.union([wish.definition]))
        guard needed <= budgetBytes else {
            return
                "the pool record is full: \(used) of \(budgetBytes) bytes are used and '\(wish.name)' needs"
                + " \(needed - used); remove VMs, or \(DefinitionRules.moreRoom)"
        }
        return nil
    }

    private static func identityRefusal(_ wish: Registration, _ others: [VMEntry]) -> String? {
        if let reason = DefinitionRules.nameRefusal(wish.name, wish.needs) ?? wish.policy?.refusal {
            return reason
        }
        return DefinitionRules.lengthRefusal(wish.definition) ?? DefinitionRules.memoryRefusal(
            wish.memoryMiB,
            wish.needs
        ) ?? DefinitionRules.clash(wish.needs, with: others)
    }

    private static func valueRefusal(order: Int?, delay: Int?, memory: Int?) -> String? {
        if let order, !(-1...1_000_000).contains(order) { return "order = \(order) is not in -1 ... 1000000" }
        if let delay, !(0...3600).contains(delay) { return "start-delay = \(delay) s is not in 0 ... 3600 s" }
        if let memory, !(1...(64 << 20)).contains(memory) {
            return "memory = \(memory) MiB is not in 1 MiB ... 64 TiB"
        }
        return nil
    }
}
