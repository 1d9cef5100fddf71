import DaemonAPI
import ManagerAPI

/// A request that the asking host checks and completes before it enters the record area.
protocol CheckedRequest: Request {
    mutating func check(at intake: RequestIntake) throws(HypervisorError)
}

extension Registration: CheckedRequest {
    /// Fills in what only the driver can read from the definition.
    mutating func check(at intake: RequestIntake) throws(HypervisorError) {
        try intake.checkLength(name, spec.devices, spec.policy?.ready)
        definition = try intake.accept(definition, of: name)
        needs = intake.driver.needs(of: definition)
        guard spec.memoryMiB == 0 else { return }
        guard let memory = needs?.memoryMiB else {
            throw .badDefinition(name: name, reason: "it does not state the VM's memory")
        }
        spec.memoryMiB = memory
    }
}

extension VMSettingsChange: CheckedRequest {
    mutating func check(at intake: RequestIntake) throws(HypervisorError) {
        try intake.check(settings, for: VMSpec(), of: name)
    }
}

extension MaintenanceRequest: CheckedRequest {
    mutating func check(at intake: RequestIntake) throws(HypervisorError) {
        hostName = intake.name(host)
        if rebootsFrom != nil {
            rebootsFrom = intake.view.runningBoots[host]
            if rebootsFrom == nil { throw .failed(name: intake.name(host), reason: "it does not run") }
        }
        guard endingBoot != nil else { return }
        if host == intake.core?.orders.host { intake.shared.shutdownAnnouncedAt = intake.host.now() }
        endingBoot = host == intake.core?.orders.host ? intake.settings.boot : intake.view.runningBoots[host]
        if endingBoot == nil { throw .failed(name: intake.name(host), reason: "it does not run") }
    }
}

extension ConfirmOffRequest: CheckedRequest {
    mutating func check(at intake: RequestIntake) throws(HypervisorError) {
        try intake.checkLength(name)
        // Never name a member's row: a member is not off, even if a backup's host of that name is.
        let row = intake.view.hosts.firstIndex(of: name)
        host = row.flatMap { intake.view.liveset?.members[$0] == nil ? $0 : nil }
    }
}

extension HostOrderRequest: CheckedRequest {
    mutating func check(at intake: RequestIntake) {
        let row = intake.view.hosts.firstIndex(of: host)
        givenAt = row.flatMap { intake.core?.payloads[$0]?.report.beatWallSeconds } ?? 0
    }
}

extension PoolSettingsChange: CheckedRequest {
    mutating func check(at intake: RequestIntake) throws(HypervisorError) {
        try intake.check(settings, for: RecordSettings(), of: "(pool)")
        for rule in rules ?? [] { try intake.checkLength(rule.name) }
    }
}

extension PoolBackup: CheckedRequest {
    /// Checks the backup's VMs without the hypervisor, so that one bad VM does not keep the others out.
    mutating func check(at intake: RequestIntake) throws(HypervisorError) {
        self = matched(to: intake.view.hosts)
        for index in vms.indices { try vms[index].check(at: intake) }
        let budget = intake.core?.budget ?? RecordBudget(bytes: 0)
        let bytes = budget.size(of: vms.map(\.definition))
        guard bytes > budget.newVMBytes else { return }
        let reason = "its definitions need \(bytes) bytes, and the pool record holds \(budget.newVMBytes)"
        throw .failed(name: "import", reason: "\(reason); import fewer VMs, or \(RecordCapacity.remedy)")
    }
}

extension PoolShutdownRequest: CheckedRequest {
    mutating func check(at intake: RequestIntake) { boots = intake.view.runningBoots }
}

extension SequenceRequest: CheckedRequest {
    mutating func check(at intake: RequestIntake) throws(HypervisorError) {
        try intake.checkLength(title, token)
        for index in steps.indices {
            steps[index] = AnyRequest(try intake.checked(steps[index].body))
        }
    }
}

extension MoveDisksRequest: CheckedRequest {
    mutating func check(at intake: RequestIntake) throws(HypervisorError) {
        try intake.checkLength(
            target.description,
            devices.joined(separator: " "),
            target.layout?.volumeGroup,
            target.layout?.network
        )
    }
}
