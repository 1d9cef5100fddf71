import DaemonAPI
import ManagerAPI

extension MaintenanceRequest: MasterRequest, CheckedRequest {
    var words: String { isOn ? "take a host into maintenance" : "end a host's maintenance" }

    mutating func check(at intake: RequestIntake, id: String) throws(HypervisorError) {
        guard endingBoot != nil else { return }
        if host == intake.core?.agent.host { intake.shared.shutdownAnnouncedAt = intake.host.now() }
        endingBoot = host == intake.core?.agent.host ? intake.settings.boot : intake.view.runningBoots[host]
        if endingBoot == nil { throw .failed(name: intake.name(host), reason: "it does not run") }
    }

    func refusal(_ transaction: RecordTransaction) -> String? {
        let liveset = transaction.input.liveset
        if let reason = RequestRules.wrongHost(host, liveset) { return reason }
        let name = transaction.name(host)
        // A shutdown happens in any case.
        guard isOn, endingBoot == nil else { return nil }
        guard !transaction.record.isInMaintenance(host) else { return nil }
        guard transaction.isActive else { return "the pool is \(liveset.poolState.rawValue), not active" }
        guard liveset.members[host] != nil else {
            return "\(name) is not a member of the liveset: there is nothing to take out of it"
        }
        let others = liveset.members.keys.filter {
            $0 != host && transaction.targetObstacle($0) == nil
        }
        guard !others.isEmpty else { return "no other host could take the VMs of \(name)" }
        if ignoresDuty != true, let obstacle = transaction.dutyObstacle(toStopping: host) {
            return "\(obstacle). \(StorageDuty.remedy)"
        }
        let stuck = Evacuation(of: host, transaction, restarts: restarts == true).stuck
        guard stuck.isEmpty else {
            let words = stuck.map { "\($0.vm) (\($0.reason ?? "no host takes it"))" }
            return
                "\(name) cannot be emptied: \(words.joined(separator: "; ")). Stop these VMs or make room, then"
                + " ask again"
                + (restarts == true
                    ? "" : "; --restart shuts down what cannot migrate, and restarts it elsewhere")
        }
        return nil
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
                : "the maintenance of \(name) is over; it joins the liveset again"
        }
        guard !transaction.record.isInMaintenance(host) else {
            return "\(name) is in maintenance already"
        }
        let count = transaction.record.vms(toLeave: host).count
        let notChecked = transaction.input.reports[host]?.facts?.storageDuty?.notChecked
        let moves = count == 1 ? "1 VM moves to another host" : "\(count) VMs move to other hosts"
        return "\(name) is in maintenance: \(moves), then it leaves the pool and may be switched off"
            + (notChecked.map { "; \($0)" } ?? "")
    }

    func apply(to record: inout PoolRecord, by name: String, wallSeconds: Int64) {
        for vm in record.vms(toLeave: host) { record.update(vm.name) { $0.failedMoves = nil } }
        if endingBoot != nil, record.maintenance(of: host)?.isOver == false {
            return record.updateMaintenance(of: host) { entry in
                if entry.endingBoot == nil { entry.outlastsBoot = true }
                entry.endingBoot = endingBoot
            }
        }
        guard isOn else { return end(&record) }
        var entry = Maintenance(host: host, by: name, wallSeconds: wallSeconds)
        entry.endingBoot = endingBoot
        entry.staysMember = staysMember
        entry.restarts = restarts
        entry.ignoresDuty = ignoresDuty
        record.maintenance = (record.maintenance ?? []).filter { $0.host != host } + [entry]
    }

    private func end(_ record: inout PoolRecord) {
        guard record.maintenance(of: host) != nil else { return }
        record.updateMaintenance(of: host) { $0.isOver = true }
        for vm in record.vms where vm.movedFrom == host {
            record.update(vm.name) { entry in
                if movesBack { entry.moveTo = MoveRequest(host: host, isReturn: true) }
                entry.movedFrom = nil
            }
        }
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        let (name, liveset) = (transaction.name(host), transaction.input.liveset)
        guard !isOn else { return evacuationProgress(transaction) }
        // The view of a host that has left still shows the pool as it was.
        let phase = transaction.input.reports[host]?.facts?.phase ?? PhaseWord.member.rawValue
        guard liveset.isMember, liveset.members[host] != nil, phase == PhaseWord.member.rawValue else {
            return RequestProgress(.stalled, "\(name) has not joined yet")
        }
        let returning = movesBack ? "; its VMs move back now" : ""
        return RequestProgress(.done, "\(name) has joined the pool again" + returning)
    }

    private func evacuationProgress(_ transaction: RecordTransaction) -> RequestProgress {
        let report = transaction.evacuation(of: host)
        guard report.isInMaintenance else {
            return RequestProgress(.failed, "somebody has ended the maintenance of \(report.host)")
        }
        if report.steps.isEmpty, report.heldVMs?.isEmpty == true, !report.isMember || staysMember == true {
            return RequestProgress(
                .done,
                "\(report.host) is empty" + (report.isMember ? "" : " and has left")
            )
        }
        if restarts != true, let step = report.steps.first(where: { $0.isGivenUp == true }),
            !report.steps.contains(where: \.isMoving)
        {
            let text =
                "\(step.vm) does not migrate: \(step.failure ?? ""). \(report.host) stays in maintenance."
                + " Remove the cause and repeat the command,"
                + " or add --restart to shut the VM down and restart it elsewhere"
            return RequestProgress(.failed, text)
        }
        let moved = transaction.record.vms.count {
            $0.movedFrom == host && !$0.startOrders.contains { $0.host == host }
        }
        let total = moved + report.steps.count
        let remarks = report.steps.isEmpty ? ["leaving the pool"] : report.steps.compactMap(\.remark)
        let text = (["\(moved) of \(total) VMs moved"] + remarks).joined(separator: "; ")
        return RequestProgress(.working, text, done: moved, of: total)
    }
}

extension EvacuationReport.Step {
    /// Nil for a VM that only waits for its turn.
    fileprivate var remark: String? {
        if isMoving { return "moving: \(vm)" }
        if target == nil { return "cannot move: \(vm): \(reason ?? "no place")" }
        if isRestart == true { return "\(vm) is shut down for a restart" }
        return waitsFor.map { "\(vm) waits for \($0)" }
            ?? failure.map { "the migration of \(vm) has failed: \($0)" }
    }
}

extension ConfirmOffRequest: MasterRequest, CheckedRequest {
    var words: String { "note that \(name) is switched off" }

    mutating func check(at intake: RequestIntake, id: String) throws(HypervisorError) {
        try intake.checkLength(name)
        // A member is not off, whatever became of a host of that name in a backup.
        let row = intake.view.hosts.firstIndex(of: name)
        host = row.flatMap { intake.view.liveset?.members[$0] == nil ? $0 : nil }
    }

    func acceptance(_ transaction: RecordTransaction) -> String {
        "first starts of VMs no longer wait for \(name)"
    }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        record.awaitedHosts?.removeAll { $0 == name }
        if let host { record.updateMaintenance(of: host) { $0.isConfirmedOff = true } }
    }
}

extension HostOrderRequest: CheckedRequest {
    mutating func check(at intake: RequestIntake, id: String) {
        let row = intake.view.hosts.firstIndex(of: host)
        givenAt = row.flatMap { intake.core?.payloads[$0]?.report.beatWallSeconds } ?? 0
    }
}

extension PoolRecord {
    mutating func updateMaintenance(of host: Int, _ change: (inout Maintenance) -> Void) {
        guard let index = maintenance?.firstIndex(where: { $0.host == host }), var entry = maintenance?[index]
        else { return }
        change(&entry)
        maintenance?[index] = entry
    }
}
