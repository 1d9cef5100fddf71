import DaemonAPI
import Health
import ManagerAPI

extension MaintenanceRequest: MasterRequest {
    var words: String {
        let deed =
            rebootsFrom != nil ? "reboot" : endingBoot != nil ? "shut down" : "begin the maintenance of"
        return "\(isOn ? deed : "end the maintenance of") \(hostName ?? "a host")"
    }

    func refusal(_ transaction: RecordTransaction) -> String? {
        let liveset = transaction.input.liveset
        if let reason = RequestRules.wrongHost(host, liveset) { return reason }
        let name = transaction.name(host)
        // Never refuse a shutdown; it happens in any case.
        guard isOn, endingBoot == nil else { return nil }
        if rebootsFrom != nil, let reason = transaction.reasonNotToReboot(besides: nil) {
            return "\(name) is not rebooted: \(reason)"
        }
        // Refuse if a sequence owns the maintenance: the pool would end it while this operator relies on it.
        if let entry = transaction.record.maintenance(of: host), !entry.isOver,
            let running = transaction.record.sequence,
            entry.rebootsFrom != nil
                || entry.staysMember && !staysMember && running.outcome == nil
        {
            return
                "\(name) is in maintenance for '\(running.request.title)' of \(running.by), and returns by itself;"
                + " nothing was changed. Ask again when it is back"
        }
        guard !transaction.record.isInMaintenance(host) else { return nil }
        guard transaction.isActive else { return "the pool is \(liveset.poolState.rawValue), not active" }
        guard liveset.members[host] != nil else {
            return "\(name) is not a member of the pool: there is nothing to take out of it"
        }
        let others = liveset.members.keys.filter {
            $0 != host && transaction.targetObstacle($0) == nil
        }
        guard !others.isEmpty else { return "no other host could take the VMs of \(name)" }
        if !ignoresDuty, let obstacle = transaction.dutyObstacle(toStopping: host) {
            return "\(obstacle). \(StorageDuty.remedy)"
        }
        if let obstacle = transaction.mirrorObstacle(toStopping: host) {
            return "\(obstacle). Repair the other copy, or stop that VM; see 'holdfast mirror list'"
        }
        if !ignoresDuty, let storage = transaction.servedStorage(of: host) {
            return
                "\(name) serves \(storage), so it must stay on; nothing was changed. Move that storage first, or use"
                + " 'holdfast host maintenance on --ignore-storage' for work that leaves it running"
        }
        let stuck = Evacuation(of: host, transaction, restarts: restarts).stuck
        guard stuck.isEmpty else {
            let words = stuck.map { "\($0.vm) (\($0.reason ?? "no host takes it"))" }
            return
                "\(name) cannot be emptied: \(words.joined(separator: "; ")). Stop these VMs or free capacity, then"
                + " ask again"
                + (restarts
                    ? ""
                    : "; --restart shuts down what cannot migrate, and starts it elsewhere or when \(name) is back")
        }
        return nil
    }

    func delay(_ transaction: RecordTransaction) -> String? {
        guard rebootsFrom != nil, transaction.obstacleToReboots(besides: nil) == nil else { return nil }
        return transaction.silentHypervisor(besides: nil).map {
            "the reboot of \(transaction.name(host)) waits: \($0)"
        }
    }

    func addsLoad(to record: PoolRecord) -> Bool {
        isOn && endingBoot == nil && !record.isInMaintenance(host)
    }

    func acceptance(_ transaction: RecordTransaction) -> String {
        let name = transaction.name(host)
        if endingBoot != nil { return "\(name) is being emptied for its shutdown" }
        guard isOn else {
            return transaction.record.maintenance(of: host) == nil
                ? "\(name) is not in maintenance"
                : "the maintenance of \(name) is over; it joins the pool again"
        }
        guard !transaction.record.isInMaintenance(host) else {
            return "\(name) is in maintenance already"
        }
        let vms = transaction.record.vms(toLeave: host)
        let staying = restarts ? vms.filter { transaction.isConfined($0, to: host) }.map(\.name) : []
        let count = vms.count - staying.count
        let notChecked = transaction.input.reports[host]?.facts?.storageDuty?.notChecked
        let moves = count == 1 ? "1 VM moves to another host" : "\(count) VMs move to other hosts"
        return "\(name) is in maintenance: \(moves), then it leaves the pool and may be switched off"
            + (staying.isEmpty ? "" : "; down until it is back: \(PlainWords.list(staying))")
            + (notChecked.map { "; \($0)" } ?? "")
    }

    func apply(to record: inout PoolRecord, by name: String, wallSeconds: Int64) {
        for vm in record.vms(toLeave: host) { record.update(vm.name) { $0.migration.failed = nil } }
        if endingBoot != nil, record.maintenance(of: host)?.isOver == false {
            return record.updateMaintenance(of: host) { entry in
                if entry.lastBoot == nil { entry.outlastsBoot = true }
                entry.endingBoot = endingBoot
            }
        }
        guard isOn else {
            return record.updateMaintenance(of: host) {
                ($0.isOver, $0.staysEmpty) = (true, !movesBack)
            }
        }
        var entry = Maintenance(host: host, by: name, wallSeconds: wallSeconds)
        entry.endingBoot = endingBoot
        entry.staysMember = staysMember
        entry.restarts = restarts
        entry.ignoresDuty = ignoresDuty
        entry.rebootsFrom = rebootsFrom
        record.maintenance = (record.maintenance ?? []).filter { $0.host != host } + [entry]
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        let (name, liveset) = (transaction.name(host), transaction.input.liveset)
        guard rebootsFrom == nil else { return rebootProgress(transaction) }
        guard !isOn else { return evacuationProgress(transaction) }
        // Check the host's own phase too: the view of a host that has left still shows the old pool.
        let facts = transaction.input.reports[host]?.facts
        guard liveset.isMember, liveset.members[host] != nil, facts == nil || facts?.phase == .member else {
            return RequestProgress(.stalled, "\(name) has not joined yet")
        }
        let returning = movesBack ? "; its VMs move back now" : ""
        return RequestProgress(.done, "\(name) has joined the pool again" + returning)
    }

    private func rebootProgress(_ transaction: RecordTransaction) -> RequestProgress {
        let (name, report) = (transaction.name(host), transaction.input.reports[host])
        guard report?.boot != rebootsFrom else {
            var progress = evacuationProgress(transaction)
            progress.message = "\(name): \(progress.message)"
            guard progress.state == .done else { return progress }
            let wait = transaction.reasonNotToReboot(besides: host).map {
                "the reboot of \(name) waits: \($0)"
            }
            return RequestProgress(.working, report?.facts?.taskProgress ?? wait ?? "\(name) reboots")
        }
        let wait = transaction.record.maintenance(of: host).map { _ in "has not joined yet" }
        if let reason = wait ?? transaction.ailment(of: host) ?? transaction.dutyObstacle(toStopping: host) {
            return RequestProgress(.working, "\(name) has booted, and the pool waits: \(reason)")
        }
        let away = transaction.record.vms.filter { vm in
            vm.migration.request == MoveRequest(host: host, isReturn: true)
                && transaction.migrationBlocker(of: vm) == nil
                || vm.startOrders.contains { $0.host == host && !$0.isRunning }
                || vm.needsStart && vm.release?.cause == .moved && vm.release?.host == host
        }
        if let vm = away.first(where: transaction.hasGivenUp) {
            return RequestProgress(
                .failed,
                "\(vm.name) does not return to \(name): \(vm.migration.failed?.cause.description ?? "")"
            )
        }
        if let vm = away.first {
            return RequestProgress(
                .working,
                "\(name) gets its VMs back; \(vm.name) \(transaction.message(about: vm))"
            )
        }
        return RequestProgress(.done, "\(name) has rebooted")
    }

    private func evacuationProgress(_ transaction: RecordTransaction) -> RequestProgress {
        let report = transaction.evacuation(of: host)
        guard report.isInMaintenance else {
            return RequestProgress(.failed, "somebody has ended the maintenance of \(report.host)")
        }
        if report.steps.isEmpty, report.heldVMs?.isEmpty == true, !report.isMember || staysMember {
            return RequestProgress(
                .done,
                "\(report.host) is empty" + (report.isMember ? "" : " and has left")
            )
        }
        if !restarts, let step = report.steps.first(where: { $0.isGivenUp }),
            !report.steps.contains(where: \.isMoving)
        {
            let text =
                "\(step.vm) does not migrate: \(step.failure ?? ""). \(report.host) stays in maintenance."
                + " Remove the cause"
                + (rebootsFrom == nil ? "" : ", run 'holdfast host maintenance off \(report.host)'")
                + " and repeat the command,"
                + " or add --restart to shut the VM down and restart it elsewhere"
            return RequestProgress(.failed, text)
        }
        let moved = transaction.record.vms.count {
            $0.migration.movedFrom == host && !$0.startOrders.contains { $0.host == host }
        }
        let total = moved + report.steps.count
        let remarks = report.steps.isEmpty ? ["leaving the pool"] : report.steps.compactMap(\.remark)
        let text = (["\(moved) of \(total) VMs moved"] + remarks).joined(separator: "; ")
        return RequestProgress(.working, text, done: moved, of: total)
    }
}

extension RecordTransaction {
    /// Why a member is not healthy, as a sentence about it; nil if it is.
    fileprivate func ailment(of host: Int) -> String? {
        let facts = input.reports[host]?.facts
        let lacked = record.vms.lazy.filter { $0.migration.request?.host == host }.compactMap {
            fitness.obstacle($0, on: host)
        }
        // Count only members as unheard; the next step finds another host's failure.
        let unheard = input.liveset.members.keys.sorted().map(name).first {
            facts?.unheard.contains($0) == true
        }
        let behind = record.vms.lazy.flatMap(fitness.mirrors).first {
            $0.mirror.hosts.contains(name(host)) && $0.state != .current
        }
        if let behind { return "a mirror of \(behind.mirror.vm) is \(behind.state): \(behind.words)" }
        return (targetObstacle(host) ?? (isMakingFirstChecks(host) ? .firstChecks : nil))?.description
            ?? facts?.conditions?.first?.message(for: "")
            ?? unheard.map { "does not hear \($0)" } ?? lacked.first?.description
    }

    /// Why no host may be rebooted now; nil if the pool is whole, apart from the host whose turn it is.
    fileprivate func reasonNotToReboot(besides host: Int?) -> String? {
        obstacleToReboots(besides: host) ?? silentHypervisor(besides: host)
    }

    /// A reason that the reboots wait out: libvirt can pause for seconds, above all around a migration.
    fileprivate func silentHypervisor(besides host: Int?) -> String? {
        let row = input.liveset.rows.first { $0 != host && targetObstacle($0) == .hypervisorDown }
        return row.map { "\(name($0)) \(HostObstacle.hypervisorDown); if this lasts, try 'virsh list' there" }
    }

    /// A reason that ends the reboots.
    fileprivate func obstacleToReboots(besides host: Int?) -> String? {
        for row in input.liveset.rows where row != host {
            if let reason = targetObstacle(row), reason != .hypervisorDown { return "\(name(row)) \(reason)" }
        }
        let down = record.vms.first { vm in
            vm.spec.priority == .restart && vm.needsStart && (host == nil || vm.release?.cause != .moved)
        }
        return down.map { "\($0.name) is down" }
    }

    /// Checks the pool until a host may reboot, and calls that reboot off at the first problem.
    mutating func guardReboots() {
        // Wait for all reports: after a new view, every host is ruled out for a moment.
        for var entry in record.maintenance ?? [] where !entry.isOver && isActive && hasHeardAllMembers {
            guard entry.rebootsFrom != nil, entry.rebootsFrom == input.reports[entry.host]?.boot else {
                continue
            }
            let obstacle = obstacleToReboots(besides: entry.host)
            let mayReboot = obstacle == nil && silentHypervisor(besides: entry.host) == nil
            if entry.mayReboot == nil, let obstacle {
                callOffReboot(entry)
                failSequence("\(name(entry.host)) is not rebooted: \(obstacle)")
            } else if !input.liveset.liveset.contains(entry.host), (entry.mayReboot ?? false) != mayReboot {
                // The reboot may have begun, so the permission is withdrawn only while the problem lasts.
                entry.mayReboot = mayReboot
                add(.maintenance(entry))
            }
        }
    }

    /// The host joins again, and gets its VMs back.
    mutating func callOffReboot(_ entry: Maintenance) {
        var entry = entry
        (entry.rebootsFrom, entry.isOver) = (nil, true)
        add(.maintenance(entry))
    }
}

extension EvacuationReport.Step {
    /// Nil for a VM that only waits for its turn.
    fileprivate var remark: String? {
        if isMoving { return "moving: \(vm)" }
        if target == nil { return "cannot move: \(vm): \(reason ?? "no place")" }
        if isRestart { return "\(vm) is shut down for a restart" }
        return waitsFor.map { "\(vm) waits for \($0)" }
            ?? failure.map { "the migration of \(vm) has failed: \($0)" }
    }
}

extension ConfirmOffRequest: MasterRequest {
    var words: String { "note that \(name) is switched off" }

    func acceptance(_ transaction: RecordTransaction) -> String {
        "first starts of VMs no longer wait for \(name)"
    }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        record.awaitedHosts?.removeAll { $0 == name }
        if let host { record.updateMaintenance(of: host) { $0.isConfirmedOff = true } }
    }
}

extension PoolRecord {
    /// The host whose turn it is in `pool reboot`.
    var rebootingHost: Int? {
        let step = sequence?.begunAt == nil ? nil : sequence?.step?.kind as? MaintenanceRequest
        return step?.rebootsFrom == nil ? nil : step?.host
    }

    mutating func updateMaintenance(of host: Int, _ change: (inout Maintenance) -> Void) {
        guard let index = maintenance?.firstIndex(where: { $0.host == host }), var entry = maintenance?[index]
        else { return }
        change(&entry)
        maintenance?[index] = entry
    }
}
