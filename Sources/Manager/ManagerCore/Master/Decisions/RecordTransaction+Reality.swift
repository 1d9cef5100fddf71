import DaemonAPI
import ManagerAPI

/// The record follows what runs, and no VM starts while the two may differ (decision 0100).
extension RecordTransaction {
    /// Takes over the definitions that hosts report.
    ///
    /// The last report of a dead host counts too.
    mutating func syncDefinitions() {
        let reports = input.reports.sorted { $0.key < $1.key }
        applyEdits()
        endHolds()
        holdForCopies()
        let drifts = reports.flatMap { host, report in (report.hypervisor?.drifts ?? []).map { (host, $0) } }
        guard !drifts.isEmpty else { return }
        let byOrder = Dictionary(grouping: drifts, by: \.1.orderID)
        for vm in record.vms {
            // The destination of a migration runs the guest before a master has ended the source's order.
            let arrived = vm.startOrders.first { order in
                order.arrival != nil && !vm.hasMovedOn(from: order.host)
                    && byOrder[order.orderID]?.contains { $1.showsWorkOnDisks } == true
            }
            guard let order = arrived ?? vm.startOrders.first,
                let drift = newest(byOrder[order.orderID] ?? [], of: order)
            else { continue }
            if let home = vm.ownership.home, home.host != order.host {
                // Ignore the report if somebody has migrated the VM away since.
                if order.isRunning || vm.hasMovedOn(from: order.host) { continue }
                // The VM has run there, so the old home's definition is out of date.
                amend(vm.name) { $0.ownership.home = Home(order) }
            }
            adopt(drift, of: vm)
        }
    }

    /// Takes a host's report on a run, with the holds that follow from it.
    mutating func adopt(_ drift: HypervisorReport.Drift, of vm: VMEntry) {
        var holds = drift.holds
        if let hold = drift.definition.flatMap({ adopt($0, for: vm) }) { holds.add(hold) }
        let text = holds.reason.map { "it is not restarted without the operator: \($0)" }
        amend(record.vm(uuid: vm.uuid)?.name ?? vm.name, text) {
            $0.preconditions.holds.replace(endedBy: .runReported, with: holds)
        }
    }

    /// Chooses among the hosts' reports about one guest.
    ///
    /// What another host has seen counts until the guest's own host gives its next sign of life.
    private func newest(_ drifts: [(host: Int, drift: HypervisorReport.Drift)], of order: StartOrder)
        -> HypervisorReport.Drift?
    {
        let beat = input.reports[order.host]?.beat ?? .max
        let others = drifts.filter { $0.drift.ownersBeat.map { $0 >= beat } == true }
        let working = others.first { input.liveset.canReport($0.host) && !input.silent.contains($0.host) }
        return (working ?? others.first ?? drifts.first { $0.host == order.host })?.drift
    }

    /// Applies a live definition; returns a hold if that is impossible.
    mutating func adopt(_ live: NewDefinition, for vm: VMEntry) -> Hold? {
        guard live.isNew(for: vm, in: record) else { return nil }
        guard vm.uuid == live.needs?.uuid else {
            return .definitionUnknown(cause: .otherVM)
        }
        // Skip a change to an older definition; the host reports again once it has read the newer one.
        guard live.basedOn == vm.definitionHash else {
            guard live.needs?.storages == vm.needs?.storages else {
                return .definitionUnknown(cause: .concurrentChange)
            }
            // Take the disks that the guest has written, because no later report shows them if it has ended.
            guard let text = record.definitions[vm.definitionHash] else { return nil }
            var recorded = NewDefinition(text: text, basedOn: vm.definitionHash, needs: vm.needs)
            recorded.diskTrail = live.diskTrail
            return adopt(recorded, for: vm)
        }
        if let reason = DefinitionRules.sizeRefusal(live.text, replacing: vm, self) {
            return .definitionTooLarge(detail: reason)
        }
        add(.redefine(vm: vm.name, live))
        if let name = live.needs?.name, name != vm.needs?.name ?? name, record.vm(name) == nil,
            DefinitionRules.nameRefusal(name) == nil
        {
            add(.rename(vm: vm.name, to: name))
        }
        return nil
    }

    /// Remembers the newest firmware state that any host has, so that no host starts a VM with an older one.
    mutating func recordFirmware() {
        for vm in record.vms {
            for path in vm.needs?.firmware ?? [] {
                guard let serial = fitness.newestSerial(of: path),
                    serial > vm.storage.firmwareSerials?[path] ?? 0
                else { continue }
                amend(vm.name) {
                    $0.storage.firmwareSerials = ($0.storage.firmwareSerials ?? [:]).merging([path: serial]) {
                        $1
                    }
                }
            }
        }
    }

    /// Why a VM gets no start order now, whatever host has room; nil if it may get one.
    func startObstacle(_ vm: VMEntry, among index: ClashIndex? = nil) -> WaitReason? {
        if !vm.preconditions.holds.isEmpty { return vm.held(name) }
        if vm.release?.cause == .moved, let host = vm.release?.host, record.isInMaintenance(host),
            vm.spec.policy?.onHostShutdown == .wait && isShuttingDown(host) || isConfined(vm, to: host)
        {
            return .hostRebooting(host: name(host))
        }
        if let colocated = placedColocatedVMs(of: vm).first(where: {
            $0.startOrders.contains { $0.arrival != nil }
        }) {
            return .groupMigrating(vm: colocated.name)
        }
        // Look for other users of the disks, because a disk can be attached by hand after the registration. A
        // forced start ignores only the silent hosts.
        let users = DiskUsers(
            self,
            vms: [],
            besides: vm.preconditions.overrides?.trustsRecord == true ? input.silent : []
        )
        if let rival = users.rival(of: vm) { return .conflict(cause: rival) }
        if vm.preconditions.overrides?.trustsRecord != true {
            let others = (index?.sharers(of: vm.needs).compactMap { record.vm($0) } ?? record.vms).filter {
                $0.name != vm.name && (!$0.startOrders.isEmpty || $0.desired.isOn && $0.name < vm.name)
            }
            if let clash = DefinitionRules.clash(vm.needs, on: vm.place, with: others, keys) {
                return .conflict(cause: clash)
            }
            if vm.preconditions.search != nil, let host = hostWithSavedMemory(of: vm) {
                return .savedImage(host: name(host))
            }
        }
        if vm.startOrders.isEmpty,
            case .inUse(let use) = evidence.ownership(of: vm, in: record).refusal(
                of: .order,
                on: -1,
                isRecorded: true
            )
        {
            return .inUse(host: name(use.host), use: use.waitKind)
        }
        // Wait for reports: whoever starts the VM again or repairs a failed start may have edited it.
        if vm.preconditions.search != nil || vm.release?.cause == .failedStart,
            case let hosts = awaitedHosts(of: vm).filter(isUnheard), !hosts.isEmpty
        {
            return wait(forHosts: hosts)
        }
        return searchObstacle(vm) ?? changingImage(of: vm)
    }

    /// An image of the VM that somebody is writing, as any working host sees it.
    private func changingImage(of vm: VMEntry) -> WaitReason? {
        guard vm.preconditions.overrides?.trustsRecord != true else { return nil }
        return input.liveset.rows.lazy.filter { !input.silent.contains($0) }.compactMap {
            evidence.report(of: $0)?.hypervisor?.inspection.changingImages?[vm.uuid]
        }.first.map { .imageChanging(disk: $0) }
    }

    /// Why it is not known yet that no host runs the VM; nil once that is known.
    func searchObstacle(_ vm: VMEntry) -> WaitReason? {
        guard let search = vm.preconditions.search, let since = vm.preconditions.checkedFrom else {
            return nil
        }
        var awaited: [String] = []
        let informed = awaitedHosts(of: vm)
        for host in input.liveset.rows where mayBeOn(host) {
            let report = input.reports[host]
            let answers = report != nil && !input.silent.contains(host) && report?.hypervisor?.isDown != true
            guard answers || search == .everyHost && vm.preconditions.overrides?.trustsRecord != true else {
                if informed.contains(host), (report?.checked ?? .zero) < since {
                    return wait(forHosts: [host])
                }
                continue
            }
            if let report, report.guest(of: vm) != nil, !vm.outdates(report) {
                return .runsOutsidePool(host: name(host))
            }
            if (report?.checked ?? .zero) < since { awaited.append(name(host)) }
        }
        guard !awaited.isEmpty else { return nil }
        return .searching(hosts: awaited)
    }

    /// Whether a host may be on; even outside the liveset it can run guests that somebody starts by hand.
    func mayBeOn(_ host: Int) -> Bool {
        if input.liveset.liveset.contains(host) { return true }
        guard input.liveset.hasHost(host) else { return false }
        if let entry = record.maintenance(of: host), entry.endingBoot == nil, !entry.isConfirmedOff {
            return true
        }
        return !input.silent.contains(host) && input.reports[host]?.facts.map { $0.phase != .member } == true
    }
}

extension HypervisorReport.Drift {
    /// The guest has changed its disks, or a block job may do so.
    fileprivate var showsWorkOnDisks: Bool {
        definition?.diskTrail != nil || holds.contains { !$0.candidates.isEmpty }
    }
}
