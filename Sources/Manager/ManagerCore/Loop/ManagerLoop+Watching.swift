import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

/// What the loop watches in every turn: its hypervisor, its guests and the master's manager.
extension ManagerLoop {
    /// How long a first start waits for this host's checks; a dead file server can hang them.
    private static let inspectionLimit = TimeSpan.seconds(10)
    /// How long a host that has just become master has to show a sign of life.
    private static let masterTimeout = TimeSpan.seconds(5)

    /// Brings `digest` and `hypervisor` up to date.
    func followHypervisor(_ now: MonotonicInstant) {
        settle("hypervisor", driver.error)
        hypervisor.isDown = errors["hypervisor"] != nil
        // Guests change while the statefile is away, too.
        guard let record = view.claimed ?? newestKnownRecord,
            let own = core?.agent.host ?? view.copy?.own
        else { return }
        if digest.version != record.version { take(record, host: own) }
        hypervisor.hasRecalled = true
        if definitions != nil { followChanges(from: record) }
        guard let tracker else { return hypervisor.checked = digest.checkedFrom }
        core?.renewNeeds(driver.needs)
        if checking == nil, hypervisor.checked < digest.checkedFrom { checking = (digest.checkedFrom, now) }
        if let (version, since) = checking, tracker.hasListed(since: since),
            tracker.hasInspectedAll || now - since > ManagerLoop.inspectionLimit
        {
            hypervisor.checked = version
            checking = nil
        }
        hypervisor.inspection = tracker.inspection
        if tracker.hasInspectedAll { homes.report.checkedChange = homes.followed?.pending.last ?? 0 }
        followProcessors(tracker)
    }

    /// Notes how this host's VMs differ from `record`.
    private func followChanges(from record: PoolRecord) {
        var edits = edits(in: record)
        var drifts = (digest.own + digest.unreported).compactMap { drift(of: $0, $1, in: record) }
        if homes.followed == nil {
            // The local copy can lack orders and arrivals that the previous run knew, so its findings stay.
            for former in hypervisor.edits {
                let fresh = edits.first { $0.needs?.uuid == former.needs?.uuid }
                if fresh?.basedOn != former.basedOn { edits = edits.filter { $0 != fresh } + [former] }
            }
            for former in hypervisor.drifts where former.ownersBeat == nil {
                let vm = (digest.own + digest.unreported).first { $0.order.orderID == former.orderID }?.vm
                if let vm, former.definition?.basedOn ?? vm.definitionHash == vm.definitionHash { continue }
                drifts = drifts.filter { $0.orderID != former.orderID } + [former]
            }
        }
        hypervisor.edits = edits
        hypervisor.drifts = drifts + (tracker.map { withInherited(standIn($0), record) } ?? [])
    }

    /// How the VM of one of this host's orders differs from its entry.
    private func drift(of vm: VMEntry, _ order: StartOrder, in record: PoolRecord) -> HypervisorReport.Drift?
    {
        let former = formerDrift(of: vm, order)
        guard let recorded = record.definitions[vm.definitionHash],
            var live = presentDefinition(of: vm, recorded: recorded, former: former?.definition)
        else { return former }
        watchedOrders.insert(order.orderID)
        let known = vm.holds.filter { $0.ends(with: .runReported) }
        // The stored definition has every change of its own disks, but not the outcome of a block job.
        if definitions?.domains?[vm.id]?.isRunning != true {
            live.holds = former?.holds ?? known
            if !live.hasUnstoredDisks { live.holds.end(with: .storedDefinitionRead) }
        }
        if live.hasLeft { live.holds.add(.mayRunAnywhere(from: settings.host)) }
        let drift = HypervisorReport.Drift(live, of: vm, order, recorded: recorded, former: former)
        return drift.definition == nil && Set(drift.holds) == Set(known) ? nil : drift
    }

    private func take(_ record: PoolRecord, host: Int) {
        digest = RecordDigest(record, host: host)
        let orderIDs = Set(digest.own.map(\.order.orderID))
        reportLateDrifts(record)
        watchedOrders.formIntersection(orderIDs.union(digest.unreported.map(\.order.orderID)))
        supervisor.keep(orderIDs)
        starts.keep(orderIDs)
        homes.lookouts = homes.lookouts.filter { orderIDs.contains($0.key) }
        tracker?.track(
            record.vms.compactMap { vm in
                guard var tracked = TrackedVM(vm, in: record, on: settings.host) else { return nil }
                tracked.isHome = vm.diskHomes?.host == host
                if let order = vm.startOrders.first, order.host == host, order.isRunning {
                    tracked.ownRun = DiskHomes(host: host, order: order.orderID.number)
                }
                return tracked
            },
            disks: PoolDisks(record, reports: (core?.payloads ?? [:]).values.lazy.map(\.report))
        )
    }

    /// This host's facts, including what it lacks for the pool's VMs.
    func facts(_ surveyed: HostFacts?, _ missing: MissingStorages) -> HostFacts? {
        guard var facts = surveyed else { return nil }
        guard digest.version != nil else { return facts }
        let capabilities = driver.capabilities
        facts.cpuCount = capabilities.cpuCount
        facts.gaps = digest.needs.gaps(capabilities, missing: missing.all)
        return facts
    }

    func supervise(_ guests: [Guest], _ missing: MissingStorages, _ now: MonotonicInstant) {
        guard let liveset = view.liveset, liveset.isMember, liveset.poolState == .active else { return }
        for guest in guests {
            guard let index = guest.orderID.flatMap({ digest.ownIndex[$0] }) else { continue }
            if missing.all.isEmpty, digest.healthy[index] == guest { continue }
            let (vm, order) = digest.own[index]
            cancelMove(of: vm, order, guest)
            switch supervisor.look(observe(vm, order, guest, missing), now: now) {
            case .kill(let why):
                log.error("'\(vm.name)' \(why)", metadata: ["vm": vm.name])
                attempt(vm.name) { () throws(HypervisorError) in try driver.kill(vm.id) }
            case .unpause:
                // Without a permit it stays paused, and the supervisor tries again.
                try? tracker?.unpause(vm.id) { () throws(StartRefusal) in
                    try daemon.permit(epoch: liveset.epoch, masterNumber: liveset.masterNumber)
                }
            case nil: break
            }
            let state = supervisor.states[order.orderID]
            let isPlain =
                vm.spec.policy == nil && vm.startOrders.count == 1 && guest.state == .running
            digest.healthy[index] = isPlain && state?.error == nil && state?.kill == nil ? guest : nil
        }
    }

    private func observe(_ vm: VMEntry, _ order: StartOrder, _ guest: Guest, _ missing: MissingStorages)
        -> GuestSupervisor.Observation
    {
        var seen = GuestSupervisor.Observation(vm: vm, order: order, guest: guest)
        seen.wallSeconds = host.wallSeconds
        seen.isHypervisorDown = hypervisor.isDown
        seen.hasStatefile = view.liveset.map { $0.canReport($0.own) } ?? false
        if supervisor.awaitsReadiness(vm, order),
            let check = vm.spec.policy?.ready.flatMap(ReadinessCheck.init)
        {
            seen.isReady =
                guest.state == .running
                && (check == .agent
                    ? tracker?.askAgent(vm.id) != nil
                    : host.isReady(check, vm: vm.name, orderID: order.orderID))
        }
        if (vm.spec.policy?.heartbeatSeconds ?? 0) > 0 { seen.agentAnsweredAt = tracker?.askAgent(vm.id) }
        // A path that has only vanished may still be open and working.
        let lost = guest.pause == .diskError ? missing.all : missing.failing
        // Boot files are read only at the start.
        seen.lostDisk =
            lost.isEmpty
            ? nil
            : vm.needs?.storages.first {
                lost.contains($0) && (vm.needs?.disks?[$0] != nil || !$0.hasPrefix("/"))
            }
        seen.lostDisk = guest.lostDisk ?? seen.lostDisk
        if let disk = seen.lostDisk {
            seen.hasRefuge = hasRefuge(vm, disk, isRBD: guest.lostDisk != nil)
            seen.storageLossSeconds = core?.agent.record?.settings.storageLossSeconds
        }
        return seen
    }

    /// Whether the master would restart the VM on a host that has `disk`.
    private func hasRefuge(_ vm: VMEntry, _ disk: String, isRBD: Bool) -> Bool {
        guard var liveset = view.liveset, let core, let record = core.agent.record, vm.holds.isEmpty
        else { return false }
        var reports = core.payloads.mapValues(\.report)
        if !liveset.storageLive.contains(liveset.own) {
            // The reports are old then. Vouches show that the other hosts still have their storage.
            guard liveset.isVouched else { return false }
            liveset.storageLive = Set(liveset.members.keys)
            for row in reports.keys { reports[row]?.epoch = liveset.epoch }
        }
        var barred = [liveset.own: "has lost the disk"]
        for (row, report) in reports where report.facts?.gaps?.storages.contains(disk) != false {
            barred[row] = "may have lost it too"
        }
        // A host that checks RBD disks reports a loss as an obstacle, which the plan heeds.
        for (row, report) in reports where isRBD && report.hypervisor?.inspection.cephIP == nil {
            barred[row] = "does not check RBD disks"
        }
        var input = DecisionInput(
            liveset: liveset,
            record: record,
            reports: reports,
            now: host.now(),
            wallSeconds: 0
        )
        input.silent = core.silentHosts
        // Only whether it fits counts here, and that is quick to answer.
        var quick = RecordTransaction(input)
        quick.record.settings.failuresToTolerate = nil
        return quick.plan([quick.need(of: vm, barred: barred)]).unplaced.isEmpty
    }

    private func cancelMove(of vm: VMEntry, _ order: StartOrder, _ guest: Guest) {
        guard
            let reason = vm.startOrders.first(where: { $0.arrival?.of == order.orderID })?.arrival?
                .cancellation
        else { return }
        if guest.state == .leaving {
            tracker?.cancelMigration(vm.id)
        } else {
            core?.notMigrated(vm.id, reason)
        }
    }

    /// Replaces a master whose manager is silent.
    ///
    /// The working member in the lowest row does that.
    func watchMaster(_ now: MonotonicInstant) {
        guard let liveset = view.liveset, let master = liveset.master, let silent = core?.silentHosts,
            silent.contains(master),
            liveset.poolState == .active, liveset.phase == "member", let writtenAt = view.writtenAt,
            now - writtenAt < ManagerState.silence,
            liveset.members.keys.filter({ !silent.contains($0) && liveset.canReport($0) }).min()
                == liveset.own
        else { return masterSilentSince = nil }
        guard let since = masterSilentSince else { return masterSilentSince = now }
        guard now - since > ManagerLoop.masterTimeout else { return }
        masterSilentSince = now
        let why = "the manager of \(name(master)), the master, is silent"
        log.warning("\(why): this host asks to become master")
        try? daemon.takeMastership(host: settings.host, why: why)
    }
}
