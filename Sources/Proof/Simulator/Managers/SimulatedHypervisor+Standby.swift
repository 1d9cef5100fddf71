import ManagerAPI
import PoolModel

/// What is wrong with a host as a standby, each with the time at which it began; it outlasts a boot.
struct StandbyFaults {
    /// The host has mounted an old copy of the share, with these values of the storage counters.
    var copy: (counters: [String: Int64], since: Int64)?
    var deadBridgeSince: Int64?
    var startsFailSince: Int64?
    /// The driver's checks hang, as they do on a dead mount.
    var hungSince: Int64?
    /// When this host's manager last answered a network probe.
    var answeredAt: Int64?

    /// Since when a VM that restarts here would be down, unreachable or on old data.
    var brokenSince: Int64? { [copy?.since, deadBridgeSince, startsFailSince].compactMap(\.self).min() }
}

/// What one run of a manager's driver has checked.
struct SimulatedChecks {
    var vms: [TrackedVM] = []
    var requiredCounters: [String: Int64] = [:]
    /// The name of the storage counter that this run raises.
    var series: String?
    var results = DriverChecks()
    var inspection = Inspection()
    var begunAt: MonotonicInstant?
    var roundAt = MonotonicInstant.distantPast
    var hasChanged = true
}

/// A model of the libvirt driver's standby checks: one share with its counters, and one bridge.
extension SimulatedHypervisor {
    static let bridge = "br0"

    var inspection: Inspection { standby.inspection }

    func track(_ vms: [TrackedVM], disks: PoolDisks) { (standby.vms, standby.hasChanged) = (vms, true) }

    /// The simulated hosts probe every segment.
    func track(segments: SegmentPlan) {}

    func track(counters: [String: Int64]) {
        (standby.requiredCounters, standby.hasChanged) = (counters, true)
    }

    var checks: DriverChecks {
        let now = host.now
        standby.begunAt = standby.begunAt ?? now
        host.standby.answeredAt = world.time
        guard host.standby.hungSince == nil, !isDown else { return standby.results }
        let isRound = now - standby.roundAt >= CheckTimes.counterInterval
        if isRound {
            standby.roundAt = now
            let failure = HostObstacle.cannotStartDomains(error: "simulated")
            standby.results.testDomain = .init(
                host.standby.startsFailSince == nil ? .passed : .failed(failure),
                at: now
            )
        }
        if exchange(&standby.hasChanged, with: false) || isRound {
            writeCounter(isRound: isRound)
            standby.results.vms = standby.vms.reduce(into: [:]) { all, vm in
                let passed = DriverChecks.Dated(.passed, at: now)
                let disks = DriverChecks.Dated(wrongDisk(of: vm).map(CheckResult.failed) ?? .passed, at: now)
                all[vm.uuid] = .init(
                    definitionHash: vm.definitionHash,
                    disks: disks,
                    network: passed,
                    start: passed
                )
            }
        }
        if now - (standby.results.probedAt ?? .distantPast) >= .seconds(1) { probe(now) }
        return standby.results
    }

    /// Each start and each incoming migration repeats the disk check; one that hangs forbids nothing.
    func checkStandby(for order: GuestSpec) throws(HypervisorError) {
        if host.standby.startsFailSince != nil { throw .failed(name: order.name, reason: "no domain starts") }
        guard host.standby.hungSince == nil, !order.overrides.trustsRecord,
            let obstacle = standby.vms.first(where: { $0.uuid == order.uuid }).flatMap(wrongDisk)
        else { return }
        throw .failed(name: order.name, reason: "this host \(obstacle)")
    }

    /// The record can still name a run that ended with the host's former boot.
    private func isRunningHere(_ vm: TrackedVM) -> Bool {
        vm.ownRun != nil && running.contains { $0.guest.uuid == vm.uuid }
    }

    private func wrongDisk(of vm: TrackedVM) -> HostObstacle? {
        guard let copy = host.standby.copy, !isRunningHere(vm) else { return nil }
        for (disk, file) in vm.homes?.files ?? [:] {
            guard let counter = file.counter else { continue }
            if copy.counters[counter] ?? -1 < standby.requiredCounters[counter] ?? 0 {
                return .otherFile(disk: disk, kind: "file")
            }
        }
        return nil
    }

    private func writeCounter(isRound: Bool) {
        let own = standby.vms.filter(isRunningHere)
        guard !own.isEmpty else { return standby.inspection.homes = nil }
        let series = standby.series ?? "\(host.place)-\(world.storageCounters.count)"
        if standby.series == nil || isRound {
            world.storageCounters[series, default: 0] += 1
            host.standby.copy?.counters[series] = world.storageCounters[series]
        }
        standby.series = series
        standby.results.counters[series] = world.storageCounters[series]
        var file = DiskHomes.File(inode: 1, localDevice: nil)
        file.counter = series
        standby.inspection.homes = own.reduce(into: [:]) { all, vm in
            let definition = SimulatedDefinition(vm.definition)
            all[vm.uuid] = vm.ownRun
            all[vm.uuid]?.files = [definition.diskName(definition.disk): file]
        }
    }

    /// A peer counts as reached for 45 s after its last answer, so that it can restart its manager.
    private func probe(_ now: MonotonicInstant) {
        var peers: UInt64 = 0
        for other in world.hosts where other !== host && host.standby.deadBridgeSince == nil {
            guard other.standby.deadBridgeSince == nil, let at = other.standby.answeredAt,
                world.time - at < CheckTimes.startLimit.nanoseconds
            else { continue }
            peers |= 1 << UInt64(other.index.row)
        }
        let isSettled = now - (standby.begunAt ?? now) >= .seconds(15)
        standby.results.segments = [Self.bridge: .probed(full: peers, small: peers, isSettled: isSettled)]
        standby.results.probedAt = now
    }
}
