import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

/// Starts, stops, migrates and supervises this host's guests, as its orders say.
///
/// This part of `ManagerLoop` runs on the loop's thread. `OrderFollower` decides what the orders ask for, and
/// `GuestSupervisor` what to do about a guest that does not work. This class carries both out through the
/// driver, and hands the results back.
///
/// Before each start it asks `StartGuard`, and tells the daemon that a guest may run. Only then does it ask
/// for the permit ([ACT-1]). Its timers belong to start orders and end with them; after a restart of the
/// manager they begin again.
final class GuestController: LoopPart {
    let shared: LoopState
    private let homes: HomeController
    private let startGuard: StartGuard
    private let follower: DefinitionFollower
    private let reporter: GuestReporter
    private let stalls: StallMonitor
    private var supervisor = GuestSupervisor()
    private var starts = StartTimer()
    private var lasting = LastingGaps()
    /// The version of the record whose ended orders are forgotten.
    private var keptVersion: RecordVersion?
    /// Ends that the driver has reported before the record areas were open.
    private var earlyEnds: [GuestEnd] = []
    /// The last turn had actions; a driver may need them repeated although nothing has changed.
    private(set) var hadActions = false
    private var nextLeaving = MonotonicInstant.distantPast

    init(
        _ shared: LoopState,
        homes: HomeController,
        startGuard: StartGuard,
        follower: DefinitionFollower,
        reporter: GuestReporter,
        stalls: StallMonitor
    ) {
        self.shared = shared
        self.homes = homes
        self.startGuard = startGuard
        self.follower = follower
        self.reporter = reporter
        self.stalls = stalls
    }

    func forgetEndedOrders() {
        guard digest.version != nil, exchange(&keptVersion, with: digest.version) != digest.version else {
            return
        }
        let orderIDs = Set(digest.own.map(\.order.orderID))
        supervisor.keep(orderIDs)
        starts.keep(orderIDs)
        startGuard.keep(orderIDs)
    }

    /// Records the ends of guests, and returns whether one of them looks like a crash.
    func collectEnds() -> Bool {
        earlyEnds += driver.ended()
        guard core != nil else { return false }
        let hasCrash = earlyEnds.contains { $0.cause == .crashed }
        for end in earlyEnds {
            log.notice("'\(end.name)' \(end.text)", metadata: ["vm": end.name, "reason": "ended"])
            guard let orderID = end.orderID.flatMap({ StartOrderID($0) }) else { continue }
            homes.recordEnd(end, of: orderID)
            let kill = supervisor.states[orderID]?.kill?.cause
            core?.ended(
                end.name,
                orderID,
                kill == nil ? StartOrderResult.Outcome(end.cause) : .ended,
                ranSeconds: end.ran.nanoseconds / 1_000_000_000,
                end.cause == .destroyed ? .destroyed(error: end.text) : kill ?? .reported(error: end.text)
            )
            let since = end.unwatched.map { host.wallSeconds - $0.nanoseconds / 1_000_000_000 - 1 }
            core?.date(orderID, at: host.wallSeconds, lastSeenAt: stalls.watchedAt, unwatchedSince: since)
        }
        earlyEnds = []
        for failure in driver.failedMigrations() {
            homes.apply(.poolMigrationFailed, of: failure.uuid)
            log.warning(
                "'\(label(failure.uuid))' failed to migrate and keeps running here: \(failure.text)",
                metadata: ["vm": label(failure.uuid), "reason": "move-failed"]
            )
            let arrival = digest.own.first { $0.vm.uuid == failure.uuid }?.vm.startOrders.last?.arrival
            let cancelled = arrival?.cancellation.map(OrderEnd.migrationCancelled)
            core?.notMigrated(failure.uuid, cancelled ?? .reported(error: failure.text))
        }
        return hasCrash
    }

    /// Which guests may be in the guests' cgroup, or appear there; an unknown one counts as the pool's.
    var presence: GuestReporter.Presence {
        guard startGuard.handStarts.isEmpty, homes.report.claims == nil, !view.hasTestVM else {
            return .pool
        }
        let guests = driver.guests()
        guard !guests.isEmpty else { return .none }
        guard let followed = homes.followed, !hypervisor.isDown else { return .pool }
        let others = Set((hypervisor.inspection.unmanaged ?? []).filter(followed.isUnrelated).map(\.uuid))
        return guests.allSatisfy { $0.orderID == nil && $0.uuid.map(others.contains) == true }
            ? .others : .pool
    }

    func listed(_ guests: [Guest]) -> [ListedGuest] {
        zip(guests, shared.runningGuests(guests)).map { guest, running in
            let number = guest.incarnation == .none ? nil : guest.incarnation.rawValue
            var listed = ListedGuest(guest: running, number: number)
            guard let index = guest.orderID.flatMap({ digest.ownIndex[$0] }) else { return listed }
            let state = listed.guest.orderID.flatMap { supervisor.states[$0] }
            listed.guest.error = state?.error
            listed.guest.stall = listed.guest.orderID.flatMap(stalls.cause)
            if state?.lacksAgent == true { listed.guest.lacksAgent = true }
            if guest.lateWrites != nil, state?.error != nil { listed.guest.hasLateWrites = true }
            if state?.awaitsReadiness
                ?? supervisor.awaitsReadiness(digest.own[index].vm, digest.own[index].order)
            {
                listed.guest.awaitsReadiness = true
            }
            return listed
        }
    }

    /// The name to log for a guest that the driver knows by this id.
    private func label(_ id: String) -> String { core?.orders.record?.vm(uuid: id)?.name ?? id }

    func dealWithGuests() {
        if core?.orders.record?.maintenance == nil { shared.errors[.powerOff] = nil }
        let guests = driver.guests()
        for case let orderID? in guests.filter(\.isWatched).map({ $0.orderID.flatMap { StartOrderID($0) } }) {
            starts.queue(orderID, now: host.now())
        }
        let running = listed(guests)
        let begun = Set(running.compactMap(\.guest.orderID))
        let limit = core?.orders.record?.settings.parallelStarts ?? 1
        var starting = running.count { $0.guest.state == .starting }
        let actions = core?.actions(running) ?? earlyActions(running)
        hadActions = !actions.isEmpty
        for action in actions {
            host.showLife()
            switch action {
            case .start(let spec, let order) where starting >= limit && !begun.contains(order.orderID):
                starts.queue(order.orderID, now: host.now())
                wait(spec, order, .parallelStarts(limit: limit))
            case .start(let spec, let order):
                start(spec, order, hasBegun: begun.contains(order.orderID))
                starting = driver.guests().count { $0.state == .starting }
            case .withdrawStart(let vm): driver.withdrawStart(vm)
            case .adopt(let spec, let order): adopt(spec, order)
            case .stop(let vm, let grace, let why):
                log.notice("'\(label(vm))' is asked to stop: \(why)", metadata: ["vm": label(vm)])
                attempt(vm) { () throws(HypervisorError) in
                    try driver.stop(vm, grace: .milliseconds(grace * 1000))
                }
            case .kill(let vm, let why):
                log.warning("'\(label(vm))' is stopped at once: \(why)", metadata: ["vm": label(vm)])
                attempt(vm) { () throws(HypervisorError) in try driver.kill(vm) }
            case .prepareIncoming(let spec, let order): prepareIncoming(spec, order)
            case .resume(let spec, let order): resume(spec, order)
            case .migrateOut(let vm, let address, let host): migrateOut(vm, address, to: host)
            case .leave(let by): leave(by)
            case .rejoin: rejoin()
            case .powerOff(let by): shutDown(reboots: false, by)
            case .reboot(let by): shutDown(reboots: true, by)
            }
        }
    }

    /// Before the record is open nothing starts, but a host that fences or has a new incarnation stops its
    /// guests.
    private func earlyActions(_ running: [ListedGuest]) -> [GuestAction] {
        guard let liveset = view.liveset else { return [] }
        var agent = OrderFollower(host: liveset.own, boot: settings.boot, previous: nil)
        agent.learn(liveset)
        return agent.actions(running)
    }

    func attempt(_ vm: String, _ body: () throws(HypervisorError) -> Void) {
        do throws(HypervisorError) { try body() } catch {
            log.error("'\(label(vm))': \(error)", metadata: ["vm": label(vm)])
        }
    }

    private func adopt(_ spec: GuestSpec, _ order: StartOrder) {
        // Skip a VM that has left the pool; that can happen while no master acts.
        guard homes.followed.map({ $0.vms[spec.uuid] != nil }) ?? true else { return }
        do throws(HypervisorError) {
            try driver.adopt(spec)
            let text = "'\(spec.name)', started by somebody else, runs by order \(order.orderID) from now on"
            log.notice(text, metadata: ["vm": spec.name])
        } catch {
            // Do not fail the order, because the guest keeps running in any case.
            if case .preparing = error { return }
            log.error("\(error)", metadata: ["vm": spec.name])
        }
    }

    private func start(_ spec: GuestSpec, _ order: StartOrder, hasBegun: Bool) {
        switch starts.step(order.orderID, hasBegun: hasBegun, now: host.now()) {
        case .attempt: break
        case .wait: return wait(spec, order, nil)
        case .giveUp(let seconds):
            let cause = OrderEnd.timedOut(seconds: seconds, delay: view.core?.orders.waiting[spec.name])
            log.error("'\(spec.name)': \(cause)", metadata: ["vm": spec.name])
            // Also kill a start that has begun: the order ends only when no guest is listed for it.
            core?.failed(spec.name, order.orderID, cause)
            if hasBegun { attempt(spec.uuid) { () throws(HypervisorError) in try driver.kill(spec.uuid) } }
            return
        }
        var spec = spec
        // Prefer the followed definition: the VM's home may have reported a change that the record lacks.
        if let followed = homes.followed, let vm = followed.vms[spec.uuid],
            let text = followed.record.definition(of: vm)
        {
            spec.definition = text
            spec.memoryMiB = vm.spec.memoryMiB
            spec.deviceMap = followed.record.settings.deviceMap(of: vm, on: settings.host)
        }
        spec.formerClients.deadHostIP = order.unrecordedClientIP(of: spec.uuid) { core?.payloads[$0]?.report }
        carryOut(spec, order, "is started here") { () throws(HypervisorError) in
            if !hasBegun, let obstacle = startGuard.obstacle(to: order, spec) { throw obstacle }
            try driver.start(spec) { () throws(StartRefusal) in
                try permit(order, in: hasBegun ? view.liveset : nil)
            }
        }
    }

    /// Reports a running guest before it asks for the permit, so that the host cannot leave in between.
    ///
    /// The permit is for the view of `liveset`; without one, for the view in which the order was given.
    private func permit(_ order: StartOrder, in liveset: LivesetSnapshot? = nil) throws(StartRefusal)
        -> MonotonicInstant
    {
        reporter.report(.pool)
        if settings.mutation.permitSkipped { return .distantFuture }
        return try daemon.permit(
            epoch: liveset?.epoch ?? order.permitEpoch,
            masterNumber: liveset?.masterNumber ?? order.masterNumber
        )
    }

    private func carryOut(
        _ spec: GuestSpec,
        _ order: StartOrder,
        _ deed: String,
        _ body: () throws(HypervisorError) -> Void
    ) {
        do throws(HypervisorError) {
            try body()
            let text = "'\(spec.name)' \(deed) by order \(order.orderID)"
            log.notice(text, metadata: ["vm": spec.name, "epoch": "\(order.permitEpoch)"])
        } catch {
            switch error {
            case .notPermitted(let reason): wait(spec, order, .notPermitted(error: reason))
            case .preparing(_, let reason): wait(spec, order, .preparing(error: reason))
            case .locked where starts.metLock(order, now: host.now(), wallSeconds: host.wallSeconds):
                wait(spec, order, nil)
            case .held(_, let hold):
                log.error("\(error)", metadata: ["vm": spec.name])
                core?.failed(spec.name, order.orderID, .held(hold: hold))
            case .stillRuns(_, let detail):
                core?.refused(spec.name, .cleaningUp(error: detail))
            case .badDefinition, .failed, .unusable, .locked:
                log.error("\(error)", metadata: ["vm": spec.name, "epoch": "\(order.permitEpoch)"])
                core?.failed(spec.name, order.orderID, .reported(error: error.description))
            }
        }
        // Return an unused permit at once, so that a fence need not allow for a late start.
        reporter.report(presence)
    }

    /// Reports why an order waits; a disk lock outranks any other reason.
    private func wait(_ spec: GuestSpec, _ order: StartOrder, _ reason: StartDelay?) {
        guard let reason = starts.lock(of: order.orderID) ?? reason else { return }
        if view.core?.orders.waiting[spec.name] != reason { log.info("'\(spec.name)' waits: \(reason)") }
        core?.refused(spec.name, reason)
    }

    // MARK: Moves

    private func prepareIncoming(_ spec: GuestSpec, _ order: StartOrder) {
        carryOut(spec, order, "is expected here from another host") { () throws(HypervisorError) in
            if let obstacle = startGuard.obstacle(to: order, spec) { throw obstacle }
            try driver.prepareIncoming(spec)
        }
    }

    private func resume(_ spec: GuestSpec, _ order: StartOrder) {
        carryOut(spec, order, "has migrated here and was resumed") { () throws(HypervisorError) in
            // A disabled pool gives no permit and restarts nothing, so there the guest may resume without
            // one.
            let vm = homes.followed?.vms[spec.uuid]
            if let reason = vm.flatMap({ startGuard.mirrors.obstacle(to: $0) }) {
                throw .preparing(name: spec.name, reason: reason)
            }
            let needsNoPermit =
                isOff && vm?.hasLeft != true
                && vm.flatMap { homes.ownership(of: $0) }?.isUnused(besides: order.host) != false
            try driver.resume(spec.uuid) { () throws(StartRefusal) in
                needsNoPermit ? .distantFuture : try permit(order)
            }
        }
    }

    private func migrateOut(_ vm: String, _ address: String, to host: Int) {
        if homes.hasDefinition(of: vm) {
            // Wait until the record is current: the destination defines the VM from it, and the migration
            // removes the snapshots here.
            if let (entry, order) = digest.own.first(where: { $0.vm.uuid == vm }),
                hypervisor.drifts.contains(where: { $0.orderID == order.orderID && $0.definition != nil })
            {
                let holds = entry.preconditions.holds
                if !holds.isEmpty { core?.notMigrated(vm, .migrationHeld(holds: holds)) }
                return
            }
            homes.recordLossOfHistory(of: vm)
        }
        do throws(HypervisorError) {
            try driver.migrateOut(vm, to: address)
            homes.apply(.poolMigrationBegan, of: vm)
            follower.keepCopy()
            log.notice("'\(label(vm))' is migrating to \(name(host))", metadata: ["vm": label(vm)])
        } catch {
            core?.notMigrated(vm, .reported(error: error.description))
        }
    }

    /// How often the daemon is asked to leave or to join again.
    private static let leavingInterval = TimeSpan.seconds(5)

    private func leave(_ by: String) {
        guard host.now() >= nextLeaving, !view.hasTestVM else { return }
        nextLeaving = host.now() + GuestController.leavingInterval
        // The daemon leaves only when it knows that no guest runs here.
        reporter.report(.none)
        do throws(DaemonFailure) {
            try daemon.leave(by: by)
            log.notice("this host is empty and leaves the pool for its maintenance")
        } catch {
            log.warning("this host cannot leave the pool for its maintenance: \(error)")
        }
    }

    private func shutDown(reboots: Bool, _ by: String) {
        // Reboot only after a fresh reading: during a stall, the master may have withdrawn its permission.
        guard host.now() >= nextLeaving, !reboots || host.now() - (view.readAt ?? .distantPast) < .seconds(2)
        else { return }
        nextLeaving = host.now() + GuestController.leavingInterval
        let (verb, cause) = reboots ? ("reboot", "reboots") : ("power off", "shuts down")
        if errors[.powerOff] == nil {
            log.notice("this host is to \(verb), because \(by) \(cause) the pool")
        }
        settle(.powerOff, host.shutDown(reboots: reboots).map { "\(settings.host) cannot \(verb): \($0)" })
    }

    private func rejoin() {
        guard host.now() >= nextLeaving else { return }
        nextLeaving = host.now() + GuestController.leavingInterval
        do throws(DaemonFailure) {
            try daemon.rejoin()
            log.notice("the maintenance of this host is over: it joins the pool again")
        } catch {
            log.warning("this host cannot join the pool again: \(error)")
        }
    }

    // MARK: Supervising

    func supervise(_ guests: [Guest], _ missing: MissingStorages, _ now: MonotonicInstant) {
        guard let liveset = view.liveset, liveset.isMember, liveset.poolState == .active else { return }
        lasting.update(core?.payloads ?? [:], hasStatefile: liveset.canReport(liveset.own), now: now)
        for guest in guests {
            guard let index = guest.orderID.flatMap({ digest.ownIndex[$0] }) else { continue }
            if missing.all.isEmpty, digest.healthy[index] == guest, hypervisor.drifts.isEmpty { continue }
            let (vm, order) = digest.own[index]
            cancelMove(of: vm, order, guest)
            switch supervisor.look(observe(vm, order, guest, missing), now: now) {
            case .kill(let cause):
                log.error("'\(vm.name)' \(cause)", metadata: ["vm": vm.name])
                attempt(vm.name) { () throws(HypervisorError) in try driver.kill(vm.uuid) }
            case .abortMigration:
                let destination = homes.destination(of: vm.uuid)
                driver.cancelMigration(
                    vm.uuid,
                    to: destination.flatMap { core?.payloads[$0]?.report.hypervisor?.migrationURI }
                )
            case .unpause:
                // Without a permit the guest stays paused, and the supervisor tries again.
                try? driver.unpause(vm.uuid) { () throws(StartRefusal) in
                    try daemon.permit(epoch: liveset.epoch, masterNumber: liveset.masterNumber)
                }
            case nil: break
            }
            let state = supervisor.states[order.orderID]
            let isPlain =
                vm.spec.policy == nil && vm.startOrders.count == 1 && guest.state == .running
                && guest.migration == nil && vm.outdatedDisk == nil
            digest.healthy[index] = isPlain && state?.error == nil && state?.kill == nil ? guest : nil
        }
    }

    private func observe(_ vm: VMEntry, _ order: StartOrder, _ guest: Guest, _ missing: MissingStorages)
        -> GuestSupervisor.Observation
    {
        var seen = GuestSupervisor.Observation(vm: vm, order: order, guest: guest)
        seen.wallSeconds = host.wallSeconds
        seen.isHypervisorDown = hypervisor.isDown
        seen.job = hypervisor.inspection.jobs?[vm.uuid]
        // Do not wait for the master's hold, because a migration can end before that is in the record.
        let found = hypervisor.drifts.first { $0.orderID == order.orderID }?.definition
        seen.hasOutdatedDisk = found?.diskTrail?.holds(booting: found?.needs).isEmpty == false
        // `guest.migration` shows only the last phase, which is too late to keep a guest off an old disk.
        if guest.migration != nil || vm.outdatedDisk != nil || seen.hasOutdatedDisk, let core,
            let liveset = view.liveset, let record = core.orders.record
        {
            let evidence = Evidence(liveset: liveset, reports: core.payloads.mapValues(\.report))
            seen.hasPartner = !evidence.migrationPartners(of: vm, besides: order.host, in: record).isEmpty
        }
        seen.hasStatefile = view.liveset.map { $0.canReport($0.own) } ?? false
        if supervisor.awaitsReadiness(vm, order),
            let check = vm.spec.policy?.ready.flatMap(ReadinessCheck.init)
        {
            seen.isReady =
                guest.state == .running
                && (check == .agent
                    ? driver.askGuestAgent(vm.uuid) != nil
                    : host.isReady(check, vm: vm.name, orderID: order.orderID))
        }
        if (vm.spec.policy?.heartbeatSeconds ?? 0) > 0 {
            seen.guestAgentAnsweredAt = driver.askGuestAgent(vm.uuid)
        }
        // A vanished path counts only after a disk error, because the open file may still work.
        let lost = guest.pause == .diskError ? missing.all : missing.failing
        seen.lostDisk = guest.lostDisk ?? (lost.isEmpty ? nil : vm.disksInUse.first(where: lost.contains))
        if let disk = seen.lostDisk ?? guest.hungDisk {
            seen.hasRefuge =
                hasRefuge(vm, disk, needsLogin: guest.lostDisk != nil)
                || guest.hungDisk != nil && settings.mutation.hungDiskWithoutStandby
            seen.storageLossSeconds = core?.orders.record?.settings.storageLossSeconds
        }
        return seen
    }

    /// Whether the master would restart the VM on a host that has `disk`.
    private func hasRefuge(_ vm: VMEntry, _ disk: String, needsLogin: Bool) -> Bool {
        guard var liveset = view.liveset, let core, let record = core.orders.record,
            vm.preconditions.holds.isEmpty
        else { return false }
        var reports = core.payloads.mapValues(\.report)
        if !liveset.storageLive.contains(liveset.own) {
            // Without the statefile the reports are old, but vouches show that the peers still have storage.
            guard liveset.isVouched else { return false }
            liveset.storageLive = Set(liveset.members.keys)
            for row in reports.keys {
                reports[row]?.epoch = liveset.epoch
                reports[row]?.facts?.gaps?.storages.removeAll { !lasting.contains($0, on: row) }
            }
        }
        var barred = [liveset.own: HostObstacle.missingPath(path: disk)]
        for (row, report) in reports where report.facts?.gaps?.storages.contains(disk) != false {
            barred[row] = .diskMayBeLost
        }
        // Bar hosts that do not check Ceph disks; the others report a lost disk as an obstacle.
        for (row, report) in reports where needsLogin && report.hypervisor?.inspection.clientIP == nil {
            barred[row] = .diskNotChecked
        }
        var input = DecisionInput(
            liveset: liveset,
            record: record,
            reports: reports,
            now: host.now(),
            wallSeconds: 0
        )
        input.silent = core.silentHosts
        // Plan without failures to tolerate: only whether the VM fits counts, and that is quick to answer.
        var quick = RecordTransaction(input)
        quick.record.settings.failuresToTolerate = nil
        return quick.plan([quick.need(of: vm, barred: barred)]).unplaced.isEmpty
    }

    private func cancelMove(of vm: VMEntry, _ order: StartOrder, _ guest: Guest) {
        let arrival = vm.startOrders.first { $0.arrival?.of == order.orderID }?.arrival
        if guest.state == .leaving {
            // Also cancel if the destination has no order any more, which means that it has failed.
            guard arrival?.cancellation != nil || arrival?.stage ?? .withdrawn == .withdrawn else { return }
            driver.cancelMigration(vm.uuid, to: nil)
        } else if let cancellation = arrival?.cancellation {
            core?.notMigrated(vm.uuid, .migrationCancelled(cancellation: cancellation))
        }
    }

    /// Empties and resets this host if it cannot prove that a guest's writes are over ([WRITE-2]).
    func watchWrites(_ guests: [Guest], _ now: MonotonicInstant) {
        reporter.update(routes: guests.reduce(into: WriteRoutes()) { $0.formUnion($1.routes) })
        guard let liveset = view.liveset else { return }
        // The report on the statefile proves that a guest is gone. Without it only a fence does.
        let written = core?.payloads[liveset.own]?.report
        let isUnproved =
            liveset.isMember && liveset.poolState == .active && !settings.mutation.hungWritesKeepHost
            && supervisor.overdue(now: now).contains { written?.result(of: $0) == nil }
        let canMigrate =
            isUnproved && liveset.canReport(liveset.own) && !settings.mutation.hungHostNotEmptied
            && listed(guests).contains { $0.guest.mayLeaveBeforeReset }
        let step = supervisor.resetStep(isUnproved: isUnproved, canMigrate: canMigrate, now: now)
        hypervisor.awaitsReset = step != nil
        let why = "a VM that had to stop may still have disk writes in flight"
        settle(
            .guestStorage,
            step.map { _ in
                "\(why): this host migrates its other VMs for up to \(GuestSupervisor.emptyingLimit) and then"
                    + " fences itself, so that the VM can restart"
            }
        )
        guard step == .reset, !liveset.isFencing,
            liveset.isVouched || liveset.storageLive.contains(liveset.own)
        else { return }
        try? daemon.fence(
            hasLostDisk: supervisor.overdue(now: now).contains { stalls.cause(of: $0) == .diskLost }
        )
    }
}

extension StartOrderResult.Outcome {
    /// The end as the driver reports it.
    init(_ cause: GuestEnd.Cause) {
        switch cause {
        case .stopped: self = .stopped
        case .shutDown: self = .shutDown
        case .crashed, .destroyed: self = .ended
        case .saved: self = .saved
        case .migratedOut: self = .migratedOut
        }
    }
}
