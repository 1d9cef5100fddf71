import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

/// Gives `MirrorRule` its facts for each mirror of this host, and carries out what it decides.
final class MirrorController: LoopPart {
    /// What this run of the manager knows of one mirror, besides its report.
    private struct Memory {
        var rule: MirrorRule?
        /// Whether the fence handler may succeed; nil at first, as an earlier run may have left a permit.
        var isPermitted: Bool?
        /// The first reading that began after the statefile had the claim.
        var reading: UInt64?
        var connectedAt = MonotonicInstant.distantPast
        var running: (action: MirrorAction, stage: DiskMirror.Stage)?
        var failed: MirrorAction?
        /// Since when `failed` has kept failing.
        var failedSince = MonotonicInstant.distantFuture
        var progress = MirrorProgress()
        var resyncTime = RemainingTime()
        /// The options that were last set, with the `diskToken` of that time.
        var tuned: (tuning: MirrorTuning, diskToken: String?)?
        var pauses: [MirrorAction: MonotonicInstant] = [:]
    }

    let shared: LoopState
    private let drbd: (any MirrorDriver)?
    private let homes: HomeController
    private let reporter: GuestReporter
    /// By path.
    private var memories: [String: Memory] = [:]
    /// The UUIDs of the VMs whose start by hand waits only for their mirrors.
    private var handStarts: Set<String> = []
    /// The paths of the mirrors whose resync waits for another.
    private var waiting: Set<String> = []
    private var generation = ""
    private var sparedAt = MonotonicInstant.distantPast
    private(set) var isIdle = true

    /// How long a claim waits after the peer is lost, so that the daemon knows if heartbeats are lost too.
    private static let claimDelay = TimeSpan.seconds(3)

    init(_ shared: LoopState, drbd: (any MirrorDriver)?, homes: HomeController, reporter: GuestReporter) {
        (self.shared, self.drbd, self.homes, self.reporter) = (shared, drbd, homes, reporter)
    }

    /// Goes on in areas that were just opened; `former` is the last report of an earlier run.
    func open(generation: String, former: ManagerReport?) {
        self.generation = generation
        guard let former else { return }
        hypervisor.mirrors = former.hypervisor?.mirrors?.mapValues { side in
            var side = side
            side.diskToken = nil
            if side.generation != generation { side.claim = .unknown }
            if former.boot != settings.boot { side.update(MirrorDevice(), at: former.beatWallSeconds) }
            return side
        }
    }

    var awaitsReading: Bool { memories.values.contains { $0.reading ?? 0 > core?.lastReading ?? 0 } }

    /// Why the VM cannot open its mirrors here yet, or a migrated guest cannot resume; nil if it can.
    func obstacle(to vm: VMEntry, isByHand: Bool = false) -> String? {
        for mirror in core?.orders.record?.mirrors(of: vm) ?? [] {
            if isByHand { handStarts.insert(vm.uuid) }
            // Wait until the source reports its guest gone; only that report has the source's final claim.
            let awaitsSource =
                memories[mirror.path]?.rule?.use == .incoming && peerReport(of: mirror)?.guest(of: vm) != nil
            guard awaitsSource || !isReady(mirror.path) else { continue }
            let status = MirrorStatus(mirror, reports: view.reports, hosts: view.hosts)
            return status.obstacle(on: settings.host).map { "this host \($0)" }
                ?? hypervisor.mirrors?[mirror.path]?.failure
                ?? "its mirror of \(mirror.device) is being opened" + (isByHand ? "; try again" : "")
        }
        return nil
    }

    /// Whether this host has usable copies of the VM's mirrors, so that opening them only takes time.
    func mayOpen(_ vm: VMEntry) -> Bool {
        (core?.orders.record?.mirrors(of: vm) ?? []).allSatisfy {
            memories[$0.path]?.rule?.mayStart == true
                && hypervisor.mirrors?[$0.path]?.partialFailure != .heldOpen
        }
    }

    /// Adds the mirrors whose writes wait, with the time at which that began.
    func addStalls(to missing: inout MissingStorages) {
        for (path, memory) in memories {
            if let onset = memory.progress.stallOnset { missing.stalled[path] = onset }
        }
    }

    func isReady(_ path: String) -> Bool {
        memories[path].map {
            $0.rule?.isReady == true && $0.rule?.use != .nothing && $0.running?.action != .demote
        } == true
    }

    /// Marks the guests that have lost a mirror.
    func work(_ guests: inout [Guest]) {
        guard let drbd, digest.version != nil, let record = core?.orders.record,
            record.mirrors != nil || !memories.isEmpty
        else { return }
        if host.now() - sparedAt >= .seconds(2) || record.mirrors == nil {
            reporter.update(spared: view.transaction(record, budget: nil).sparedHosts)
            sparedAt = host.now()
        }
        let own = digest.mirrors.filter { $0.mirror.hosts.contains(settings.host) }
        for (mirror, _) in own { consumeOutcome(of: mirror.path, drbd) }
        guard let status = drbd.status() else { return memories.keys.forEach { memories[$0]?.rule = nil } }
        handStarts = handStarts.filter { uuid in homes.report.claims?.contains { $0.uuid == uuid } == true }
        var sides: [String: MirrorSide] = [:]
        waiting = Self.waitingResyncs(own.filter { status[$0.mirror.path]?.device.isResyncTarget == true })
        isIdle = true
        for (mirror, vm) in own {
            let index = guests.firstIndex {
                $0.liveNeeds?.disks?[mirror.path] != nil
                    || vm?.needs?.disks?[mirror.path] != nil
                        && ($0.uuid ?? $0.name) == ($0.uuid == nil ? vm?.name : vm?.uuid)
            }
            var side =
                hypervisor.mirrors?[mirror.path]
                ?? MirrorSide(claim: mirror.stage == .creating ? .shared : .unknown)
            let (device, counters) = status[mirror.path] ?? (MirrorDevice(), MirrorCounters())
            side.update(device, at: host.wallSeconds)
            memories[mirror.path, default: Memory()].progress.observe(counters, of: device, now: host.now())
            let rule = decide(mirror, &side, vm, index.map { guests[$0] }, drbd)
            sides[mirror.path] = side
            // Do not detach the disk by force: the kernel panics if it then completes a request after all.
            if side.partialFailure == .diskHung, side.device.isInSync, !settings.mutation.hungDiskKept,
                let index
            {
                guests[index].hungDisk = mirror.path
            }
            guard rule.isLost, let index else { continue }
            guests[index].writeBan = "this host no longer has a current copy of \(mirror.device)"
            if guests[index].state == .incoming { try? driver.kill(guests[index].uuid ?? guests[index].name) }
        }
        memories = memories.filter { sides[$0.key] != nil }
        hypervisor.mirrors = sides.isEmpty ? nil : sides
    }

    /// From each peer, only the mirror of the VM that would restart first is resynced.
    static func waitingResyncs(_ targets: [(mirror: DiskMirror, vm: VMEntry?)]) -> Set<String> {
        let last = PlannerRank(isBestEffort: true, order: -1)
        let queues = Dictionary(grouping: targets) { Set($0.mirror.hosts) }.values
        let waiting = queues.flatMap { $0.sorted { $0.vm?.rank ?? last < $1.vm?.rank ?? last }.dropFirst() }
        return Set(waiting.map(\.mirror.path))
    }

    private func decide(
        _ mirror: DiskMirror,
        _ side: inout MirrorSide,
        _ vm: VMEntry?,
        _ guest: Guest?,
        _ drbd: any MirrorDriver
    ) -> MirrorRule {
        var memory = memories[mirror.path] ?? Memory()
        defer { memories[mirror.path] = memory }
        if side.device.link == .connected { memory.connectedAt = host.now() }
        let (peer, token) = (peerSide(of: mirror), "\(settings.boot.prefix(8))/\(host.now().nanoseconds)")
        side.diskToken = side.diskToken ?? token
        var rule = facts(mirror, side, memory, vm, use(of: mirror, vm, guest))
        // The device was read after the peer's report.
        if rule.admitsPeer, let peer { side.admitted = peer.diskToken }
        rule.claim = mirror.choice.map { $0.host == settings.host ? .sole : .shared } ?? rule.nextClaim
        if rule.claim != side.claim { announce(rule.claim, of: mirror) }
        if rule.claim != side.claim || memory.rule == nil || side.generation != generation {
            (side.claim, side.generation, memory.reading) = (rule.claim, generation, nil)
            side.token = token
        } else if let core, side.claim == .sole, memory.reading == nil,
            core.payloads[core.orders.host]?.report.hypervisor?.mirrors?[mirror.path]?.token == side.token
        {
            memory.reading = core.readings + 1
        }
        rule.isRecorded = core?.lastReading ?? 0 >= memory.reading ?? .max
        if memory.isPermitted != rule.isPermitted {
            memory.isPermitted = drbd.permit(mirror, rule.isPermitted) ? rule.isPermitted : nil
        }
        memory.rule = rule
        var actions = side.actions(for: mirror, on: settings.host, rule, guest: guest)
        actions += tuningActions(for: mirror, side, memory, vm)
        side.minutesLeft = memory.resyncTime.minutes(at: side.device.resyncPercent, now: host.now())
        if memory.failed.map(actions.contains) != true { (side.failure, side.refused) = (nil, nil) }
        let found = partialFailure(of: side, memory)
        if exchange(&side.partialFailure, with: found) != found, let found { warn(of: found, in: mirror) }
        if found == .peerDropped, !settings.mutation.hungPeerRejoins {
            actions.removeAll { $0 == .connect }
        }
        if memory.progress.isPeerHung, !settings.mutation.hungPeerKept { actions.insert(.disconnect, at: 0) }
        if memory.running == nil,
            let action = actions.first(where: { host.now() >= memory.pauses[$0] ?? .distantPast })
        {
            memory.running = (action, mirror.stage)
            drbd.begin(action, on: mirror)
        }
        if memory.progress.stallOnset != nil || side.claim == .sole && !rule.isRecorded { isIdle = false }
        return rule
    }

    private func tuningActions(for mirror: DiskMirror, _ side: MirrorSide, _ memory: Memory, _ vm: VMEntry?)
        -> [MirrorAction]
    {
        // They can block on a part that hangs, and would then hold up a more urgent action.
        guard side.device.hasDisk, !side.device.isFrozen, memory.progress.stallOnset == nil,
            mirror.stage != .removing
        else { return [] }
        let tuning = MirrorTuning(
            resyncRate: core?.orders.record?.settings.resyncRate ?? RecordSettings.defaultResyncRate,
            isFilling: vm?.isFilling(mirror) == true
        )
        let waits = waiting.contains(mirror.path)
        let isTuned = memory.tuned?.tuning == tuning && memory.tuned?.diskToken == side.diskToken
        return (side.device.isResyncPaused == waits ? [] : [.pauseResync(waits)])
            + (isTuned ? [] : [.tune(tuning)])
    }

    private func partialFailure(of side: MirrorSide, _ memory: Memory) -> MirrorSide.PartialFailure? {
        if memory.progress.isDiskHung { return .diskHung }
        if memory.progress.staysDisconnected(side.device, now: host.now()) { return .peerDropped }
        // An emulator that has just ended may need a moment to close the device.
        let isHeld = memory.failed == .demote && side.failure != nil
        return isHeld && memory.failedSince + .seconds(5) < host.now() ? .heldOpen : nil
    }

    private func facts(
        _ mirror: DiskMirror,
        _ side: MirrorSide,
        _ memory: Memory,
        _ vm: VMEntry?,
        _ use: MirrorRule.Use
    )
        -> MirrorRule
    {
        let (report, peer) = (peerReport(of: mirror), peerSide(of: mirror))
        var rule = MirrorRule(mirror, on: settings.host, own: side, peer: peer, use: use)
        rule.mutation = settings.mutation
        rule.wasPermitted = memory.isPermitted != false
        rule.isFresh = !side.device.isPrimary || memory.rule?.isFresh == true && memory.rule?.use == use
        rule.mayClaim =
            !shared.isApart && view.liveset?.isFencing != true
            && host.now() - memory.connectedAt >= Self.claimDelay
        rule.isPeerStarting =
            side.device.disk == .consistent && side.claim == .shared && rule.peerHasData
            && peer?.device.isPrimary == false
            && vm.map { vm in
                vm.needsStart && vm.wait?.isQueued == true || isOfFormerIncarnation(vm)
                    || vm.startOrders.contains { $0.host == report?.host && !$0.isRunning }
            } == true
        return rule
    }

    /// Whether the master has yet to release the VM from this host's former incarnation, and restart it.
    private func isOfFormerIncarnation(_ vm: VMEntry) -> Bool {
        // A host that has not joined yet shows the pool as enabling.
        guard let liveset = view.liveset, liveset.poolState != .disabled, vm.desired.isOn else {
            return false
        }
        return vm.startOrders.contains { $0.host == liveset.own && $0.number != liveset.ownNumber }
    }

    private func peerSide(of mirror: DiskMirror) -> MirrorSide? {
        peerReport(of: mirror)?.hypervisor?.mirrors?[mirror.path].flatMap {
            $0.generation == generation ? $0 : nil
        }
    }

    private func peerReport(of mirror: DiskMirror) -> ManagerReport? {
        guard let row = view.hosts.firstIndex(of: mirror.peer(of: settings.host)), core?.damaged[row] == nil
        else { return nil }
        return core?.payloads[row]?.report
    }

    private func use(of mirror: DiskMirror, _ vm: VMEntry?, _ guest: Guest?) -> MirrorRule.Use {
        if let guest { return guest.state == .incoming ? .incoming : .run }
        guard let vm, let orders = core?.orders, mirror.stage != .creating else { return .nothing }
        if let move = vm.storage.move, move.host == orders.host, move.isOpen, !hypervisor.hasFinished(move) {
            return vm.isFilling(mirror) ? .run : .start
        }
        guard !handStarts.contains(vm.uuid) else { return .start }
        guard let order = orders.startOrder(on: vm), !order.isRunning, vm.desired.isOn,
            !orders.results.contains(where: { $0.orderID == order.orderID })
        else { return .nothing }
        return order.arrival == nil ? .start : .arrival
    }

    private func consumeOutcome(of path: String, _ drbd: any MirrorDriver) {
        guard let (action, stage) = memories[path]?.running, let outcome = drbd.consumeOutcome(of: path)
        else {
            return
        }
        memories[path]?.running = nil
        memories[path]?.pauses[action] = host.now() + action.pause(after: outcome)
        // The disk may have come and gone since the device was last read.
        if case .attach = action, outcome != .unfinished { hypervisor.mirrors?[path]?.diskToken = nil }
        if action == .disconnect, outcome == .done { memories[path]?.progress.droppedPeer(now: host.now()) }
        // The peer needs time to renew its own secret.
        if action == .renewSecret { memories[path]?.pauses[.connect] = host.now() + .seconds(5) }
        guard case .failed(let reason) = outcome else {
            if action.endsStage, outcome == .done { hypervisor.mirrors?[path]?.finished = stage }
            if case .tune(let tuning) = action {
                memories[path]?.tuned = (tuning, hypervisor.mirrors?[path]?.diskToken)
            }
            if memories[path]?.failed == action { memories[path]?.failed = nil }
            return
        }
        if hypervisor.mirrors?[path]?.failure != reason { log.warning("the mirror \(path): \(reason)") }
        if memories[path]?.failed != action || hypervisor.mirrors?[path]?.failure == nil {
            memories[path]?.failedSince = host.now()
        }
        memories[path]?.failed = action
        hypervisor.mirrors?[path]?.failure = reason
        hypervisor.mirrors?[path]?.refused = stage
    }

    private func warn(of failure: MirrorSide.PartialFailure, in mirror: DiskMirror) {
        let text = failure.message(host: settings.host, peer: mirror.peer(of: settings.host))
        log.warning("\(mirror.device) of '\(mirror.vm)': \(text)", metadata: ["vm": mirror.vm])
    }

    private func announce(_ claim: MirrorClaim, of mirror: DiskMirror) {
        let text =
            claim == .sole ? "this host asks to write without" : "this host again writes only together with"
        log.notice(
            "\(mirror.device) of '\(mirror.vm)': \(text) \(mirror.peer(of: settings.host))",
            metadata: ["vm": mirror.vm]
        )
    }
}
