import ManagerAPI
import PoolModel

/// A claim on its way to the statefile.
struct PendingClaim {
    let claim: Claim
    /// The first reading that began after the statefile had the claim.
    private var reading: UInt64?

    init(_ claim: Claim) { self.claim = claim }

    /// Whether the claim is written, and a reading of all areas has followed.
    mutating func isRecorded(_ core: ManagerState) -> Bool {
        if reading == nil, core.payloads[core.orders.host]?.report.homes?.claims?.contains(claim) == true {
            reading = core.readings + 1
        }
        // Every host that may be on needs a usable area: a damaged one, or one that is blank after `pool
        // recover`, may lack a claim. Only a member knows which hosts are dead.
        let resting = (core.newestRecord?.maintenance ?? []).filter { !$0.isConfirmedOff }.map(\.host)
        let hosts = core.liveset.map { $0.isMember ? resting + $0.liveset : $0.rows }
        let isComplete = hosts?.allSatisfy {
            core.damaged[$0] == nil && (core.payloads[$0] != nil || !core.isRecovering)
        }
        return isComplete == true && reading.map { core.lastReading >= $0 } == true
    }
}

/// A start that the hypervisor's hook has asked about.
struct HandStart {
    let request: HostRequest
    let attempt: StartAttempt
    let needs: GuestNeeds
    var pending: PendingClaim?
    /// The hook was told in time that the start waits only for its mirrors.
    var awaitsMirrors = false
}

/// Checks `Ownership.refusal` before any emulator begins on a disk of the pool ([OWN-2]).
///
/// This part of `ManagerLoop` runs on the loop's thread. It answers libvirt's hook about each start by hand,
/// and `GuestController` about each order. A `HandStart` lasts from the hook's question until the answer, or
/// until the hook gives up.
///
/// A start by hand first puts a claim on the statefile, through `HomeController`, and then reads all areas.
/// So of two hosts that start one VM, at least one sees the other. The guard never waits for libvirt, which
/// is itself waiting for the hook.
final class StartGuard: LoopPart {
    let shared: LoopState
    private let homes: HomeController
    let mirrors: MirrorController
    private let reporter: GuestReporter
    private(set) var handStarts: [HandStart] = []
    /// By order: the reading after which this host would know of a start by hand.
    private var lookouts: [StartOrderID: UInt64] = [:]

    init(_ shared: LoopState, homes: HomeController, mirrors: MirrorController, reporter: GuestReporter) {
        self.mirrors = mirrors
        self.shared = shared
        self.homes = homes
        self.reporter = reporter
    }

    func add(_ start: HandStart) { handStarts.append(start) }
    func keep(_ orderIDs: Set<StartOrderID>) { lookouts = lookouts.filter { orderIDs.contains($0.key) } }

    /// Whether a start waits for the next reading.
    var awaitsReading: Bool {
        !handStarts.isEmpty || homes.awaitsReading || mirrors.awaitsReading
            || lookouts.values.contains { $0 > core?.lastReading ?? 0 }
    }

    private enum Verdict {
        case admit
        /// The hook learns the text at once, and takes it as the answer if no other one comes.
        case wait(String)
        /// Like `wait`, but for `StartHook.mirrorDecisionLimit`.
        case awaitMirror(String)
        case refuse(String)
    }

    /// Answers the hook without asking the hypervisor, which is itself waiting for the hook.
    func answerHandStarts(_ now: MonotonicInstant) {
        guard !handStarts.isEmpty else { return }
        view.interimRefusals = [:]
        handStarts = handStarts.compactMap { advance($0, now) }
        homes.announce(handStarts.compactMap(\.pending))
    }

    /// Returns nil once the hook has its answer.
    private func advance(_ start: HandStart, _ now: MonotonicInstant) -> HandStart? {
        var start = start
        let age = now - start.request.askedAt
        var refusal: String? = "the hook has given up"
        let hasGivenUp = age >= (start.awaitsMirrors ? StartHook.mirrorLimit : StartHook.limit)
        if !hasGivenUp {
            switch verdict(on: &start) {
            case nil: return start
            case .awaitMirror(let text)
            where age <= (start.awaitsMirrors ? StartHook.mirrorDecisionLimit : StartHook.decisionLimit):
                (start.awaitsMirrors, view.interimRefusals[start.request.id]) = (true, text)
                return start
            case .wait(let text) where age <= StartHook.decisionLimit:
                view.interimRefusals[start.request.id] = text
                return start
            case .wait(let text), .awaitMirror(let text), .refuse(let text): refusal = text
            case .admit: refusal = nil
            }
        }
        if hasGivenUp {
            log.info(
                "the hook has decided about the start of '\(start.needs.name ?? "")' without this manager"
            )
        } else if let refusal {
            log.warning("the start of '\(start.needs.name ?? "")' is refused: \(refusal)")
        } else if let claim = start.pending?.claim {
            homes.admit(claim)
        }
        operators.settle(
            HostAnswer(id: start.request.id, isAccepted: refusal == nil, text: refusal ?? "it may start")
        )
        return nil
    }

    /// Nil while this host knows nothing for or against the start; the hook then decides by its own lists.
    private func verdict(on start: inout HandStart) -> Verdict? {
        if settings.mutation.hookAdmitsAll { return .admit }
        guard let uuid = start.needs.uuid, core != nil else { return nil }
        // `obstacle(to:)` has admitted the pool's own starts and migrations.
        let expected: Guest.State = start.attempt.isIncoming ? .incoming : .starting
        if driver.guests().contains(where: { $0.uuid == uuid && $0.orderID != nil && $0.state == expected }) {
            return .admit
        }
        if let risk = driver.guests().first(where: { $0.uuid == uuid })?.lateWrites {
            return .wait("its former run \(GuestSupervisor.unsentWrites): \(risk); wait, or reboot this host")
        }
        // The hook's question proves that the domain's last emulator here is gone, whatever the list says.
        homes.recordEmulatorGone(of: uuid)
        guard let followed = homes.followed else { return nil }
        let vm = followed.vms[uuid]
        if vm == nil, !start.attempt.isIncoming, homes.hasDefinition(of: uuid),
            let release = followed.record.released?.first(where: {
                $0.uuid == uuid && $0.host != core?.orders.host
            })
        {
            return .refuse(
                "this definition is out of date; the VM has left the pool, and is on \(name(release.host))"
            )
        }
        var shared = followed.sharers(of: start.needs)
        var storage: Verdict?
        switch driver.checkDisks(
            of: start.attempt.definition,
            request: start.request.id,
            isIncoming: start.attempt.isIncoming
        ) {
        case .checked(let found, let local):
            shared = followed.sharers(of: start.needs, local: local).merging(found) { first, _ in first }
        case .refused(let reason): storage = .refuse(reason)
        // Leave the decision to the hook: hanging storage proves nothing, but the hook may have a proof.
        case .pending where vm == nil && shared.isEmpty: return nil
        case .pending(let reason): storage = .wait(reason)
        }
        guard vm != nil || !shared.isEmpty else {
            start.pending = nil
            return storage ?? .admit
        }
        claim(&start, uuid, isPoolVM: vm != nil, followed, shared)
        let isRecorded = core.map { start.pending?.isRecorded($0) == true } ?? false
        if let refusal = ownersVerdict(on: start, followed, shared, isRecorded: isRecorded) { return refusal }
        if !start.attempt.isAllowed, let wait = recoveryVerdict(followed) { return wait }
        // A forced start passes without a recorded claim, but only after `decisionLimit`.
        if start.attempt.isAllowed, !isRecorded, host.now() - start.request.askedAt <= StartHook.decisionLimit
        {
            return nil
        }
        // Skip the host checks for a forced start without a recorded claim: the reports may be old.
        let isJudged = isRecorded || !start.attempt.isAllowed
        guard storage == nil, let vm else { return storage ?? .admit }
        return (isJudged ? hostsVerdict(on: start, vm, followed) : nil)
            ?? mirrorsVerdict(on: start, vm, followed)
    }

    private func recoveryVerdict(_ followed: FollowedRecord) -> Verdict? {
        guard let other = core?.hostWithCopy(newerThan: followed.record.version) else { return nil }
        return .wait(
            "\(name(other)) has a newer pool record than this host, and the new statefile does not have it"
                + " yet; try again when high availability is on. For an emergency, see"
                + " 'holdfast vm allow-start --help'"
        )
    }

    private func mirrorsVerdict(on start: HandStart, _ vm: VMEntry, _ followed: FollowedRecord) -> Verdict {
        // Refuse migrations by hand: libvirt would resume even if the source has written alone ([MIRROR-5]).
        guard !start.attempt.isIncoming || followed.record.mirrors(of: vm).isEmpty else {
            return .refuse("'\(vm.name)' has a mirrored disk; migrate it with 'holdfast vm migrate'")
        }
        guard let obstacle = mirrors.obstacle(to: vm, isByHand: true) else { return .admit }
        return mirrors.mayOpen(vm) ? .awaitMirror(obstacle) : .wait(obstacle)
    }

    /// Makes the start's claim, unless it has the right one.
    private func claim(
        _ start: inout HandStart,
        _ uuid: String,
        isPoolVM: Bool,
        _ followed: FollowedRecord,
        _ shared: [String: String]
    ) {
        let former = start.pending?.claim
        guard former?.sharesWith != shared.keys.sorted() || former?.entry == .rival && isPoolVM else {
            return
        }
        let entry: Ownership.Entry = !isPoolVM ? .rival : start.attempt.isIncoming ? .arrival : .start
        var claim = homes.newClaim(entry, uuid, named: start.needs.name ?? uuid)
        claim.id = start.request.id
        claim.sharesWith = shared.keys.sorted()
        if !shared.isEmpty { claim.disks = start.needs.disks?.keys.sorted() }
        let written = start.needs.writtenDisks
        if shared.allSatisfy({
            start.needs.disks?[$1] == .read
                && written.isDisjoint(with: (followed.vms[$0]?.needs?.disks ?? [:]).keys)
        }) {
            claim.sharing = .reader
        }
        start.pending = PendingClaim(claim)
    }

    /// Asks `Ownership` about the VM itself, and about each VM in `shared`, with which it shares a disk.
    private func ownersVerdict(
        on start: HandStart,
        _ followed: FollowedRecord,
        _ shared: [String: String],
        isRecorded: Bool
    ) -> Verdict? {
        guard let core, let claim = start.pending?.claim else { return nil }
        // Do not judge a forced start without a recorded claim: this host's reports may be old.
        if start.attempt.isAllowed, !isRecorded { return nil }
        for var vm in ([claim.uuid] + claim.sharesWith).compactMap({ followed.vms[$0] }) {
            let entry = vm.uuid == claim.uuid ? claim.entry : claim.sharing
            // Only the home's definition can start; another host's says nothing about the VM.
            if entry == .arrival || entry == .start && followed.ownVMs.contains(vm.uuid) {
                vm.preconditions.holds = vm.holds(booting: start.needs)
            }
            if hypervisor.hasFinished(vm.storage.move) { vm.storage.move = nil }
            guard var ownership = homes.ownership(of: vm) else { return .wait("the daemon does not answer") }
            // Ask the driver too: a forced start needs no claim, so this host's last report may lack it.
            if entry.isOtherDomain, driver.guests().contains(where: { $0.uuid == vm.uuid }) {
                ownership.uses.append(Ownership.Use(.guest, on: core.orders.host))
            }
            if entry == .arrival {
                let source = sourceVerdict(of: vm, ownership, request: start.request.id)
                guard source != .pending else {
                    return .wait("the home of '\(vm.name)' has not answered yet")
                }
                ownership.ownerKeepsRunning = source == .keepsRunning
            }
            if start.attempt.isAllowed {
                // A forced start overrules holds and silent hosts, but not what a working host reports.
                vm.preconditions.holds.removeAll { $0.ends(with: .found) || $0.hostOfCopy != nil }
                ownership.hasOutdatedDisk = false
                ownership.hasLeft = false
                ownership.isHeld = !vm.preconditions.holds.isEmpty || vm.isMovingDisks
                ownership.owner = entry == .start ? core.orders.host : ownership.owner
                ownership.uses.removeAll { core.silentHosts.contains($0.host) }
            }
            guard let refusal = ownership.refusal(of: entry, on: core.orders.host, isRecorded: isRecorded)
            else { continue }
            let clash = shared[vm.uuid].map {
                "'\(claim.name)' uses the disk \($0) of '\(vm.name)', and two users would destroy it; "
            }
            let text = (clash ?? "") + refusal.message(about: vm, on: settings.host, name)
            return refusal.mayPass ? .wait(text) : .refuse(text)
        }
        return nil
    }

    /// Asks the VM's home whether it is the source of the arriving guest; nil if there is nobody to ask.
    private func sourceVerdict(of vm: VMEntry, _ owner: Ownership, request: String) -> SourceVerdict? {
        guard let core, let home = owner.owner, home != core.orders.host,
            owner.uses.contains(where: { $0.host == home }),
            let address = core.payloads[home]?.report.hypervisor?.migrationURI
        else { return nil }
        return driver.checkSource(of: vm.uuid, at: address, request: request)
    }

    /// The objection to running the VM on this host; nil if the host is fit for it.
    private func hostsVerdict(on start: HandStart, _ vm: VMEntry, _ followed: FollowedRecord) -> Verdict? {
        let isAllowed = start.attempt.isAllowed
        guard let core, let liveset = view.liveset else {
            return isAllowed ? nil : .wait("the daemon does not answer")
        }
        let own = core.orders.host
        let transaction = view.transaction(followed.record, budget: core.budget)
        // Check who uses the disks, because a disk that is plugged into a running domain has no claim.
        let users = DiskUsers(transaction, vms: [], besides: isAllowed ? core.silentHosts : [])
        if !start.attempt.isIncoming, let rival = users.rival(of: vm) { return .wait(rival.description) }
        guard !isAllowed else { return nil }
        if !start.attempt.isIncoming {
            guard homes.isSettled(vm) else {
                return .wait("'\(vm.name)' is being defined on this host; try again")
            }
            // Only the last host knows the disks. After `vm start`, only saved memory still names it.
            if vm.storage.history?.unwatched != nil, vm.release?.host != own,
                transaction.hostWithSavedMemory(of: vm) != own
            {
                return .refuse(
                    "the pool did not see how '\(vm.name)' ended, so its disks must be checked;"
                        + " start it with 'holdfast vm start'"
                )
            }
            if liveset.hasHost(own), let obstacle = transaction.fitness.firmwareObstacle(vm, on: own) {
                return .refuse("this host \(obstacle)")
            }
        }
        guard !isOff else { return nil }
        guard liveset.isMember, !followed.record.isInMaintenance(own) else {
            let state =
                followed.record.isInMaintenance(own) ? "in maintenance" : "not a member of the pool now"
            return .refuse(
                "\(name(own)) is \(state), so '\(vm.name)' would not be protected here; use another host, or"
                    + " 'holdfast vm start'"
            )
        }
        do throws(StartRefusal) {
            _ = try reporter.permit([start.needs], in: liveset)
            return nil
        } catch {
            return .wait("this host may not start a VM now: \(error)")
        }
    }

    /// Why an order must not be carried out yet, or at all; nil if it may.
    func obstacle(to order: StartOrder, _ spec: GuestSpec) -> HypervisorError? {
        guard let core, let liveset = view.liveset, let followed = homes.followed else { return nil }
        guard let vm = followed.vms[spec.uuid], let ownership = homes.ownership(of: vm, asking: order.orderID)
        else {
            return .failed(name: spec.name, reason: "it has left the pool")
        }
        guard !vm.hasMovedOn(from: order.host) else {
            return .failed(name: vm.name, reason: "somebody has migrated it since the order was given")
        }
        if order.arrival == nil, let hold = vm.preconditions.holds.first(where: { $0.hostOfCopy != nil }) {
            return .held(name: vm.name, hold)
        }
        if let domain = driver.domains?[spec.uuid], !domain.isRunning, !homes.isSettled(vm),
            !settings.mutation.staleCopyKept
        {
            return .preparing(name: vm.name, reason: "this host's old definition of it is being removed")
        }
        // Wait for a new reading, which would show a start by hand. That is needless if the home is dead and
        // so admits no start, or for an incoming guest, which waits for its source's confirmation.
        var isRecorded =
            order.arrival != nil || vm.ownership.home.map { liveset.liveset.contains($0.host) } != true
        if !isRecorded {
            let reading = lookouts[order.orderID] ?? core.readings + 1
            lookouts[order.orderID] = reading
            isRecorded = core.lastReading >= reading
        }

        let entry: Ownership.Entry = order.arrival == nil ? .order : .arrival
        switch ownership.refusal(of: entry, on: core.orders.host, isRecorded: isRecorded) {
        case nil: return mirrors.obstacle(to: vm).map { .preparing(name: vm.name, reason: $0) }
        case .inUse(let use) where use.kind != .guest && use.kind != .order:
            return .preparing(name: vm.name, reason: "it \(use.words(name))")
        case let refusal? where isRecorded:
            return .failed(name: vm.name, reason: refusal.message(about: vm, on: settings.host, name))
        case _?: return .preparing(name: vm.name, reason: "it makes sure that nobody else starts it")
        }
    }
}
