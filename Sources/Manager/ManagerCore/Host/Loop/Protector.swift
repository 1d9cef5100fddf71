import DaemonAPI
import ManagerAPI
import PoolModel

/// A request to protect or release VMs of this host, from its arrival until it is withdrawn.
private struct HomeTask {
    let seenAt: MonotonicInstant
    /// The VMs for which a change was made, with their names; nil until the hypervisor has listed them.
    var changed: [(uuid: String, name: String)]?
    var refusals: [String] = []
    var answer: HostAnswer?
}

/// Carries out `vm protect` and `vm release` for this host's VMs ([OWN-1]).
///
/// This part of `ManagerLoop` runs on the loop's thread, and also serves `protect-new-vms`. It keeps one task
/// for each request, until the asking host has seen the answer.
///
/// It never writes the pool record. It checks the domain, and has `HomeController` report a `HomeChange`,
/// which every host counts at once. So both commands work without a master, and neither stops a guest.
final class Protector: LoopPart {
    let shared: LoopState
    private let homes: HomeController
    private let reporter: GuestReporter
    /// By the request's id.
    private var tasks: [String: HomeTask] = [:]
    /// By UUID: the new VMs that could not be protected, when that was, and why.
    private var refused: [String: (at: MonotonicInstant, texts: [String])] = [:]

    private static let retryInterval = TimeSpan.seconds(10)

    init(_ shared: LoopState, homes: HomeController, reporter: GuestReporter) {
        self.shared = shared
        self.reporter = reporter
        self.homes = homes
    }

    var isIdle: Bool { tasks.isEmpty }
    var answers: [HostAnswer] { tasks.values.compactMap(\.answer) }

    func work(_ now: MonotonicInstant) {
        guard let followed = homes.followed, core != nil, let domains = driver.domains else { return }
        if !homes.isResting { protectNewVMs(followed, domains, now) }
        workOnTasks(now)
        homes.reportChanges()
    }

    private func workOnTasks(_ now: MonotonicInstant) {
        let requests = view.tasks.filter { $0.isMeant(for: settings.host) }
        tasks = tasks.filter { id, _ in requests.contains { $0.id == id } }
        for request in requests {
            guard let asked = request.kind as? ProtectionRequest else { continue }
            var task = tasks[request.id] ?? HomeTask(seenAt: now)
            if task.changed == nil, driver.hasListed(since: task.seenAt),
                asked.spec == nil || mayProtect(asked.uuids),
                asked.spec == nil || now - task.seenAt > Self.retryInterval
                    || asked.uuids.allSatisfy(isDescribed)
            {
                (task.changed, task.refusals) =
                    asked.spec.map {
                        protect(asked.uuids, $0, isChosen: asked.isChosen, by: request.by, now)
                    }
                    ?? release(asked.uuids, by: request.by)
            } else if task.answer == nil, let changed = task.changed {
                task.answer = answer(to: request.id, changed, task.refusals, isRelease: asked.spec == nil)
            }
            tasks[request.id] = task
        }
    }

    /// Protects the VMs that somebody has defined since the pool's `protect-new-vms` was set.
    private func protectNewVMs(
        _ followed: FollowedRecord,
        _ domains: [String: KnownDomain],
        _ now: MonotonicInstant
    ) {
        let outside = Set(domains.values.filter { $0.isDefined && followed.vms[$0.uuid] == nil }.map(\.uuid))
        var settled = outside
        defer { homes.recordKnown(outsiders: settled) }
        guard followed.record.settings.protectsNewVMs == true, let known = homes.knownOutsiders else {
            return
        }
        let others = workingReports.values.flatMap { $0.homes?.others ?? [] }.map(\.uuid)
        let new = outside.subtracting(known).subtracting(others).subtracting(
            followed.record.released?.map(\.uuid) ?? []
        )
        refused = refused.filter { new.contains($0.key) }
        // A new VM's predecessor may still be leaving the pool, so a refusal is not final.
        settled.subtract(new)
        if !new.isEmpty { homes.endRest() }
        let due = new.filter { now - (refused[$0]?.at ?? .distantPast) >= Self.retryInterval }.sorted()
        guard !due.isEmpty, mayProtect(due) else { return }
        var spec = VMSpec()
        spec.priority = .restart
        for uuid in due {
            let texts = protect([uuid], spec, isChosen: true, by: "protect-new-vms", now).refusals
            if texts != refused[uuid]?.texts { texts.forEach { log.warning($0) } }
            refused[uuid] = (now, texts)
            if texts.isEmpty { settled.insert(uuid) }
            homes.refreshRecord()
        }
    }

    private func live(_ uuid: String) -> LiveDefinition? {
        driver.definition(DefinitionQuery(uuid: uuid, former: "", isHome: true, isDesiredOn: true))
    }

    private func isDescribed(_ uuid: String) -> Bool {
        driver.domains?[uuid] == nil || live(uuid) != nil
    }

    /// Gets a permit before a member protects a running guest, so that the host cannot withdraw while that
    /// guest runs ([LEAVE-5]).
    private func mayProtect(_ uuids: [String]) -> Bool {
        let running = uuids.filter { driver.domains?[$0]?.isRunning == true }
        guard let liveset = view.liveset, liveset.isMember, liveset.poolState == .active, !running.isEmpty
        else { return true }
        let needs = running.compactMap { live($0)?.needs }
        return (try? reporter.permit(needs, in: liveset)) != nil
    }

    private func protect(
        _ uuids: [String],
        _ spec: VMSpec,
        isChosen: Bool,
        by: String,
        _ now: MonotonicInstant
    ) -> (changed: [(uuid: String, name: String)], refusals: [String]) {
        guard let followed = homes.followed, let own = core?.orders.host else { return ([], []) }
        var transaction = view.transaction(followed.record, budget: core?.budget)
        var (changed, refusals) = ([(uuid: String, name: String)](), [String]())
        for uuid in uuids where followed.vms[uuid] == nil {
            let domain = driver.domains?[uuid]
            guard let domain, let live = live(uuid) else {
                refusals.append(
                    "'\(domain?.name ?? uuid)' is not protected:"
                        + " libvirt on \(settings.host) does not describe it; try again"
                )
                continue
            }
            if let refusal = refusal(ofCopy: domain, isChosen: isChosen, now) {
                refusals.append("'\(domain.name)' is not protected: \(refusal)")
                continue
            }
            var registration = Registration(name: domain.name, spec: spec, definition: live.text)
            registration.needs = live.needs
            registration.isStarted = domain.isRunning
            if let former = followed.record.released?.first(where: { $0.uuid == uuid }) {
                registration.inheritDisks(of: former, now: live)
            }
            if spec.memoryMiB == 0 { registration.spec.memoryMiB = live.needs?.memoryMiB ?? domain.memoryMiB }
            // The VM is judged as a VM of this host, whose local disks no other host has.
            var placed = registration
            placed.host = own
            let request = HostRequest(id: uuid, by: by, kind: placed)
            let answer = RequestRules.answer(request, transaction)
            if let reason = answer.isAccepted ? driver.obstacle(to: live.text) : answer.text {
                refusals.append("'\(domain.name)' is not protected: \(reason)")
                continue
            }
            transaction.add(.answer(request, answer))
            homes.protect(registration, uuid: uuid, on: own, by: by)
            changed.append((uuid, domain.name))
        }
        return (changed, refusals)
    }

    /// Why this host's definition may not be the VM's newest; nil if it runs here, or no other host has one.
    ///
    /// `now` is the start of the turn, because no sign of life is read while the turn waits for libvirt.
    private func refusal(ofCopy domain: KnownDomain, isChosen: Bool, _ now: MonotonicInstant) -> String? {
        guard !domain.isRunning else { return nil }
        let copies = workingReports.compactMapValues { $0.homes?.others?.first { $0.uuid == domain.uuid } }
        if let row = copies.filter(\.value.isRunning).keys.min() {
            return "it runs on \(name(row)); protect it there"
        }
        let unknown = homes.unlistedHosts(since: now - AreaMonitor.lateness)
        guard !isChosen, let row = unknown.first ?? copies.keys.min() else { return nil }
        return
            "\(name(row)) \(unknown.isEmpty ? "has it too" : "has not listed its VMs"), and may have a newer"
            + " definition; if \(settings.host) has the newest one, say so with --host \(settings.host)"
    }

    private func release(_ uuids: [String], by: String) -> (
        changed: [(uuid: String, name: String)], refusals: [String]
    ) {
        var (changed, refusals) = ([(uuid: String, name: String)](), [String]())
        for vm in uuids.compactMap({ homes.followed?.vms[$0] }) {
            guard homes.followed?.record.mirrors(of: vm).isEmpty == true else {
                refusals.append(
                    "'\(vm.name)' is not released, because only the pool opens its mirrored disk;"
                        + " move that away first, with 'holdfast vm move-disk \(vm.name) --to DIRECTORY --local'"
                )
                continue
            }
            guard homes.isSettled(vm), vm.ownership.home?.host == core?.orders.host,
                isOff || vm.startOrders.allSatisfy(\.isRunning),
                vm.storage.move?.host != vm.ownership.home?.host || vm.storage.move?.stage == .ended
                    || hypervisor.hasFinished(vm.storage.move),
                vm.ownership.home.flatMap({ homes.ownership(of: vm)?.isUnused(besides: $0.host) }) == true
            else {
                refusals.append(
                    "'\(vm.name)' is not released, because it is being started,"
                        + " or it or its disks are being moved; try again"
                )
                continue
            }
            homes.make(.release, of: vm.uuid, by: by)
            changed.append((vm.uuid, vm.name))
        }
        return (changed, refusals)
    }

    /// Nil until the pool has every change for certain.
    private func answer(
        to id: String,
        _ changed: [(uuid: String, name: String)],
        _ refusals: [String],
        isRelease: Bool
    ) -> HostAnswer? {
        var refusals = refusals
        for (uuid, name) in changed {
            guard homes.areChangesRecorded(of: uuid) else {
                return nil
            }
            let isInPool = homes.followed?.vms[uuid] != nil
            if isInPool == isRelease {
                refusals.append("'\(name)' was changed by somebody else at the same time; try again")
            } else if isRelease, homes.hasDefinition(of: uuid) {
                return nil
            }
        }
        return HostAnswer(id: id, isAccepted: refusals.isEmpty, text: refusals.joined(separator: "\n"))
    }
}

extension Registration {
    /// Continues from what the pool knew of the VM's disks when it released the VM ([OWN-5]).
    fileprivate mutating func inheritDisks(of former: ReleasedVM, now live: LiveDefinition) {
        diskTrail = former.diskTrail
        if let open = live.emulatorDisks ?? live.openDisks {
            // A guest that runs shows which disks are the right ones.
            diskTrail?.update(open: open)
        } else {
            holds = former.holds ?? []
            holds.end(with: .newDisk(written: needs?.writtenDisks ?? []))
        }
        holds += diskTrail?.holds(booting: needs) ?? []
    }
}
