import FailoverPlanner
import ManagerAPI
import PoolModel

extension SavedPool {
    /// The pool as the planner sees it, made from the record and what the hosts report.
    package init(
        _ record: PoolRecord,
        liveset: LivesetSnapshot,
        reports: [Int: ManagerReport],
        silent: Set<Int> = []
    ) {
        var input = DecisionInput(
            liveset: liveset,
            record: record,
            reports: reports,
            now: .distantPast,
            wallSeconds: 0
        )
        input.silent = silent
        let transaction = RecordTransaction(input)
        let evidence = transaction.evidence
        var hosts = liveset.hosts.indices.map { row in
            let report = evidence.report(of: row)
            // If all hosts lack the statefile, plan for the time when it is back.
            let isAble =
                report?.hypervisor?.isDown != true
                && (liveset.storageLive.isEmpty || liveset.storageLive.contains(row) && !silent.contains(row))
            var host = Host(
                id: liveset.name(row),
                memoryTotalBytes: (report?.totalMiB ?? 0) << 20,
                // No overhead on a usable host: its report omits the host's own memory ([manager] memory).
                memoryOverheadBytes: isAble ? 0 : (report?.totalMiB ?? 0) << 20,
                enabled: !record.isInMaintenance(row),
                live: report != nil
            )
            host.rack = record.settings.hosts?[host.id]?.rack
            return host
        }
        var vms: [VM] = []
        for entry in record.vms {
            let vm = VM(entry, transaction)
            vms.append(vm)
            let servers =
                transaction.fitness.diskServers(of: entry)
                + [transaction.fitness.statefileServer].compactMap(\.self)
            for row in Set(servers) where vm.isProtected {
                hosts[row].dependants = (hosts[row].dependants ?? []) + [vm.id]
            }
            // A VM that moves takes its memory on both hosts.
            for startOrder in entry.startOrders.dropFirst() where hosts.indices.contains(startOrder.host) {
                hosts[startOrder.host].memoryOverheadBytes += vm.sizeBytes
            }
        }
        // Guests that the record does not know take memory anyway, and a guest keeps the memory that it
        // started with.
        for row in hosts.indices {
            for guest in evidence.report(of: row)?.running ?? [] {
                let counted = record.vm(of: guest).map { $0.spec.memoryMiB + ($0.needs?.overheadMiB ?? 0) }
                hosts[row].memoryOverheadBytes += max(0, guest.memoryMiB - (counted ?? 0)) << 20
            }
        }
        self.init(hosts: liveset.rows.map { hosts[$0] }, vms: vms)
        rules = transaction.fitness.rules.rules.isEmpty ? nil : transaction.fitness.rules.rules
    }
}

extension SavedPool.VM {
    fileprivate init(_ entry: VMEntry, _ transaction: RecordTransaction) {
        let (liveset, evidence, fitness) = (
            transaction.input.liveset, transaction.evidence, transaction.fitness
        )
        let startOrder = entry.startOrders.first
        let guest = evidence.guest(of: entry)
        let migrationBlocker = entry.preconditions.holds.reason ?? fitness.tie(of: entry)?.description
        self.init(
            id: entry.name,
            memoryBytes: entry.spec.memoryMiB << 20,
            overheadBytes: (entry.needs?.overheadMiB ?? 0) << 20,
            residentOn: startOrder.map { liveset.name($0.host) },
            haRestartPriority: entry.spec.priority,
            haAlwaysRun: entry.desired.isOn,
            agile: migrationBlocker == nil,
            agileObstacle: migrationBlocker,
            order: entry.spec.order,
            startDelay: entry.spec.startDelaySeconds,
            powerState: startOrder == nil ? .halted : guest?.state == .paused ? .paused : .running,
            storages: [],
            networks: []
        )
        guard entry.desired.isOn else {
            migrationObstacle = startOrder.map { _ in "it is being stopped" }
            return
        }
        for row in liveset.rows {
            // Leave out obstacles that come from placement rules; the planner reads the rules itself.
            if fitness.rules.obstacle(to: id, on: row) == nil, let reason = fitness.obstacle(entry, on: row) {
                obstacles = (obstacles ?? [:]).merging([liveset.name(row): reason.description]) { $1 }
            }
            if fitness.deadUplink(of: entry, on: row) != nil {
                avoided = (avoided ?? []) + [liveset.name(row)]
            }
            if fitness.arrivalWarning(entry, on: row) != nil {
                unreceiving = (unreceiving ?? []) + [liveset.name(row)]
            }
        }
        migrationObstacle =
            transaction.migrationObstacle(of: entry)?.description
            ?? transaction.job(of: entry).map { "it has \($0)" }
    }
}
