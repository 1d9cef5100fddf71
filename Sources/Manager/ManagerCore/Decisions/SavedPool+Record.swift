import ManagerAPI
import PoolModel

extension SavedPool {
    /// The pool as the planner sees it, made from the record and what the hosts report.
    package init(_ record: PoolRecord, liveset: LivesetSnapshot, reports: [Int: AgentReport]) {
        let evidence = Evidence(liveset: liveset, reports: reports)
        let fitness = HostFitness(reports, hostCount: liveset.hosts.count)
        let needs = PoolNeeds(record)
        var hosts = liveset.hosts.indices.map { row in
            let report = evidence.report(of: row)
            let gaps = fitness.gaps(of: row)
            func all(_ wanted: Set<String>, but missing: [String]) -> [String]? {
                missing.isEmpty ? nil : wanted.subtracting(missing).sorted()
            }
            return Host(
                id: liveset.name(row),
                memoryTotalBytes: (report?.totalMiB ?? 0) << 20,
                // The host's own memory is no part of what its manager reports ([manager] memory).
                memoryOverheadBytes: 0,
                enabled: !record.isInMaintenance(row),
                live: report != nil,
                cpuCount: fitness.cpuCount(of: row),
                cpuModels: all(needs.cpuModels, but: gaps.cpuModels),
                storages: all(needs.storages, but: gaps.storages),
                networks: all(needs.networks, but: gaps.networks)
            )
        }
        var vms: [VM] = []
        for entry in record.vms {
            var vm = VM(entry, liveset, evidence)
            for row in liveset.rows {
                guard
                    let reason = fitness.firmwareObjection(entry, on: row) ?? fitness.warning(entry, on: row)
                else { continue }
                vm.obstacles = (vm.obstacles ?? [:]).merging([liveset.name(row): reason]) { $1 }
            }
            vms.append(vm)
            // A VM that moves takes its memory on both hosts.
            for startOrder in entry.startOrders.dropFirst() where hosts.indices.contains(startOrder.host) {
                hosts[startOrder.host].memoryOverheadBytes += vm.sizeBytes
            }
        }
        // Guests that the record does not know take memory anyway.
        for row in hosts.indices {
            for guest in evidence.report(of: row)?.running ?? [] where record.vm(of: guest) == nil {
                hosts[row].memoryOverheadBytes += guest.memoryMiB << 20
            }
        }
        self.init(hosts: liveset.rows.map { hosts[$0] }, vms: vms)
    }
}

extension SavedPool.VM {
    fileprivate init(_ entry: VMEntry, _ liveset: LivesetSnapshot, _ evidence: Evidence) {
        let startOrder = entry.startOrders.first
        let guest = evidence.guest(of: entry)
        let migrationBlocker = entry.doubt ?? entry.agileObstacle ?? guest?.migrationBlocker
        self.init(
            id: entry.name,
            memoryBytes: entry.spec.memoryMiB << 20,
            overheadBytes: (entry.needs?.overheadMiB ?? 0) << 20,
            residentOn: startOrder.map { liveset.name($0.host) },
            haRestartPriority: entry.spec.priority.rawValue,
            haAlwaysRun: entry.isWantedOn,
            agile: migrationBlocker == nil,
            agileObstacle: migrationBlocker,
            order: entry.spec.order,
            startDelay: entry.spec.startDelaySeconds,
            powerState: startOrder == nil ? "Halted" : guest?.state == .paused ? "Paused" : "Running",
            antiAffinityGroup: entry.spec.antiAffinityGroup,
            affinity: entry.spec.affinity.map(liveset.name),
            cpuCount: entry.needs?.cpuCount,
            cpuModel: entry.needs?.cpuModel,
            storages: entry.isWantedOn ? entry.needs?.storages ?? [] : [],
            networks: entry.needs?.networks ?? []
        )
    }
}
