import DaemonAPI
import FailoverPlanner
package import ManagerAPI
import PoolModel

extension ReportBuilder {
    /// What would keep one VM, or any, from starting on each host.
    package func check(_ name: String?) -> PoolCheckReport {
        var report = PoolCheckReport()
        report.versions = view.hypervisorVersions
        report.emulators = emulators
        guard let record else { return report }
        var transaction = transaction(record)
        transaction.recordFirmware()
        let vms = transaction.record.vms.filter { name == nil || $0.name == name }
        let hosts = liveset.members.keys.sorted()
        let since = vms.compactMap(\.preconditions.checkedFrom).max() ?? .zero
        report.checkedCount = vms.count
        let pending = view.claimed == nil ? 0 : record.takenChanges?.values.max() ?? 0
        for vm in name == nil ? outside ?? [] : [] {
            report.findings.append(
                Condition(.vmUnprotected, .vm(vm.name), ["state": vm.note])
            )
        }
        report.unanswered = hosts.filter {
            (transaction.input.reports[$0]?.checked ?? .zero) < (view.claimed == nil ? since : .zero)
                || reports[$0]?.homes?.checkedChange ?? .max < pending
                || transaction.input.silent.contains($0) || reports[$0]?.facts?.awaitsServers == true
        }.map(self.name)
        var facts: [String: HostFacts] = [:]
        for row in hosts { facts[self.name(row)] = reports[row]?.facts }
        let users = DiskUsers(transaction, vms: transaction.record.vms)
        var owners: [String: [String]] = [:]
        for vm in transaction.record.vms {
            for address in Set(vm.needs?.macAddresses ?? []) { owners[address, default: []].append(vm.name) }
        }
        if name == nil { report.findings += vmConditions.filter { $0.subject != .pool } }
        for vm in vms {
            func add(_ code: Condition.Code, _ details: [String: String]) {
                report.findings.append(vm.condition(code, details))
            }
            if record.settings.guestStateDirectory == nil, report.stateDirectory == nil {
                report.stateDirectory = vm.needs?.suggestedStateDirectory
            }
            addHosts(hosts, for: vm, transaction, to: &report)
            if let reason = vm.preconditions.holds.reason { add(.vmBlocked, ["reason": reason]) }
            if let text = transaction.comingBinding(of: vm) { add(.vmObstacle, ["reason": text]) }
            if let rival = users.rival(of: vm) { add(.vmObstacle, ["reason": rival.description]) }
            if let reason = transaction.migrationBlocker(of: vm) ?? transaction.migrationRefusal(of: vm) {
                add(.vmCannotMigrate, ["reason": ": \(reason)"])
            }
            for row in hosts {
                guard let reason = transaction.fitness.arrivalWarning(vm, on: row) else { continue }
                add(.vmCannotMigrate, ["reason": " to \(self.name(row)), which \(reason)"])
            }
            for row in hosts {
                guard let media = reports[row]?.hypervisor?.inspection.unreadableMedia?[vm.uuid] else {
                    continue
                }
                add(.vmMedium, ["place": self.name(row), "media": media])
            }
            for address in vm.needs?.macAddresses ?? [] {
                guard let other = owners[address]?.first(where: { $0 != vm.name }) else { continue }
                add(.duplicateMAC, ["other": other, "address": address])
            }
            let local = hosts.flatMap { reports[$0]?.hypervisor?.inspection.localNetworks ?? [] }
            if let network = vm.needs?.networks.first(where: local.contains) {
                add(.localNetwork, ["network": network])
            }
            if case let parts = transaction.uncheckedParts(of: vm, on: hosts), !parts.isEmpty {
                add(.vmNotChecked, ["parts": parts.joined(separator: ", ")])
                report.notChecked = (report.notChecked ?? [:]).merging([vm.name: parts]) { $1 }
            }
            report.findings += StorageFindings.about(vm.name, disks: vm.needs?.storages ?? [], facts: facts)
        }
        return report
    }

    /// By host.
    private var emulators: [String: EmulatorSetup] {
        liveset.rows.reduce(into: [:]) { $0[name($1)] = reports[$1]?.hypervisor?.inspection.emulator }
    }

    /// What the verdicts on the hosts mean for one VM.
    private func addHosts(
        _ hosts: [Int],
        for vm: VMEntry,
        _ transaction: RecordTransaction,
        to report: inout PoolCheckReport
    ) {
        let isUnreported =
            vm.needs?.firmware?.isEmpty == false && vm.storage.firmwareSerials == nil
            && !vm.startOrders.isEmpty
        if transaction.record.settings.guestStateDirectory != nil,
            isUnreported || hosts.contains(where: { transaction.fitness.firmwareObstacle(vm, on: $0) != nil })
        {
            report.awaitsCopies = true
        }
        let byHost = transaction.obstacles(to: vm, on: hosts)
        if report.checkedCount == 1 { report.obstacles = Dictionary(byHost) { $1 } }
        var obstacles = byHost.map { "\($0) \($1)" }
        if byHost.isEmpty, let text = transaction.confinement(of: vm) { obstacles = [text] }
        let most = hosts.compactMap { reports[$0]?.totalMiB }.max() ?? 0
        let isTooLarge = most > 0 && vm.spec.memoryMiB > most
        if isTooLarge {
            let text = "it needs \(vm.spec.memoryMiB) MiB, and the largest host has \(most) MiB"
            obstacles.append(text)
        }
        if !hosts.isEmpty, isTooLarge || hosts.allSatisfy({ transaction.fitness.obstacle(vm, on: $0) != nil })
        {
            report.unstartable.append(vm.name)
        }
        if let home = vm.ownership.home?.host,
            transaction.fitness.tie(of: vm) != nil || transaction.risk(of: vm, on: home) != nil
        {
            report.bound = (report.bound ?? []) + [vm.name]
        }
        let code: Condition.Code = report.unstartable.last == vm.name ? .vmCannotStart : .vmObstacle
        report.findings += obstacles.map { vm.condition(code, ["reason": $0]) }
        for row in hosts {
            guard let network = transaction.fitness.deadUplink(of: vm, on: row) else { continue }
            let runs = vm.startOrders.first?.host == row ? ", where it runs" : ""
            report.findings.append(
                vm.condition(.deadUplink, ["network": network, "place": name(row) + runs])
            )
        }
    }
}

extension GuestNeeds {
    /// A directory beside the VM's first disk, if the VM keeps firmware state in libvirt's own directories.
    fileprivate var suggestedStateDirectory: String? {
        guard firmware?.contains(where: { $0.hasPrefix("/var/lib/libvirt/") }) == true,
            let disk = storages.first(where: {
                disks?[$0] == .write && $0.hasPrefix("/") && !$0.hasPrefix("/dev/")
            }),
            let slash = disk.lastIndex(of: "/")
        else { return nil }
        return disk[...slash] + "holdfast-state"
    }
}

extension RecordTransaction {
    /// Each of `hosts` that could not start the VM, with the reason.
    ///
    /// What the operator has ruled out is no fault, as long as another host is left.
    fileprivate func obstacles(to vm: VMEntry, on hosts: [Int]) -> [(String, String)] {
        hosts.filter { fitness.restriction(of: vm, on: $0) == nil }.compactMap { row in
            let reason =
                fitness.obstacle(vm, on: row)
                ?? fitness.rules.conflict(of: vm.name, on: HostIndex(row), onlyClaims: true, places)
            return reason.map { (name(row), $0.description) }
        }
    }

    /// Says that rules or bindings leave the VM no other host.
    fileprivate func confinement(of vm: VMEntry) -> String? {
        let own = vm.boundHost ?? -1
        guard vm.preconditions.holds.isEmpty, vm.spec.priority != .unprotected || own < 0,
            let risk = risk(of: vm, on: own)
        else { return nil }
        return (own < 0 ? "it cannot start: " : "it stays down while \(name(own)) is down: ") + risk
    }

    /// What no host has checked, although a start can fail on it.
    func uncheckedParts(of vm: VMEntry, on hosts: [Int]) -> [String] {
        (vm.needs?.notChecked ?? []) + (vm.hookProvidesDisks ? ["the disks that a hook provides"] : [])
            + fitness.privateSecrets(of: vm, on: hosts).map { "the value of the private secret \($0)" }
    }

    /// Warns before a first start that keeps firmware state in libvirt's own directories.
    ///
    /// Afterwards the hosts' reports show who has the state.
    fileprivate func comingBinding(of vm: VMEntry) -> String? {
        guard record.settings.guestStateDirectory == nil, vm.storage.firmwareSerials == nil,
            input.liveset.rows.count > 1,
            let path = vm.needs?.firmware?.first(where: { $0.hasPrefix("/var/lib/libvirt/") })
        else { return nil }
        return "its UEFI variables or TPM state (\(path)) will bind it to the host of its first start, unless"
            + " that place is shared or the pool has a guest-state-directory"
    }

    /// Why the loss of `host` would keep the VM down, whatever memory is free; nil if it would not.
    func risk(of vm: VMEntry, on host: Int) -> String? {
        if let reason = vm.preconditions.holds.reason { return reason }
        let others = input.liveset.members.keys.sorted().filter { $0 != host }
        guard !others.isEmpty, others.allSatisfy({ obstacle(to: vm, on: $0) != nil }) else { return nil }
        return others.prefix(3).compactMap { row in obstacle(to: vm, on: row).map { "\(name(row)) \($0)" } }
            .joined(separator: "; ")
    }
}
