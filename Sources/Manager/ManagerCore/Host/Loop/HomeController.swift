import DaemonAPI
import ManagerAPI
import PoolModel

/// Keeps this host the home of its VMs, and follows each claim to its end ([OWN-1]).
///
/// This part of `ManagerLoop` runs on the loop's thread. It makes the `FollowedRecord`, asks `HomeDecider`
/// what to do, and has the driver do it. It alone writes this host's `HomeReport`. `StartGuard` and
/// `Protector` hand it their claims and changes.
///
/// A claim is on the statefile before the start that it announces, and stays until a list of the hypervisor
/// shows what became of that start. The `HomeStore` is part of the local copy, so claims outlive a restart of
/// the manager.
final class HomeController: LoopPart {
    let shared: LoopState
    private let reader: RecordReader
    private var decider = HomeDecider()
    /// Nil until this run has read the record areas.
    private(set) var followed: FollowedRecord?
    /// What `followed` was made from.
    private var basis: (version: RecordVersion, news: Int, changes: [UInt64])?
    private(set) var report = HomeReport()
    /// The claims of the starts that the hook has asked about.
    private var startClaims: [PendingClaim] = []
    /// By UUID: the claims for stopped VMs that move here.
    private var moves: [String: PendingClaim] = [:]
    /// By UUID: only a list from after this instant says what has become of a claim.
    private var listsAfter: [String: MonotonicInstant] = [:]
    /// By UUID: the member from which somebody migrates a VM here, with its incarnation.
    private var migrationSources: [String: (host: Int, incarnation: UInt32)] = [:]
    /// For each guest that a migration has paused: the reading that would show its destination's claim.
    private var awaitedReadings: [String: UInt64] = [:]
    /// By UUID: when this host learnt that the VM's home has lost its definition.
    private var soughtSince: [String: MonotonicInstant] = [:]
    /// The VMs that this host has yet to start after its boot.
    private var autostarts: Set<String> = []
    private var unprotected = UnprotectedGuests()
    /// What the last comparison of the hypervisor with the record was made from, if it left nothing to do.
    private var compared: Sources?
    /// This turn needs no such comparison, because nothing has changed since.
    private(set) var isResting = false

    private struct Sources: Equatable {
        var revision: Int64
        var guests: [RunningGuest]
        var record: RecordVersion?
        var news: Int?
        var liveset: LivesetSnapshot?
        var store: HomeStore
        var canRead: Bool
    }

    init(_ shared: LoopState, reader: RecordReader) {
        self.shared = shared
        self.reader = reader
        decider.mutation = shared.settings.mutation
    }

    // MARK: For the other parts

    /// What the local copy keeps for the next run.
    var keptState: HomeStore { decider.store }
    /// A stopped VM moves here, and its claim waits for a reading of all areas.
    var awaitsReading: Bool { !moves.isEmpty }
    var isIdle: Bool { moves.isEmpty && listsAfter.isEmpty && unprotected.isIdle }
    /// As `HomeStore.known`.
    var knownOutsiders: Set<String>? { decider.store.known }

    /// Continues from the previous run's local copy; nil if there is none.
    func recall(_ copy: LocalCopy?) {
        decider.hasLostStore = copy == nil
        if let store = copy?.homes, !settings.mutation.localCopyIgnored { decider.store = store }
    }

    /// The statefile was formatted again, so the record and the changes to it are void.
    func forgetRecord() {
        followed = nil
        basis = nil
        decider.store.changes = []
    }

    /// Whether this host has stored the VM's definition for the pool, and has not let go of it.
    func hasDefinition(of uuid: String) -> Bool { decider.store.tokens[uuid] != nil }

    /// Whether every later master will count all that this host has changed about the VM.
    func areChangesRecorded(of uuid: String) -> Bool {
        decider.store.changes.allSatisfy { $0.uuid != uuid || isRecorded($0) }
    }

    /// Puts a VM into the pool, with `own` as its home and the stored definition as the current one.
    func protect(_ registration: Registration, uuid: String, on own: Int, by: String) {
        decider.store.tokens[uuid] = make(.protect(registration), of: uuid, by: by).home(own).token
    }

    /// Puts the changes that were made since `keepHomes` into the next report.
    func reportChanges() {
        guard decider.store.changes != report.changes else { return }
        refreshRecord()
        reportClaims()
    }

    func recordKnown(outsiders: Set<String>) { decider.store.known = outsiders }

    /// The driver has checked every VM of `followed`.
    func recordAllInspected() { report.checkedChange = followed?.pending.last ?? 0 }

    /// A migration is about to remove the VM's snapshots and checkpoints here.
    func recordLossOfHistory(of uuid: String) { decider.store.lacksHistory.insert(uuid) }

    // MARK: Definitions

    /// Brings `self.followed` up to date.
    func refreshRecord() {
        if let basis, basis.changes.isEmpty, decider.store.changes.isEmpty, basis.news == core?.newsCount,
            basis.version == newestKnownVersion
        {
            return
        }
        guard let core, let liveset = view.liveset, view.readAt != nil,
            let base = newestKnownRecord ?? blankRecord
        else { return }
        let own = core.orders.host
        decider.store.changes.removeAll { base.hasTaken($0, of: own) }
        self.report.changes = decider.store.changes
        let basis = (base.version, core.newsCount, self.report.changes.map(\.number))
        guard self.basis.map({ $0 != basis }) ?? true else { return }
        var reports = core.payloads.mapValues(\.report)
        var report = reports[own] ?? ManagerReport(host: own, boot: settings.boot)
        report.hypervisor = report.hypervisor ?? HypervisorReport()
        report.hypervisor?.homes = self.report
        reports[own] = report
        let followed = FollowedRecord(base, liveset: liveset, reports: reports, own: own)
        if followed.pending != self.followed?.pending ?? [] { digest = RecordDigest() }
        self.followed = followed
        self.basis = basis
        view.claimed = followed.pending.isEmpty && newestKnownRecord != nil ? nil : followed.claimed
    }

    /// Defines and undefines VMs, so that the hypervisor has exactly those whose home is this host.
    ///
    /// `isQuiet` is as in `IdleMonitor`.
    func keepHomes(isQuiet: Bool, _ now: MonotonicInstant) {
        refreshRecord()
        driver.consumeNews().forEach(handle)
        let guests = shared.runningGuests(driver.guests())
        let sources = driver.revision.map {
            Sources(
                revision: $0,
                guests: guests,
                record: basis?.version,
                news: basis?.news,
                liveset: view.liveset,
                store: decider.store,
                canRead: reader.canRead(now)
            )
        }
        isResting = isQuiet && sources != nil && sources == compared
        guard !isResting else { return reportClaims() }
        compared = compare(guests, now) ? sources : nil
    }

    /// The next turn compares again, whatever has changed.
    func endRest() { compared = nil }

    /// Returns whether nothing is left to do, now or after some time.
    private func compare(_ guests: [RunningGuest], _ now: MonotonicInstant) -> Bool {
        reconcileClaims(guests, now)
        refreshRecord()
        let moves = Swift.exchange(&self.moves, with: [:])
        defer { reportClaims() }
        guard let followed = self.followed, let own = core?.orders.host else { return false }
        let leaving = self.decider.store.tokens.filter {
            followed.vms[$0.key] == nil && $0.value != HomeStore.orphaned
        }
        driver.guardStarts(of: Set(followed.vms.keys).union(leaving.keys), disks: followed.disks)
        let sought = seekLostDefinitions(now)
        guard let domains = driver.domains else { return false }
        report.sought = sought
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
            unlistedHosts: unlistedHosts,
            liveset: view.liveset?.liveset ?? [],
            ownNumber: view.liveset?.ownNumber
        )
        var decider = self.decider
        let chores = decider.step(scene, isRecorded: isRecorded)
        self.decider = decider
        let errors = report.errors
        report.errors = [:]
        for chore in chores { carryOut(chore, followed, formerErrors: errors, moves) }
        report.others = domains.values.filter { domain in
            domain.uuid != StartHook.probeUUID && followed.vms[domain.uuid]?.ownership.home?.host != own
        }.sorted { $0.uuid < $1.uuid }.map { domain in
            var domain = domain
            domain.digest = nil
            domain.wasHome = self.decider.store.tokens[domain.uuid] == HomeStore.orphaned ? true : nil
            return domain
        }
        report.otherDisks = self.decider.otherDisks.isEmpty ? nil : self.decider.otherDisks
        report.missing = followed.ownVMs.filter { uuid in
            domains[uuid] == nil && followed.vms[uuid].map { isSettled($0) } == true
        }.sorted()
        report.unsettled = followed.ownVMs.filter { followed.vms[$0].map(isSettled) == false }.sorted()
        autostart(followed, domains)
        refreshRecord()
        return chores.isEmpty && report.missing.isEmpty && self.decider.missingSince.isEmpty
            && sought.count == soughtSince.count && autostarts.isEmpty && awaitedReadings.isEmpty
            && !awaitsBeat(followed)
    }

    /// Whether a host's report is older than a VM's move away from it, so that its next beat is evidence.
    private func awaitsBeat(_ followed: FollowedRecord) -> Bool {
        let moved = followed.record.vms.filter { $0.ownership.handovers?.beats.isEmpty == false }
        return moved.contains { vm in core?.payloads.values.contains { vm.outdates($0.report) } == true }
    }

    /// Asks for a new list when another host has lost a definition; returns `HomeReport.sought` ([OWN-4]).
    private func seekLostDefinitions(_ now: MonotonicInstant) -> [String] {
        let others = (core?.payloads ?? [:]).filter { $0.key != core?.orders.host }
        let lost = others.values.flatMap { $0.report.homes?.missing ?? [] }
        soughtSince = Dictionary(lost.map { ($0, soughtSince[$0] ?? now) }) { first, _ in first }
        return soughtSince.filter { driver.hasListed(since: $0.value) }.keys.sorted()
    }

    /// The other hosts that have not said since `instant` which domains they have.
    func unlistedHosts(since instant: MonotonicInstant) -> [Int] {
        (view.liveset?.rows ?? []).filter { row in
            guard row != core?.orders.host else { return false }
            guard let report = core?.payloads[row]?.report, report.homes?.others != nil else { return true }
            return report.hypervisor?.isDown == true || core?.lastSign(of: row) ?? .distantPast < instant
        }
    }

    private func comparison(of vm: VMEntry, _ followed: FollowedRecord) -> (
        copy: Ownership.Copy, disks: [String]
    )? {
        guard let recorded = followed.record.definitions[vm.definitionHash] else { return nil }
        var query = DefinitionQuery(uuid: vm.uuid, former: recorded, isHome: true, isDesiredOn: true)
        query.keepsHistory = true
        guard let copy = driver.definition(query) else { return nil }
        // A definition with a disk that the guest has left is older than the recorded one.
        if copy.text == recorded || vm.storage.trail?.holds(booting: copy.needs).isEmpty == false {
            return (.recorded, [])
        }
        let written = copy.needs?.writtenDisks ?? []
        return (.unknown(hasSameDisks: written == vm.needs?.writtenDisks), written.sorted())
    }

    /// Whether this host's stored definition of the VM is the current one.
    func isSettled(_ vm: VMEntry) -> Bool {
        guard let own = core?.orders.host ?? view.copy?.own else { return false }
        let guest = vm.ownership.home?.host == own ? nil : driver.guests().first { $0.uuid == vm.uuid }
        return decider.isSettled(vm, on: own, guest: guest.map { RunningGuest($0) })
    }

    /// Whether every later master will count a change of this host that no master has taken yet.
    private func isRecorded(_ change: HomeChange) -> Bool {
        guard let core, isOff else { return false }
        return core.payloads[core.orders.host]?.report.homes?.changes.contains { $0.number == change.number }
            == true
    }

    /// Notes a change of one of this host's VMs.
    @discardableResult
    func make(_ kind: HomeChange.Kind, of uuid: String, by: String) -> HomeChange {
        let highest = max(
            followed?.newestNumber ?? newestKnownRecord?.takenChanges?.values.max() ?? 0,
            decider.store.changes.last?.number ?? 0
        )
        let change = HomeChange(
            number: max(highest + 1, UInt64(max(host.wallSeconds, 0))),
            uuid: uuid,
            kind: kind,
            by: by
        )
        if case .power = kind {
            decider.store.changes.removeAll {
                if case .power = $0.kind { $0.uuid == uuid } else { false }
            }
        }
        decider.store.changes.append(change)
        return change
    }

    private func handle(_ news: StoreNews) {
        switch news {
        case .notice(let text): log.notice(text)
        case .warning(let text): log.warning(text)
        case .undefined(let uuid): decider.undefined.insert(uuid)
        case .defined(let uuid):
            decider.undefined.remove(uuid)
            // Somebody wants this copy, so it is no longer one that the VM has left behind.
            if let vm = followed?.vms[uuid], let own = core?.orders.host, vm.ownership.home?.host != own,
                vm.hasMovedOn(from: own) || !vm.startOrders.contains(where: { $0.host == own })
            {
                decider.store.tokens[uuid] = nil
                decider.store.known?.remove(uuid)
            }
        case .stopped(let uuid, let isByOperator):
            // Ignore libvirt-guests' stops during a host shutdown, which systemd ends within 30 minutes.
            guard isOff, let vm = followed?.vms[uuid], vm.desired.isOn,
                host.now() - shared.shutdownAnnouncedAt > .seconds(1800),
                isByOperator || vm.spec.onGuestShutdown == .stayOff
            else { return }
            make(.power(isOn: false), of: uuid, by: "")
        case .lostCheckpoints(let uuid, let names): make(.lostCheckpoints(names), of: uuid, by: "")
        }
    }

    private func carryOut(
        _ chore: HomeDecider.Chore,
        _ followed: FollowedRecord,
        formerErrors: [String: String],
        _ formerMoves: [String: PendingClaim]
    ) {
        func tracked(_ uuid: String) -> TrackedVM? {
            followed.vms[uuid].flatMap { TrackedVM($0, in: followed.record, on: settings.host) }
        }
        switch chore {
        case .restoreHistory(let uuid):
            if let vm = tracked(uuid),
                (try? driver.define(vm, token: "history", onlyHistory: true)) != nil
            {
                decider.store.lacksHistory.remove(uuid)
            }
        case .adopt(let uuid, let keepsCopy):
            guard let core, let vm = followed.vms[uuid] else { return }
            var claim = newClaim(.arrival, uuid, named: "")
            claim.id = "\(host.now().nanoseconds)"
            var move = formerMoves[uuid] ?? PendingClaim(claim)
            let isAdmitted = ownership(of: vm).map {
                $0.refusal(of: .arrival, on: core.orders.host, isRecorded: move.isRecorded(core)) == nil
            }
            if isAdmitted != true || !arrive(vm, keepsCopy: keepsCopy, isCold: true, followed) {
                moves[uuid] = move
            }
        case .release(let uuid):
            guard decider.store.changes.last(where: { $0.uuid == uuid })?.kind != .release,
                tracked(uuid).map(driver.save) == true
            else { return }
            make(.release, of: uuid, by: "somebody who undefined it")
        case .define(let uuid, let token):
            guard let vm = tracked(uuid) else { return }
            do throws(HypervisorError) {
                try driver.define(vm, token: token, onlyHistory: false)
                decider.store.tokens[uuid] = token
                decider.store.recorded[uuid] = driver.domains?[uuid]?.digest
                decider.store.lacksHistory.remove(uuid)
                log.info("'\(vm.name)' is defined here, on its home", metadata: ["vm": vm.name])
            } catch {
                report.errors[uuid] =
                    if case .failed(_, let reason) = error { String(reason.prefix(300)) } else {
                        formerErrors[uuid]
                    }
            }
        case .undefine(let uuid): driver.undefine(uuid)
        case .setAutostart(let uuid, let isOn): driver.setAutostart(uuid, isOn)
        case .letGo(let uuid):
            driver.disown(uuid)
            decider.store.forget(uuid)
            decider.store.known?.insert(uuid)
        case .change(let uuid, let kind, let by):
            // Skip a repeated change: the first had no effect, and a second would have none either.
            guard decider.store.changes.last(where: { $0.uuid == uuid })?.kind != kind else { return }
            make(kind, of: uuid, by: by)
        }
    }

    /// Stands in for the hypervisor's autostart after a boot, while no master starts VMs.
    private func autostart(_ followed: FollowedRecord, _ domains: [String: KnownDomain]) {
        let former = decider.store.boot
        if former != settings.boot, isOff || view.liveset?.isMember == true {
            decider.store.boot = settings.boot
            if former != nil {
                autostarts = followed.ownVMs.filter { followed.vms[$0]?.ownership.autostarts == true }
            }
            if view.liveset?.wasFenced == true {
                unprotected.fenceKilled(decider.store.unprotected ?? [], now: host.now())
            }
        }
        if decider.store.boot == settings.boot { trackUnprotected(followed, domains) }
        autostarts = autostarts.filter {
            isOff && domains[$0]?.isRunning == false && !driver.startByHand($0)
        }
    }

    private func trackUnprotected(_ followed: FollowedRecord, _ domains: [String: KnownDomain]) {
        let now = host.now()
        decider.store.unprotected = unprotected.update(domains, vms: followed.vms, now: now)
        guard let own = core?.orders.host, let liveset = view.liveset, liveset.isMember else { return }
        func elsewhere() -> Set<String>? {
            guard unlistedHosts(since: now - AreaMonitor.lateness).allSatisfy({ liveset.members[$0] == nil })
            else {
                return nil
            }
            return Set(
                workingReports.values.flatMap { $0.homes?.others ?? [] }.filter(\.isRunning).map(\.uuid)
            )
        }
        unprotected.restart(domains, vms: followed.vms, own: own, elsewhere: elsewhere, now: now) { uuid in
            guard driver.startByHand(uuid) else { return false }
            log.notice("'\(domains[uuid]?.name ?? uuid)' is started again: it ran when this host was fenced")
            return true
        }
    }

    /// What the hypervisor has of a VM now; its text is that of `former` if nothing has changed.
    func presentDefinition(of vm: VMEntry, recorded: String, former: NewDefinition?) -> LiveDefinition? {
        let text = former?.basedOn == vm.definitionHash ? former?.text : nil
        var query = DefinitionQuery(
            uuid: vm.uuid,
            former: text ?? recorded,
            isHome: isSettled(vm),
            isDesiredOn: vm.desired.isOn
        )
        query.keepsHistory = decider.store.lacksHistory.contains(vm.uuid)
        var live = driver.definition(query)
        if query.isHome, let digest = driver.domains?[vm.uuid]?.digest,
            decider.store.recorded[vm.uuid] != digest,
            let followed = self.followed, let hash = followed.vms[vm.uuid]?.definitionHash,
            live?.text == followed.record.definitions[hash]
        {
            decider.store.recorded[vm.uuid] = digest
        }
        if settings.mutation.leftDiskBoots { live?.openDisks = nil }
        if settings.mutation.leftDiskBoots || settings.mutation.openFilesIgnored { live?.emulatorDisks = nil }
        if decider.store.claims[vm.uuid]?.destination != nil
            || awaitedReadings[vm.uuid] ?? 0 > core?.lastReading ?? 0
        {
            live?.hasLeft = false
        }
        return live
    }

    /// The changes of the VMs whose home is this host, and that have no order here.
    func edits(in record: PoolRecord) -> [NewDefinition] {
        digest.resting.compactMap { vm in
            let former = hypervisor.edits.first { $0.needs?.uuid == vm.uuid }
            guard let recorded = record.definitions[vm.definitionHash] else { return nil }
            let live = isSettled(vm) ? presentDefinition(of: vm, recorded: recorded, former: former) : nil
            // Note a departure here: this guest has no order, so no drift would report that it may have left.
            if live?.hasLeft == true { recordStrandedSource(of: vm.uuid) }
            if let live { return NewDefinition(live, of: vm, recorded: recorded, former: former) }
            return former?.basedOn == vm.definitionHash && former?.isNew(for: vm, in: record) == true
                ? former : nil
        }
    }

    /// What this host knows of a VM of `self.followed`.
    func ownership(of vm: VMEntry, asking: StartOrderID? = nil) -> Ownership? {
        guard let core, let liveset = view.liveset, let followed = self.followed else { return nil }
        return Evidence(
            liveset: liveset,
            reports: core.payloads.mapValues(\.report),
            mutation: settings.mutation
        )
        .ownership(of: vm, in: followed.record, asking: asking)
    }

    /// The record of a pool that was never enabled; nil while the areas may hold another.
    var blankRecord: PoolRecord? {
        guard let core, view.readAt != nil, !core.payloads.isEmpty, core.damaged.isEmpty,
            !core.isRecovering
        else { return nil }
        return PoolRecord(version: .zero, master: core.orders.host, masterNumber: 0)
    }

    // MARK: Claims ([OWN-1], [OWN-3])

    func newClaim(_ entry: Ownership.Entry, _ uuid: String, named name: String) -> Claim {
        var claim = Claim(
            uuid: uuid,
            name: name,
            entry: entry,
            stage: .admitted,
            boot: settings.boot,
            since: host.wallSeconds
        )
        claim.formerCopy = driver.domains?[uuid]?.digest
        return claim
    }

    /// Reports the claims of the starts that wait for an answer to the hook.
    func announce(_ claims: [PendingClaim]) {
        startClaims = claims
        reportClaims()
    }

    /// The hook admits this emulator now.
    func admit(_ claim: Claim) {
        decider.store.claims.admit(claim)
        listsAfter[claim.uuid] = host.now()
    }

    func apply(_ event: Claim.Event, of uuid: String) { decider.store.claims.apply(event, of: uuid) }

    /// As `Claim.destination`.
    func destination(of uuid: String) -> Int? { decider.store.claims[uuid]?.destination }

    /// The domain's last emulator here is gone, whatever the hypervisor's list says.
    func recordEmulatorGone(of uuid: String) {
        recordDeparture(of: uuid)
        if decider.store.claims[uuid]?.entry == .rival { decider.store.claims.end(uuid) }
        refreshRecord()
    }

    /// Makes sure that a guest that was seen at `wallSeconds` has a claim.
    private func claim(running uuid: String, named name: String, boot: String, at wallSeconds: Int64) {
        guard decider.store.claims[uuid] == nil else { return }
        let claim = Claim(
            uuid: uuid,
            name: name,
            entry: .start,
            stage: .running,
            boot: boot,
            since: wallSeconds - Claim.listAgeSeconds,
            formerCopy: decider.store.strays[uuid]
        )
        decider.store.claims.admit(claim)
    }

    /// Continues from the previous run's last report, which can be newer than its local copy.
    func recall(_ report: ManagerReport) {
        let newest = decider.store.changes.last?.number ?? 0
        decider.store.changes += (report.homes?.changes ?? []).filter { $0.number > newest }
        for claim in report.homes?.claims ?? [] { decider.store.claims.recall(claim) }
        for guest in report.running where guest.isExecuting {
            claim(running: guest.id, named: guest.name, boot: report.boot, at: report.beatWallSeconds ?? 0)
            if guest.state == .leaving {
                decider.store.claims.apply(.seenRunning, of: guest.id)
                decider.store.claims.apply(.poolMigrationBegan, of: guest.id)
            }
        }
    }

    /// Notes whether the pool itself has sent away a guest that has ended.
    func recordEnd(_ end: GuestEnd, of orderID: StartOrderID) {
        guard end.cause == .saved || end.cause == .migratedOut,
            let vm = newestKnownRecord?.vms.first(where: { $0.startOrders.contains { $0.orderID == orderID } }
            )
        else { return }
        let begun = host.wallSeconds - end.ran.nanoseconds / 1_000_000_000
        claim(running: vm.uuid, named: end.name, boot: settings.boot, at: begun)
        if end.cause == .saved {
            decider.store.claims.apply(.poolMigrationFailed, of: vm.uuid)
        } else if vm.startOrders.contains(where: { $0.arrival?.of == orderID }) {
            decider.store.claims.apply(.poolMigrationBegan, of: vm.uuid)
        }
    }

    private func reconcileClaims(_ guests: [RunningGuest], _ now: MonotonicInstant) {
        let listed = Dictionary(guests.map { ($0.id, $0) }) { first, _ in first }
        for guest in guests where guest.isExecuting && decider.store.claims[guest.id] == nil {
            claim(running: guest.id, named: guest.name, boot: settings.boot, at: host.wallSeconds)
        }
        // Wait for this host's record area: only it says which change numbers are already used.
        guard core != nil else { return }
        awaitedReadings = awaitedReadings.filter { listed[$0.key]?.migration != nil }
        migrationSources = migrationSources.filter { decider.store.claims[$0.key]?.isArriving == true }
        for claim in decider.store.claims.all {
            let uuid = claim.uuid
            let guest = claim.boot == settings.boot ? listed[uuid] : nil
            if claim.stage == .admitted, claim.boot == settings.boot {
                guard hasListedAnew(uuid, now), let domains = driver.domains else { continue }
                if domains[uuid]?.isRunning == true {
                    if claim.isArriving, guest?.hasBegun != true { endArrivalIfSourceIsDead(uuid) }
                    guard guest?.hasBegun == true, !claim.isArriving || arrive(claim) else { continue }
                    decider.store.claims.apply(.seenRunning, of: uuid)
                    listsAfter[uuid] = nil
                    continue
                }
            }
            guard let guest else {
                recordDeparture(of: uuid)
                decider.store.claims.end(uuid)
                listsAfter[uuid] = nil
                continue
            }
            if claim.stage == .sent, guest.state != .leaving,
                followed?.vms[uuid]?.startOrders.allSatisfy({ $0.arrival == nil }) == true
            {
                decider.store.claims.apply(.poolMigrationFailed, of: uuid)
            }
            guard claim.stage != .admitted else { continue }
            trackMigration(of: guest, now)
            findUnclaimed(guest, claim, now)
            releaseSharedDisks(claim)
        }
    }

    /// Kills the emulator that receives a migration by hand, once its source is certified dead.
    ///
    /// A power loss closes no connection. The emulator would wait for minutes, and keep the VM from
    /// restarting. It has never run.
    private func endArrivalIfSourceIsDead(_ uuid: String) {
        guard let liveset = view.liveset, liveset.isMember, liveset.poolState == .active else { return }
        guard let (source, incarnation) = migrationSources[uuid] else {
            guard let vm = followed?.vms[uuid], !vm.hasLeft, let home = vm.ownership.home?.host else {
                return
            }
            migrationSources[uuid] = liveset.members[home].map { (home, $0) }
            return
        }
        let isDead = liveset.members[source].map { $0 != incarnation } ?? !liveset.liveset.contains(source)
        if isDead { try? driver.kill(uuid) }
    }

    /// Finds the host to which somebody migrates a guest; only that host knows the outcome ([OWN-3]).
    private func trackMigration(of guest: RunningGuest, _ now: MonotonicInstant) {
        guard guest.migration != nil, guest.state == .paused, let vm = followed?.vms[guest.id] else {
            decider.store.claims.setDestination(nil, of: guest.id)
            return
        }
        if let host = workingReports.first(where: { $0.value.isReceiving(vm) })?.key {
            decider.store.claims.setDestination(host, of: guest.id)
        } else if !reader.canRead(now) {
            awaitedReadings[guest.id] = 0
        } else if awaitedReadings[guest.id] == nil {
            awaitedReadings[guest.id] = (core?.readings ?? 0) + 1
            reader.wantAll()
        }
    }

    /// Frees the VMs whose disks another domain has given back, as a rescue system does.
    private func releaseSharedDisks(_ claim: Claim) {
        guard let former = claim.disks, !claim.sharesWith.isEmpty, let followed = self.followed,
            let guest = hypervisor.inspection.unmanaged?.first(where: { $0.uuid == claim.uuid }),
            former.contains(where: { guest.disks[$0] == nil })
        else { return }
        var needs = GuestNeeds(uuid: guest.uuid)
        needs.disks = guest.disks
        decider.store.claims.setSharers(followed.sharers(of: needs).keys.sorted(), of: claim.uuid)
    }

    /// Whether the hypervisor has listed its domains since this was first asked.
    private func hasListedAnew(_ uuid: String, _ now: MonotonicInstant) -> Bool {
        let since = listsAfter[uuid] ?? now
        listsAfter[uuid] = since
        return driver.hasListed(since: since)
    }

    /// Takes a VM that runs here although the pool thinks otherwise, such as after `vm allow-start`.
    private func findUnclaimed(_ guest: RunningGuest, _ claim: Claim, _ now: MonotonicInstant) {
        guard guest.hasBegun, let own = core?.orders.host, let vm = followed?.vms[guest.id],
            let home = vm.ownership.home,
            vm.hasLeft && !vm.mayRunTwice
                || home.host != own && (guest.orderID == nil || vm.hasMovedOn(from: own) || isOff),
            ownership(of: vm)?.isUnused(besides: own) == true, reader.canRead(now)
        else { return listsAfter[guest.id] = nil }
        guard hasListedAnew(guest.id, now), driver.domains?[guest.id]?.isRunning == true, arrive(claim)
        else { return }
        decider.store.claims.apply(.seenRunning, of: guest.id)
        listsAfter[guest.id] = nil
    }

    /// Reports that the last emulator of a domain has left this host, if the hypervisor says it may have.
    private func recordDeparture(of uuid: String) {
        guard let claim = decider.store.claims[uuid], claim.canDepart,
            followed.map({ $0.vms[uuid] != nil }) ?? true,
            driver.mayHaveLeft(
                uuid,
                named: claim.name,
                since: claim.since,
                isThisBoot: claim.boot == settings.boot
            )
        else { return }
        decider.store.claims.apply(.departed, of: uuid)
        make(.departure(wasArriving: claim.isArriving), of: uuid, by: "")
    }

    /// Reports that a migration has left the guest paused here, while its destination may run ([OWN-3]).
    func recordStrandedSource(of uuid: String) {
        guard decider.store.claims[uuid]?.stage == .running, followed?.vms[uuid]?.hasLeft == false,
            decider.store.changes.last(where: { $0.uuid == uuid })?.kind
                != .departure(wasArriving: false)
        else { return }
        make(.departure(wasArriving: false), of: uuid, by: "")
    }

    /// Takes the VM of a guest that runs here; false if it has to be tried again.
    private func arrive(_ claim: Claim) -> Bool {
        guard let followed = self.followed else { return false }
        guard let vm = followed.vms[claim.uuid], vm.ownership.home != nil else { return true }
        // Keep a definition that has arrived with the guest, because it is the source's definition.
        let digest = driver.domains?[vm.uuid]?.digest
        let isNew =
            digest != nil && digest != claim.formerCopy && digest != decider.store.recorded[vm.uuid]
            && !settings.mutation.arrivalTakesRecorded
        return arrive(vm, keepsCopy: isNew || isSettled(vm), isCold: claim.entry != .arrival, followed)
    }

    /// Makes this host the VM's home; false while the hypervisor does not describe it.
    private func arrive(_ vm: VMEntry, keepsCopy: Bool, isCold: Bool, _ followed: FollowedRecord) -> Bool {
        guard let core, let home = vm.ownership.home, let recorded = followed.record.definition(of: vm) else {
            return false
        }
        var definition = NewDefinition(text: recorded, basedOn: nil, needs: vm.needs)
        definition.diskTrail = vm.storage.trail
        if keepsCopy || driver.domains?[vm.uuid]?.isRunning == true {
            var query = DefinitionQuery(
                uuid: vm.uuid,
                former: recorded,
                isHome: keepsCopy,
                isDesiredOn: vm.desired.isOn
            )
            query.keepsHistory = true
            guard let live = driver.definition(query) else { return false }
            definition = NewDefinition(live, of: vm, recorded: recorded, former: nil) ?? definition
        }
        definition.basedOn = followed.claimed.vm(uuid: vm.uuid)?.definitionHash
        let own = core.orders.host
        let sources = core.payloads.mapValues(\.report).filter { row, report in
            row == home.host || report.guest(of: vm) != nil || vm.startOrders.contains { $0.host == row }
        }
        let proof = HomeChange.Sources(
            boot: settings.boot,
            seen: followed.record.version,
            beats: sources.filter { $0.key != own }.mapValues(\.beat),
            isCold: isCold ? true : nil
        )
        let change = make(.arrival(from: home, definition, sources: proof), of: vm.uuid, by: "")
        if keepsCopy {
            decider.store.tokens[vm.uuid] = change.home(own).token
            decider.store.lacksHistory.insert(vm.uuid)
        }
        refreshRecord()
        return true
    }

    /// Puts into the next report every claim that the list of guests does not already imply.
    private func reportClaims() {
        let open = decider.store.claims.toReport
        let pending = (startClaims + moves.values).map(\.claim)
        report.set((open + pending).sorted { ($0.uuid, $0.id) < ($1.uuid, $1.id) })
        report.changes = decider.store.changes
        if let liveset = view.liveset {
            report.mode = liveset.poolState == .disabled ? .off : liveset.isOutside ? .outside : nil
        }
        hypervisor.homes = report
    }
}

extension TrackedVM {
    init?(_ vm: VMEntry, in record: PoolRecord, on host: String) {
        guard let text = record.definitions[vm.definitionHash] else { return nil }
        self.init(
            uuid: vm.uuid,
            definition: text,
            isDesiredOn: vm.desired.isOn,
            firmware: record.firmwarePlan(of: vm)
        )
        (name, definitionHash) = (vm.name, vm.definitionHash)
        failedMigrations = vm.migration.failed?.count ?? 0
        homes = vm.storage.homes
        trail = vm.storage.trail.flatMap { $0.left.isEmpty ? nil : $0 }
        runningSince = vm.storage.history?.runningSince
        hookProvidesDisks = vm.hookProvidesDisks
        storages = vm.needs?.storages ?? []
        localDevices = (homes?.files ?? [:]).filter { name, file in
            file.isUnidentifiedDevice && vm.needs?.disks?[name] ?? .read != .read
                && record.mirror(name) == nil && !record.settings.isSharedDevice(name)
        }.keys.sorted()
        deviceMap = record.settings.deviceMap(of: vm, on: host)
    }
}

extension RunningGuest {
    /// The guest is no longer an emulator that the hypervisor only prepares, or receives.
    fileprivate var hasBegun: Bool { state == .running || state == .paused && pause != nil }
}

extension LivesetSnapshot {
    /// This host's present incarnation is in no view that it knows, so no death certificate will cover its
    /// guests.
    fileprivate var isOutside: Bool {
        phase == .left || phase == .quarantined
            || [.empty, .joining].contains(phase) && members[own] != ownNumber
    }
}
