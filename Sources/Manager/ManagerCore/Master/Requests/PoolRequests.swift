import ManagerAPI

extension HistoryRequest: MasterRequest {
    var words: String { String(command.prefix(200)) }
    func acceptance(_ transaction: RecordTransaction) -> String { "it is in the history" }
    func apply(to record: inout PoolRecord, by name: String, wallSeconds: Int64) {}
}

extension PoolSettingsChange: MasterRequest {
    var words: String { words(were: nil) }

    func words(before record: PoolRecord) -> String { words(were: record.settings) }

    private func words(were old: RecordSettings?) -> String {
        let parts = [
            settings.isEmpty ? nil : "set " + settings.words(were: old?.texts),
            // Leave out the values, because the address of a receiver may be a secret.
            alerts.map { _ in "change the alerts" },
            rules.map { "set the rule " + $0.map(\.name).joined(separator: ", ") },
            removedRules.map { "remove the rule " + $0.joined(separator: ", ") },
        ]
        let ofHosts = (hosts ?? [:]).sorted { $0.key < $1.key }.map { host, texts in
            "set \(texts.words(were: old.map { $0.hosts?[host]?.texts ?? [:] })) for \(host)"
        }
        return String((parts.compactMap(\.self) + ofHosts).joined(separator: "; ").prefix(400))
    }

    func refusal(_ transaction: RecordTransaction) -> String? {
        valueRefusal(transaction)
            ?? (try? transaction.record.settings.applying(self)).flatMap {
                transaction.refusal(ofPlacement: self, $0)
            }
    }

    fileprivate func valueRefusal(_ transaction: RecordTransaction) -> String? {
        let (present, hostCount) = (transaction.record.settings, transaction.input.liveset.rows.count)
        let goal: RecordSettings
        do throws(SettingError) { goal = try present.applying(self) } catch { return error.description }
        guard let failures = goal.failuresToTolerate, failures != present.failuresToTolerate,
            failures >= hostCount
        else { return nil }
        return "the pool has \(hostCount) hosts: it cannot tolerate \(failures) host failures"
    }

    func addsLoad(to record: PoolRecord) -> Bool {
        rules?.contains(where: \.isRequired) == true || hosts != nil
            || ((try? record.settings.applying(self))?.failuresToTolerate ?? -1)
                > (record.settings.failuresToTolerate ?? -1)
    }

    func acceptance(_ transaction: RecordTransaction) -> String { "changed" }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        record.settings = (try? record.settings.applying(self)) ?? record.settings
        for name in (rules ?? []).filter({ $0.kind == .hosts }).flatMap(\.vms) {
            // The rule replaces the host that was chosen for the next start.
            record.update(name) { if $0.agileObstacle == nil { $0.desired.homeHost = nil } }
        }
    }
}

/// An import adds the VMs that are missing, and changes no others.
extension PoolBackup: MasterRequest {
    var words: String { "import \(vms.count) VMs from a backup" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        let (record, budget) = (transaction.record, transaction.input.budget)
        if let reason = settings.flatMap({ PoolSettingsChange(to: $0).valueRefusal(transaction) }) {
            return reason
        }
        if let defect = settings?.rules?.lazy.compactMap(\.defect).first {
            return "\(defect); nothing was imported"
        }
        let added = vms.filter { !record.has($0) }
        guard !added.isEmpty else { return nil }
        var (index, earlier) = (ClashIndex(record.vms), [String: VMEntry]())
        for request in added {
            let others = index.sharers(of: request.needs).compactMap { earlier[$0] ?? record.vm($0) }
            let entry = VMEntry(request)
            index.add(entry)
            guard record.vm(request.name) == nil, earlier.updateValue(entry, forKey: entry.name) == nil else {
                return "another VM is called '\(request.name)'; rename it; nothing was imported"
            }
            if let reason = request.refusal(among: others, transaction) {
                return "\(request.name): \(reason); nothing was imported"
            }
        }
        let needed = budget.usedBytes(record, adding: added.count, added.map(\.definition))
        guard needed <= budget.newVMBytes else {
            return
                "the pool record would need \(needed) of \(budget.newVMBytes) bytes; \(RecordCapacity.remedy)"
        }
        return nil
    }

    func acceptance(_ transaction: RecordTransaction) -> String {
        vms.allSatisfy(transaction.record.has)
            ? "the pool has all these VMs already; the settings were imported"
            : "imported; the VMs start once every host has reported what it runs; existing VMs were kept"
    }

    func apply(to record: inout PoolRecord, by name: String, wallSeconds: Int64) {
        if let settings {
            PoolSettingsChange(to: settings).apply(to: &record, by: name, wallSeconds: wallSeconds)
        }
        for var mirror in mirrors ?? [] where record.mirror(mirror.path) == nil {
            (mirror.stage, mirror.choice) = (.ready, nil)
            record.setMirror(mirror.path, mirror)
        }
        for vm in vms where !record.has(vm) && record.vm(vm.name) == nil {
            vm.apply(to: &record, by: name, wallSeconds: wallSeconds)
            record.restoredIn = record.version
            record.awaitedHosts = Set((record.awaitedHosts ?? []) + (awaitedHosts ?? [])).sorted()
        }
    }
}

extension PoolShutdownRequest: MasterRequest {
    var words: String { shutdown != nil ? "shut the pool down" : "cancel the pool's shutdown" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        guard let shutdown else {
            let isUnderWay = transaction.record.maintenance?.contains { $0.poolShutdown != nil } == true
            return isUnderWay ? nil : "the pool does not shut down"
        }
        return (5...1200).contains(shutdown.limitSeconds ?? 5) ? nil : "the limit is not in 5s ... 1200s"
    }

    func acceptance(_ transaction: RecordTransaction) -> String {
        shutdown != nil ? "the pool shuts down" : "the shutdown is cancelled, and the VMs start again"
    }

    func apply(to record: inout PoolRecord, by name: String, wallSeconds: Int64) {
        for (row, boot) in boots.sorted(by: { $0.key < $1.key }) where shutdown != nil {
            var own = MaintenanceRequest(host: row, isOn: true)
            own.endingBoot = boot
            own.apply(to: &record, by: name, wallSeconds: wallSeconds)
            record.updateMaintenance(of: row) { $0.poolShutdown = shutdown }
        }
        for former in record.maintenance ?? [] where shutdown == nil && former.poolShutdown != nil {
            record.updateMaintenance(of: former.host) { entry in
                entry.poolShutdown = nil
                guard entry.outlastsBoot else { return entry.isOver = true }
                entry.endingBoot = nil
                entry.outlastsBoot = false
            }
        }
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        guard let shutdown else { return RequestProgress(.done, acceptance(transaction)) }
        if let reason = PoolShutdownRequest(nil).refusal(transaction) {
            return RequestProgress(.failed, reason)
        }
        let wanted = transaction.record.vms.filter { $0.desired.isOn || !$0.startOrders.isEmpty }
        let running = wanted.filter { !$0.startOrders.isEmpty }.map(\.name)
        guard running.isEmpty else {
            let text = "still running: \(running.joined(separator: ", "))"
            return RequestProgress(.working, text, done: wanted.count - running.count, of: wanted.count)
        }
        let next = shutdown.powersOff ? "power off" : "may be shut down"
        return RequestProgress(.done, "all VMs are off; the hosts \(next)")
    }
}
