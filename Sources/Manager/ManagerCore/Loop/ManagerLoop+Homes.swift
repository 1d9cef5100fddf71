import DaemonAPI
import ManagerAPI
import PoolModel

/// What the loop keeps for a driver whose hypervisor stores definitions.
struct HomeState {
    var decider = HomeDecider()
    /// Nil until this run has read the record areas.
    var followed: FollowedRecord?
    /// What `followed` was made from.
    var basis: (version: RecordVersion, news: Int, changes: [UInt64])?
    var report = HomeReport()
    /// The requests to protect or release that this host works on, by id.
    var tasks: [String: HomeTask] = [:]
    var handStarts: [HandStart] = []
    /// By UUID: the claims for stopped VMs that move here.
    var moves: [String: PendingClaim] = [:]
    /// By UUID: only a list from after this instant says what has become of a claim.
    var listsAfter: [String: MonotonicInstant] = [:]
    /// The VMs that this host has yet to start after its boot.
    var autostarts: Set<String> = []
    /// By order: the reading after which this host would know of a start by hand.
    var lookouts: [StartOrderID: UInt64] = [:]
}

/// This host as the home of VMs ([OWN-1]).
extension ManagerLoop {
    /// High availability is off, and no host is known to think otherwise.
    var isOff: Bool {
        view.liveset?.poolState == .disabled
            && !workingReports.values.contains { $0.facts?.phase == "member" }
    }

    /// The reports of the other hosts whose managers are not silent.
    var workingReports: [Int: AgentReport] {
        guard let core else { return [:] }
        let silent = core.silentHosts
        var reports = core.payloads.mapValues(\.report)
        for row in silent.union([core.agent.host]) { reports[row] = nil }
        return reports
    }

    /// Brings `homes.followed` up to date.
    func followRecord() {
        guard definitions != nil, let core, let liveset = view.liveset, view.readAt != nil,
            let base = newestKnownRecord ?? blankRecord
        else { return }
        let own = core.agent.host
        homes.decider.book.changes.removeAll { base.hasTaken($0, of: own) }
        homes.report.changes = homes.decider.book.changes
        let basis = (base.version, core.newsCount, homes.report.changes.map(\.number))
        guard homes.basis.map({ $0 != basis }) ?? true else { return }
        var reports = core.payloads.mapValues(\.report)
        var report = reports[own] ?? AgentReport(host: own, boot: settings.boot)
        report.hypervisor = report.hypervisor ?? HypervisorReport()
        report.hypervisor?.homes = homes.report
        reports[own] = report
        let followed = FollowedRecord(base, liveset: liveset, reports: reports, own: own)
        if followed.pending != homes.followed?.pending ?? [] { digest = RecordDigest() }
        homes.followed = followed
        homes.basis = basis
        view.claimed = followed.pending.isEmpty && newestKnownRecord != nil ? nil : followed.claimed
    }

    /// Defines and undefines VMs, so that the hypervisor has exactly those whose home is this host.
    func keepHomes(_ now: MonotonicInstant) {
        guard let definitions else { return }
        followRecord()
        definitions.takeNews().forEach(take)
        let guests = driver.guests().map { RunningGuest($0) }
        followClaims(guests, now)
        followRecord()
        let moves = Swift.exchange(&homes.moves, with: [:])
        defer { reportClaims() }
        guard let followed = homes.followed, let own = core?.agent.host else { return }
        let leaving = homes.decider.book.tokens.filter {
            followed.vms[$0.key] == nil && $0.value != HomeStore.orphaned
        }
        definitions.guardStarts(of: Set(followed.vms.keys).union(leaving.keys), disks: followed.writtenDisks)
        guard let domains = definitions.domains else { return }
        let scene = HomeDecider.Scene(
            own: own,
            record: followed.record,
            vms: followed.vms,
            ownVMs: followed.ownVMs,
            domains: domains,
            guests: guests,
            reports: workingReports,
            isOff: isOff,
            now: now,
            ownership: { self.ownership(of: $0) },
            comparison: { self.comparison(of: $0, followed) },
            haveAllListed: { self.unlistedHosts(since: $0).isEmpty }
        )
        var decider = homes.decider
        let chores = decider.step(scene, isRecorded: isRecorded)
        homes.decider = decider
        let errors = homes.report.errors
        homes.report.errors = [:]
        for chore in chores { carryOut(chore, followed, definitions, formerErrors: errors, moves) }
        homes.report.others = domains.values.filter { domain in
            domain.uuid != StartHook.probeUUID && followed.vms[domain.uuid]?.home?.host != own
        }.sorted { $0.uuid < $1.uuid }.map { domain in
            var domain = domain
            domain.digest = nil
            domain.wasHome = homes.decider.book.tokens[domain.uuid] == HomeStore.orphaned ? true : nil
            return domain
        }
        homes.report.missing = followed.ownVMs.filter { uuid in
            domains[uuid] == nil && followed.vms[uuid].map { isSettled($0) } == true
        }.sorted()
        homes.report.unsettled = followed.ownVMs.filter { followed.vms[$0].map(isSettled) == false }.sorted()
        autostart(followed, domains)
        protectNewVMs(followed, domains)
        workOnTasks(now)
        followRecord()
    }

    /// The other hosts that have not said since `instant` which domains they have.
    func unlistedHosts(since instant: MonotonicInstant) -> [Int] {
        (view.liveset?.rows ?? []).filter { row in
            guard row != core?.agent.host else { return false }
            guard let report = core?.payloads[row]?.report, report.homes?.others != nil else { return true }
            return report.hypervisor?.isDown == true || core?.lastSign(of: row) ?? .distantPast < instant
        }
    }

    private func comparison(of vm: VMEntry, _ followed: FollowedRecord) -> Ownership.Copy? {
        guard let recorded = followed.record.definitions[vm.definitionHash] else { return nil }
        var query = DefinitionQuery(uuid: vm.id, former: recorded, isHome: true, isWantedOn: true)
        query.keepsHistory = true
        guard let copy = definitions?.definition(query) else { return nil }
        // A definition with a disk that the guest has left is older than the recorded one.
        if copy.text == recorded || vm.diskTrail?.holds(booting: copy.needs).isEmpty == false {
            return .recorded
        }
        let written = [copy.needs, vm.needs].map { $0?.disks?.filter { $0.value != .read } }
        return .unknown(hasSameDisks: written[0] == written[1])
    }

    /// Whether this host's stored definition of the VM is the current one.
    func isSettled(_ vm: VMEntry) -> Bool {
        guard let own = core?.agent.host ?? view.copy?.own else { return false }
        let guest = vm.home?.host == own ? nil : driver.guests().first { $0.uuid == vm.id }
        return homes.decider.isSettled(vm, on: own, guest: guest.map { RunningGuest($0) })
    }

    /// Whether every later master will count a change of this host that no master has taken yet.
    func isRecorded(_ change: HomeChange) -> Bool {
        guard let core, isOff else { return false }
        return core.payloads[core.agent.host]?.report.homes?.changes.contains { $0.number == change.number }
            == true
    }

    /// Notes a change of one of this host's VMs.
    @discardableResult
    func make(_ kind: HomeChange.Kind, of uuid: String, by: String) -> HomeChange {
        let highest = max(
            homes.followed?.newestNumber ?? newestKnownRecord?.takenChanges?.values.max() ?? 0,
            homes.decider.book.changes.last?.number ?? 0
        )
        let change = HomeChange(
            number: max(highest + 1, UInt64(max(host.wallSeconds, 0))),
            uuid: uuid,
            kind: kind,
            by: by
        )
        if case .power = kind {
            homes.decider.book.changes.removeAll {
                if case .power = $0.kind { $0.uuid == uuid } else { false }
            }
        }
        homes.decider.book.changes.append(change)
        return change
    }

    private func take(_ news: StoreNews) {
        switch news {
        case .notice(let text): log.notice(text)
        case .warning(let text): log.warning(text)
        case .undefined(let uuid): homes.decider.undefined.insert(uuid)
        case .defined(let uuid):
            homes.decider.undefined.remove(uuid)
            // Somebody wants this copy, so it is no longer one that the VM has left behind.
            if let vm = homes.followed?.vms[uuid], let own = core?.agent.host, vm.home?.host != own,
                vm.hasMovedOn(from: own) || !vm.startOrders.contains(where: { $0.host == own })
            {
                homes.decider.book.tokens[uuid] = nil
                homes.decider.book.known?.remove(uuid)
            }
        case .stopped(let uuid, let isByOperator):
            guard isOff, let vm = homes.followed?.vms[uuid], vm.isWantedOn,
                isByOperator || vm.spec.onGuestShutdown == .stayOff
            else { return }
            make(.power(isOn: false), of: uuid, by: "")
        case .lostCheckpoints(let uuid, let names): make(.lostCheckpoints(names), of: uuid, by: "")
        }
    }

    private func carryOut(
        _ chore: HomeDecider.Chore,
        _ followed: FollowedRecord,
        _ definitions: any DefinitionStore,
        formerErrors: [String: String],
        _ formerMoves: [String: PendingClaim]
    ) {
        func tracked(_ uuid: String) -> TrackedVM? {
            followed.vms[uuid].flatMap { TrackedVM($0, in: followed.record, on: settings.host) }
        }
        switch chore {
        case .restoreHistory(let uuid):
            if let vm = tracked(uuid),
                (try? definitions.define(vm, token: "history", onlyHistory: true)) != nil
            {
                homes.decider.book.lacksHistory.remove(uuid)
            }
        case .adopt(let uuid, let keepsCopy):
            guard let core, let vm = followed.vms[uuid] else { return }
            var claim = newClaim(.arrival, uuid, named: "")
            claim.id = "\(host.now().nanoseconds)"
            var move = formerMoves[uuid] ?? PendingClaim(claim)
            let isAdmitted = ownership(of: vm).map {
                $0.refusal(of: .arrival, on: core.agent.host, isRecorded: move.isRecorded(core)) == nil
            }
            if isAdmitted != true || !arrive(vm, keepsCopy: keepsCopy, followed) { homes.moves[uuid] = move }
        case .release(let uuid):
            guard homes.decider.book.changes.last(where: { $0.uuid == uuid })?.kind != .release,
                tracked(uuid).map(definitions.save) == true
            else { return }
            make(.release, of: uuid, by: "somebody who undefined it")
        case .define(let uuid, let token):
            guard let vm = tracked(uuid) else { return }
            do throws(HypervisorError) {
                try definitions.define(vm, token: token, onlyHistory: false)
                homes.decider.book.tokens[uuid] = token
                homes.decider.book.recorded[uuid] = definitions.domains?[uuid]?.digest
                homes.decider.book.lacksHistory.remove(uuid)
                log.info("'\(vm.name)' is defined here, on its home", metadata: ["vm": vm.name])
            } catch {
                homes.report.errors[uuid] =
                    if case .failed(_, let reason) = error { String(reason.prefix(300)) } else {
                        formerErrors[uuid]
                    }
            }
        case .undefine(let uuid): definitions.undefine(uuid)
        case .setAutostart(let uuid, let isOn): definitions.setAutostart(uuid, isOn)
        case .letGo(let uuid):
            definitions.disown(uuid)
            homes.decider.book.forget(uuid)
            homes.decider.book.known?.insert(uuid)
        case .change(let uuid, let kind, let by):
            // It has had no effect, and would have none again.
            guard homes.decider.book.changes.last(where: { $0.uuid == uuid })?.kind != kind else { return }
            make(kind, of: uuid, by: by)
        }
    }

    /// Stands in for the hypervisor's autostart after a boot, while no master starts VMs.
    private func autostart(_ followed: FollowedRecord, _ domains: [String: KnownDomain]) {
        let former = homes.decider.book.boot
        if former != settings.boot, isOff || view.liveset?.isMember == true {
            homes.decider.book.boot = settings.boot
            if former != nil {
                homes.autostarts = followed.ownVMs.filter { followed.vms[$0]?.autostarts == true }
            }
        }
        homes.autostarts = homes.autostarts.filter {
            isOff && domains[$0]?.isRunning == false && definitions?.startByHand($0) == false
        }
    }

    /// What the hypervisor has of a VM now; its text is that of `former` if nothing has changed.
    func presentDefinition(of vm: VMEntry, recorded: String, former: NewDefinition?) -> LiveDefinition? {
        let text = former?.basedOn == vm.definitionHash ? former?.text : nil
        var query = DefinitionQuery(
            uuid: vm.id,
            former: text ?? recorded,
            isHome: isSettled(vm),
            isWantedOn: vm.isWantedOn
        )
        query.keepsHistory = homes.decider.book.lacksHistory.contains(vm.id)
        var live = definitions?.definition(query)
        if query.isHome, let digest = definitions?.domains?[vm.id]?.digest,
            homes.decider.book.recorded[vm.id] != digest,
            let followed = homes.followed, let hash = followed.vms[vm.id]?.definitionHash,
            live?.text == followed.record.definitions[hash]
        {
            homes.decider.book.recorded[vm.id] = digest
        }
        if settings.mutation.leftDiskBoots { live?.openDisks = nil }
        return live
    }

    /// The changes of the VMs whose home is this host, and that have no order here.
    func edits(in record: PoolRecord) -> [NewDefinition] {
        digest.resting.compactMap { vm in
            let former = hypervisor.edits.first { $0.needs?.uuid == vm.uuid }
            guard let recorded = record.definitions[vm.definitionHash] else { return nil }
            let live = isSettled(vm) ? presentDefinition(of: vm, recorded: recorded, former: former) : nil
            // No order stands for this guest, so no report on a run says that it may have left.
            if live?.hasLeft == true { noteStrandedSource(of: vm.id) }
            if let live { return NewDefinition(live, of: vm, recorded: recorded, former: former) }
            return former?.basedOn == vm.definitionHash && former?.isNew(for: vm, in: record) == true
                ? former : nil
        }
    }
}

extension TrackedVM {
    init?(_ vm: VMEntry, in record: PoolRecord, on host: String) {
        guard let uuid = vm.uuid, let text = record.definitions[vm.definitionHash] else { return nil }
        self.init(
            uuid: uuid,
            definition: text,
            isWantedOn: vm.isWantedOn,
            firmware: record.firmwarePlan(of: vm)
        )
        name = vm.name
        homes = vm.diskHomes
        trail = vm.diskTrail.flatMap { $0.left.isEmpty ? nil : $0 }
        hookProvidesDisks = vm.hookProvidesDisks
        deviceMap = record.settings.deviceMap(of: vm, on: host)
    }
}
