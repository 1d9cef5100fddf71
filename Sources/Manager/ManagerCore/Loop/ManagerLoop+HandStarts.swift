import ManagerAPI
import PoolModel

/// A start that the hypervisor's hook has asked about.
struct HandStart {
    enum Stage {
        /// This host's report announces it.
        case announced
        /// The announcement is on the statefile, and this reading or a later one decides.
        case written(reading: UInt64)
        /// It stays announced until the hypervisor has listed its guests again.
        case admitted(at: MonotonicInstant)
    }

    let request: HostRequest
    let uuid: String
    var stage = Stage.announced
}

/// Starts by hand and starts by order exclude each other ([HOME-2]).
///
/// Each side first writes its intention and then reads the other's, so at least one of them gives way.
extension ManagerLoop {
    /// The hook has given up by then.
    private static let handStartLimit = TimeSpan.seconds(8)
    /// How long a start waits for the statefile while high availability is off.
    private static let statefileLimit = TimeSpan.seconds(3)
    /// How long a start waits for storage to say that nobody else has its disks open.
    private static let rivalryLimit = TimeSpan.seconds(6)

    /// Whether a start waits for the next reading.
    var awaitsReading: Bool {
        !homes.handStarts.isEmpty || homes.lookouts.values.contains { $0 > core?.lastReading ?? 0 }
    }

    /// Answers the hook; it asks the hypervisor nothing, because that waits for the hook.
    func answerHandStarts(_ now: MonotonicInstant) {
        guard !homes.handStarts.isEmpty else { return }
        homes.handStarts = homes.handStarts.compactMap { advance($0, now) }
        homes.report.handStarts = Dictionary(homes.handStarts.map { ($0.request.id, $0.uuid) }) { first, _ in
            first
        }
        hypervisor.homes = homes.report
    }

    /// Returns nil when the start needs no more attention.
    private func advance(_ start: HandStart, _ now: MonotonicInstant) -> HandStart? {
        var start = start
        func answer(_ refusal: String?) {
            operators.settle(
                HostAnswer(id: start.request.id, isAccepted: refusal == nil, text: refusal ?? "it may start")
            )
        }
        if case .admitted(let instant) = start.stage {
            return definitions?.hasListed(since: instant) == false ? start : nil
        }
        let age = now - start.request.askedAt
        guard age < ManagerLoop.handStartLimit else {
            answer("the pool record on the statefile does not answer; see 'holdfast status'")
            return nil
        }
        if settings.mutation.hookAdmitsAll {
            answer(nil)
            return nil
        }
        if let risk = driver.guests().first(where: { $0.uuid == start.uuid })?.lateWrites {
            answer("its former run \(GuestSupervisor.unsentWrites): \(risk); wait, or reboot this host")
            return nil
        }
        guard let core, let followed = homes.followed else { return start }
        let vm = followed.vms[start.uuid]
        if let refusal = refusal(ofStart: start.uuid, vm, followed) {
            answer(refusal)
            return nil
        }
        if case .announced = start.stage,
            core.payloads[core.agent.host]?.report.homes?.handStarts[start.request.id] != nil
        {
            start.stage = .written(reading: core.readings + 1)
        }
        let isRead =
            if case .written(let reading) = start.stage { core.lastReading >= reading } else { false }
        let text = vm.flatMap { followed.record.definition(of: $0) }
        switch text.flatMap({ tracker?.checkDisks(of: $0, request: start.request.id, isIncoming: false) }) {
        case .pending where age <= ManagerLoop.rivalryLimit: return start
        case .pending(let reason), .refused(let reason):
            answer(reason)
            return nil
        case .checked, nil: break
        }
        let isReady = vm.map(isSettled) ?? true
        guard vm == nil || isReady && (isRead || isOff && age > ManagerLoop.statefileLimit)
        else { return start }
        if vm != nil, !isOff, let liveset = view.liveset {
            reportToDaemon(running: true)
            do throws(StartRefusal) {
                _ = try daemon.permit(epoch: liveset.epoch, masterNumber: liveset.masterNumber)
            } catch {
                answer("this host may not start a VM now: \(error)")
                return nil
            }
        }
        answer(nil)
        start.stage = .admitted(at: host.now())
        return start
    }

    private func refusal(ofStart uuid: String, _ vm: VMEntry?, _ followed: FollowedRecord) -> String? {
        guard let core, let liveset = view.liveset else { return nil }
        let own = core.agent.host
        guard let vm else {
            let release = followed.record.released?.first { $0.uuid == uuid && $0.host != own }
            return release.map {
                "this definition is out of date; the VM has left the pool, and is on \(name($0.host))"
            }
        }
        guard let home = vm.home?.host ?? vm.startOrders.first?.host else {
            return "the pool has not chosen a home for '\(vm.name)' yet; start it with 'holdfast vm start'"
        }
        guard home == own else {
            return
                "the home of '\(vm.name)' is \(name(home)), and this host's definition is out of date; start it on"
                + " \(name(home)), or with 'holdfast vm start --host \(name(own))'"
        }
        if let other = vm.startOrders.first(where: { $0.host != own }), !isOff {
            return "the pool is starting or running '\(vm.name)' on \(name(other.host))"
        }
        // The last report of a host that has just died still shows the guests that it ran by order.
        let runners = workingReports.filter {
            $0.value.guest(of: vm).map { isOff || $0.orderID == nil } == true
        }
        if let row = runners.keys.min() { return "'\(vm.name)' runs on \(name(row))" }
        if vm.diskHistory?.unwatched != nil, vm.release?.host != own {
            return
                "the last host of '\(vm.name)' has failed, so its disks must be checked;"
                + " start it with 'holdfast vm start'"
        }
        if let doubt = vm.holds.reason {
            return "'\(vm.name)' may not have its newest disks: \(doubt); see 'holdfast why \(vm.name)'"
        }
        let fitness = HostFitness(
            core.payloads.mapValues(\.report),
            hosts: liveset.hosts,
            record: followed.record
        )
        if liveset.hosts.indices.contains(own), let objection = fitness.firmwareObjection(vm, on: own) {
            return "this host \(objection)"
        }
        guard !isOff, !liveset.isMember || followed.record.isInMaintenance(own) else { return nil }
        let state = liveset.isMember ? "in maintenance" : "not a member of the pool now"
        return
            "\(name(own)) is \(state), so '\(vm.name)' would not be protected here; start it with 'holdfast vm start'"
    }

    /// Why an order must not be carried out yet, or at all; nil if it may.
    func obstacle(to order: StartOrder, _ spec: GuestSpec) -> HypervisorError? {
        guard let core, let liveset = view.liveset, let vm = homes.followed?.vms[spec.id] else { return nil }
        if let domain = definitions?.domains?[spec.id], !domain.isRunning, !isSettled(vm),
            !settings.mutation.staleCopyKept
        {
            return .preparing(name: vm.name, reason: "this host's old definition of it is being removed")
        }
        guard order.arrival == nil else { return nil }
        if let home = vm.home?.host, liveset.liveset.contains(home) {
            let reading = homes.lookouts[order.orderID] ?? core.readings + 1
            homes.lookouts[order.orderID] = reading
            guard core.lastReading >= reading else {
                return .preparing(name: vm.name, reason: "it makes sure that nobody else starts it")
            }
        }
        let evidence = Evidence(liveset: liveset, reports: core.payloads.mapValues(\.report))
        guard let (row, runs) = evidence.handStart(of: vm, besides: core.agent.host) else { return nil }
        return runs
            ? .failed(name: vm.name, reason: "somebody has started it on \(name(row))")
            : .preparing(name: vm.name, reason: "somebody is starting it on \(name(row))")
    }
}
