package import DaemonAPI
package import FailoverPlanner
import Health
import ManagerAPI
package import PoolModel

/// The conditions that only a manager can find.
extension ReportBuilder {
    /// The conditions of the VMs.
    ///
    /// It goes through all VMs. The result changes only with `ManagerView.changeCount` and the liveset.
    package var vmConditions: [Condition] { vmConditions(makeJudge()) }

    func vmConditions(_ judge: ProtectionJudge?) -> [Condition] {
        guard let record, let judge, liveset.isMember || liveset.poolState == .disabled else { return [] }
        let (evidence, silent) = (Evidence(liveset: liveset, reports: reports), view.core?.silentHosts ?? [])
        let departures = record.vms.filter(\.hasLeft).map { vm in
            let state = vm.mayRunTwice ? nil : evidence.migrationByHand(of: vm, silent: silent)
            return state.map { vm.condition(.vmNotRunning, ["state": "it \($0)"]) } ?? departure(of: vm)
        }
        guard liveset.isMember else { return departures }
        let transaction = judge.transaction
        var found = departures + record.vms.flatMap { $0.hasLeft ? [] : conditions(of: $0, judge) }
        found += transaction.brokenRules.map { Condition(.ruleBroken, .rule($0.name), ["reason": $0.text]) }
        if record.vms.allSatisfy({ $0.spec.priority == .unprotected }) {
            found.append(Condition(.noVMProtected))
        }
        for row in muteHosts.sorted() {
            let names = record.vms(on: row).filter(\.desired.isOn).map(\.name)
            if !names.isEmpty {
                found.append(Condition(.vmsUnknown, .host(name(row)), ["vms": PlainWords.list(names)]))
            }
        }
        if let row = transaction.fitness.statefileServer {
            found.append(Condition(.hostServesStatefile, .host(name(row))))
        }
        return found + autostarts(record)
    }

    /// The conditions of the managers and their hosts, and of the capacity for failures.
    ///
    /// `outlook` is nil before the planner's first answer.
    package func poolConditions(_ outlook: PoolOutlook?, now: MonotonicInstant) -> [Condition] {
        let silent = view.core?.silentHosts ?? []
        var found = (record?.maintenance ?? []).filter { liveset.hasHost($0.host) }.map {
            Condition(.hostInMaintenance, .host(name($0.host)))
        }
        for row in liveset.rows where row != liveset.own && !silent.contains(row) {
            guard liveset.members[row] != nil || liveset.poolState == .disabled else { continue }
            found += reports[row]?.facts?.conditions ?? []
            if reports[row]?.hypervisor?.isDown == true {
                found.append(libvirtDown(on: row, "it does not answer"))
            }
        }
        guard liveset.poolState != .disabled else { return found + [Condition(.notChecked)] }
        found += silent.filter(liveset.canReport).sorted().map { Condition(.managerSilent, .host(name($0))) }
        return found + ownFaults(now: now) + capacity(outlook)
    }

    private func libvirtDown(on row: Int, _ error: String) -> Condition {
        // A manager that has not reported yet has not said which daemon its host uses.
        let daemon = reports[row]?.hypervisor?.inspection.failedDaemon?.rawValue ?? "libvirtd virtqemud"
        let host = row == liveset.own ? view.host : name(row)
        return Condition(.libvirtDown, .host(host), ["error": error, "daemon": daemon])
    }

    private func ownFaults(now: MonotonicInstant) -> [Condition] {
        let own = Condition.Subject.host(view.host)
        var found = [.recordOpening, .recordWriting, .localCopy].compactMap { part in
            view.errors[part].map { Condition(.managerFailed, own, ["error": $0]) }
        }
        if let error = view.errors[.hypervisor] {
            found.append(libvirtDown(on: liveset.own, error))
        }
        if let turnedAt = view.turnedAt, now - turnedAt > ManagerReport.silence {
            found.append(Condition(.managerSilent, own))
        }
        return found
    }

    /// Whether this manager has all that it needs to judge the VMs.
    package var knowsPool: Bool {
        record != nil && view.hasReadAreas && liveset.isMember && liveset.poolState != .disabled
    }

    private func capacity(_ outlook: PoolOutlook?) -> [Condition] {
        guard let outlook, knowsPool else { return [Condition(.notChecked)] }
        let answer = outlook.answer
        if outlook.isOvercommitted {
            let details = [
                "most": PoolAnswer.Explanation.words(answer.maxFailures),
                "wanted": "\(outlook.failuresToTolerate ?? 0)",
                "reason": answer.breach.map { ": \($0.message)" } ?? "",
            ]
            return [Condition(.overCommitted, .pool, details)]
        }
        // A host that serves storage has a condition of its own.
        guard answer.breach?.isByStorage != true else { return [] }
        let isFull = answer.breach != nil && (answer.maxFailures == 0 || liveset.members.count == 1)
        return isFull && liveset.rows.count > 1 ? [Condition(.noCapacity)] : []
    }

    private func departure(of vm: VMEntry) -> Condition {
        guard !vm.mayRunTwice else {
            return vm.condition(.vmMayRunTwice, ["reason": vm.preconditions.holds.reason ?? ""])
        }
        return vm.condition(.vmMissing, ["state": "\(vm.held(name))"])
    }

    func conditions(of vm: VMEntry, _ judge: ProtectionJudge) -> [Condition] {
        let transaction = judge.transaction
        var found: [Condition] = []
        // Do not count the source of a migration, which is paused and writes nothing.
        let hosts = Set(vm.startOrders.filter(\.isRunning).map(\.host)).sorted().filter { host in
            guard vm.startOrders.count > 1, let guest = reports[host]?.guest(of: vm) else { return true }
            return guest.state != .paused || guest.migration == nil
        }
        if hosts.count > 1 {
            found.append(vm.condition(.vmTwice, ["hosts": hosts.map(name).joined(separator: " and on ")]))
        }
        if vm.desired.isOn, vm.spec.priority != .unprotected, let outage = outage(of: vm, transaction) {
            found.append(outage)
        }
        if !vm.desired.isOn, !vm.preconditions.holds.isEmpty {
            found.append(
                vm.condition(.vmBlocked, ["reason": vm.preconditions.holds.reason ?? ""])
            )
        }
        for row in liveset.rows where vm.spec.priority != .unprotected {
            let own = reports[row]?.hypervisor?.inspection.conditions?[vm.uuid] ?? []
            found += own.map { vm.condition($0.code, $0.details) }.filter { !found.contains($0) }
        }
        if vm.spec.policy?.heartbeatSeconds != nil, transaction.evidence.guest(of: vm)?.lacksAgent == true {
            found.append(vm.condition(.guestAgentMissing, [:]))
        }
        let mirror = mirrorCondition(of: vm, transaction.record)
        if let mirror { found.append(mirror) }
        guard vm.spec.priority == .restart else { return found }
        if vm.isSuspect, let hosts = vm.health.suspicion?.hosts {
            found.append(vm.condition(.vmSuspect, ["hosts": hosts.joined(separator: " and ")]))
        }
        found += transaction.fitness.diskServers(of: vm).map {
            vm.condition(.hostServesDisk, ["place": name($0)])
        }
        if mirror == nil, let condition = judge.condition(of: vm) { found.append(condition) }
        if let host = transaction.places(of: vm.name).first?.row,
            let network = transaction.fitness.deadUplink(of: vm, on: host)
        {
            found.append(vm.condition(.vmCutOff, ["place": name(host), "network": network]))
        }
        return found
    }

    /// Nil if a current report shows that the VM runs.
    private func outage(of vm: VMEntry, _ transaction: RecordTransaction) -> Condition? {
        if view.core?.orders.mutation.outageNotShown == true { return nil }
        var message: String { transaction.message(about: vm) }
        if case .earlierGroup = vm.wait { return vm.condition(.vmQueued, ["state": message]) }
        if vm.needsStart, vm.preconditions.holds.isEmpty, vm.release?.cause == .moved,
            let host = vm.release?.host,
            transaction.isShuttingDown(host) || vm.wait == .hostRebooting(host: name(host))
        {
            return vm.condition(.vmStoppedForWork, ["place": name(host), "state": message])
        }
        if vm.spec.priority == .restart {
            if let error = transaction.evidence.guest(of: vm)?.error {
                // The pause of a move raises an alarm only if it lasts.
                return vm.condition(vm.isPausedForDiskMove ? .vmDown : .vmHalted, ["state": error])
            }
            if !vm.startOrders.contains(where: \.isRunning) {
                guard vm.preconditions.holds.isEmpty else {
                    return vm.condition(.vmHalted, ["state": vm.held(name).description])
                }
                return vm.condition(.vmDown, ["state": message])
            }
        }
        switch vm.startOrders.first.map({ transaction.evidence.standing(of: $0, on: vm) }) {
        case .running(let guest) where guest.state == .running || guest.state == .leaving: return nil
        case .running(let guest)
        where guest.state == .stopping && guest.error == nil && vm.startOrders[0].restart != nil:
            return vm.condition(.vmQueued, ["state": "shuts down for a restart"])
        case .unknown(let status): return vm.condition(.vmNotRunning, ["state": status.description])
        default: break
        }
        return vm.condition(.vmNotRunning, ["state": message])
    }

    /// Reports only the autostarts that can start a second copy; `pool check` names the others.
    private func autostarts(_ record: PoolRecord) -> [Condition] {
        var domains: [String: [String]] = [:]
        for row in liveset.members.keys {
            domains[name(row)] = reports[row]?.homes?.others?.filter(\.autostarts).map(\.name)
        }
        return Condition.ofAutostarts(domains, vms: Set(record.vms.map(\.name))).filter {
            $0.code == .autostartTwice
        }
    }
}

extension VMEntry {
    func condition(_ code: Condition.Code, _ details: [String: String]) -> Condition {
        var condition = Condition(code, .vm(name), details)
        condition.details["uuid"] = uuid
        return condition
    }
}
