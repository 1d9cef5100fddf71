import AdminProtocol

/// Decides whether an operator's request can be applied to the pool record, and words the answer.
package enum RequestRules {
    /// The answer to a request while high availability is off.
    package static let whileDisabled =
        "high availability is off, so no host acts as master, and VMs and settings of the pool stay as they are;"
        + " 'holdfast pool ha-enable' switches it on"

    /// The longest definition, in bytes.
    static let definitionLimitBytes = 64 << 10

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
            accepted = "changed; a running VM keeps the memory it started with"
        case .start(let name, let host):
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
                "imported; the VMs start once every host has reported what it runs; existing VMs were kept"
        }
        if refusal == nil { refusal = Admission.refusal(of: request, transaction) }
        if let refusal { return RequestAnswer(id: request.id, isAccepted: false, text: refusal) }
        return RequestAnswer(id: request.id, isAccepted: true, text: accepted)
    }

    private static func registeredText(_ wish: Registration, _ transaction: RecordTransaction) -> String {
        // A VM that already runs is neither restarted nor stopped, whatever `isStarted` says.
        if let host = transaction.evidence.hosts(running: wish.name).first {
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
        guard let host, !liveset.hosts.indices.contains(host) else { return nil }
        return "there is no host in row \(host); the pool has \(liveset.hosts.count)"
    }

    private static func refusalOf(_ wish: PoolSettingsChange, _ liveset: LivesetSnapshot) -> String? {
        if let failures = wish.failuresToTolerate, failures >= liveset.hosts.count {
            return "the pool has \(liveset.hosts.count) hosts: it cannot tolerate \(failures) host failures"
        }
        if let moves = wish.parallelMoves, !(1...32).contains(moves) {
            return "parallel-moves = \(moves) is not in 1 ... 32"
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
        for wish in backup.vms where record.vm(wish.name) == nil {
            let values = valueRefusal(
                order: wish.order,
                delay: wish.startDelaySeconds,
                memory: wish.memoryMiB
            )
            if let reason = nameRefusal(wish.name) ?? wrongHost(wish.host, liveset) ?? values {
                return "\(wish.name): \(reason); nothing was imported"
            }
        }
        let texts = Set(backup.vms.map(\.definition)).union(record.definitions.values)
        let needed = usedBytes(record.vms.count + backup.vms.count, texts)
        guard needed <= budgetBytes else {
            return "the pool record would need \(needed) of \(budgetBytes) bytes; format a larger statefile"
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
        if let reason = nameRefusal(wish.name) { return reason }
        if record.vm(wish.name) != nil {
            return
                "there is a VM '\(wish.name)' already; change it with 'holdfast vm set', or remove it first"
        }
        if let reason = wrongHost(wish.host, liveset) { return reason }
        if let reason = valueRefusal(order: wish.order, delay: wish.startDelaySeconds, memory: wish.memoryMiB)
        {
            return reason
        }
        let bytes = wish.definition.utf8.count
        guard bytes <= definitionLimitBytes else {
            return "the definition has \(bytes) bytes, at most \(definitionLimitBytes) are taken"
        }
        let texts = Set(record.definitions.values)
        let used = usedBytes(record.vms.count, texts)
        let needed = usedBytes(record.vms.count + 1, texts.union([wish.definition]))
        guard needed <= budgetBytes else {
            return
                "the pool record is full: \(used) of \(budgetBytes) bytes are used and '\(wish.name)' needs"
                + " \(needed - used); remove VMs or format a larger statefile"
        }
        return nil
    }

    /// What one VM takes in the compressed record besides its definition, at most.
    private static let entryBytes = 512

    /// Definitions are much alike, and compressed together.
    private static func usedBytes(_ vmCount: Int, _ definitions: Set<String>) -> Int {
        let text = definitions.sorted().joined(separator: "\n")
        return vmCount * entryBytes + BlockCompression.compress(Array(text.utf8)).count
    }

    private static func nameRefusal(_ name: String) -> String? {
        let letters = Set("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-")
        let isGood =
            (1...64).contains(name.count) && name.allSatisfy(letters.contains)
            && !".-".contains(name.first ?? ".")
        return isGood
            ? nil
            : "'\(name)' is not a valid VM name: 1 to 64 letters, digits, '.', '_' or '-',"
                + " not beginning with '.' or '-'"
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
