import DaemonAPI
import LivesetEngine
import ManagerAPI
import ManagerCore
import PoolModel

/// The checks on managers: one copy of each VM, a history line for each start, and recovery after repairs.
extension World {
    func record(in row: Int) -> PoolRecord? {
        if case .payload(_, let payload) = disk.areas[row] { payload.master } else { nil }
    }

    /// Whether the host's area shows the outcome of an order.
    package func hasReportedEnd(on row: Int) -> Bool {
        if case .payload(_, let payload) = disk.areas[row] { !payload.report.results.isEmpty } else { false }
    }

    var newestRecord: PoolRecord? { hosts.indices.compactMap(record).max { $0.version < $1.version } }

    /// A guest begins to run, and so to write its disk.
    func guestRuns(_ domain: SimulatedHypervisor.Domain, on host: SimulatedHost, isBoot: Bool) {
        let (bit, what) = (UInt64(1) << UInt64(domain.vm), "\(domain.guest.name) starts on \(host.index)")
        checkCopies(of: domain, on: host)
        checkHungWrites(before: domain, on: host)
        if domain.guest.orderID != nil, !canOpen(domain.definition, on: host) {
            broken("MIRROR", "\(what) without its mirror")
        }
        if domain.guest.orderID != nil || isBoot && requests.override == nil { checkPassage(on: host) }
        checkDisk(of: domain.definition, on: host, isBoot: isBoot, what)
        // Only a boot in an active pool needs a lease at that instant; `checkCopies` judges the rest.
        let isOff = host.manager?.loop.liveset?.poolState == .disabled
        let isUnarmed =
            domain.guest.orderID == nil ? !isBoot || requests.override != nil || isOff : !isBoot && isOff

        if !isUnarmed, oracle.certifiedUpTo[host.index.row] >= host.number,
            !oracle.claimedDead[host.index.row]
        {
            broken("SAFE-1", "\(what), which is certified dead")
        }
        // A restarted daemon has its lease before the fence loop has reopened the watchdog ([LEASE-2]).
        let proved = max(host.lastGoodRound, host.evidence.newestPromise) + host.timing.grace
        if !isUnarmed,
            !host.watchdog.isArmed || host.run?.isFencing != false || host.now >= host.run?.leaseEnd ?? proved
                || host.run?.openUntil != nil
        {
            broken("ACT-1", "\(what) without a lease")
        }
        if let orderID = domain.guest.orderID.flatMap(StartOrderID.init) {
            if !explainedOrders.contains(
                HistoryKey(orderID: orderID, vm: domain.guest.name, host: host.index.row)
            ) {
                broken(
                    "LEDGER",
                    "\(what) by order \(orderID), which no history on the statefile has explained"
                )
            }
            if finishedOrders.contains(orderID) {
                broken("ACT-1", "\(what) by the finished order \(orderID)")
            }
        }
        host.guests |= bit
        vmRuns[domain.vm] += 1
        outages.down[domain.vm] = nil
        trackOutages(.diskLost)
        checkForecast(of: domain.guest.name, on: host)
        passed.insert(.act1Started)
        addToTrace(.guestStarted(guest: domain.vm), on: host)
    }

    /// A VM never runs on two machines.
    func checkCopies(of domain: SimulatedHypervisor.Domain, on host: SimulatedHost) {
        if host.hypervisor?.running.count(where: { $0.vm == domain.vm && $0.guest.state != .incoming }) ?? 0
            > 1
        {
            broken("TWICE", "\(domain.guest.name) shares its disk with another guest on \(host.index)")
        }
        for other in hosts + clones
        where other !== host && other.guests & (1 << UInt64(domain.vm)) != 0 && !isHeldBack(other) {
            broken("TWICE", "\(domain.guest.name) runs on \(host.index) and still on \(other.index)")
        }
    }

    /// Checks that the VM has not run since a migrated guest's memory was copied, which would corrupt its
    /// disk.
    func checkMemory(of domain: SimulatedHypervisor.Domain, on host: SimulatedHost) {
        guard domain.memoryOfRun != vmRuns[domain.vm] else { return }
        broken(
            "STALE",
            "\(domain.guest.name) resumes on \(host.index) with memory that is older than its disk"
        )
    }

    struct HistoryKey: Hashable {
        let orderID: StartOrderID
        let vm: String
        let host: Int
    }

    /// Checks and remembers what a write has put on the statefile.
    func checkWritten(_ payload: RecordPayload, by host: SimulatedHost) {
        if !host.hasHadNumber {
            broken("REC-1", "a machine that never was \(host.index) writes its record area")
        }
        recordReported(payload, by: host)
        for result in payload.report.results where result.outcome != .notMigrated {
            // An order can also be reported as failed while its guest is still there.
            if !payload.report.runs(result.vm) { finishedOrders.insert(result.orderID) }
        }
        guard let record = payload.master, record.master == host.index.row else { return }
        forgetUnwantedOutages(record)
        if record.history.count > UInt64(4 * vmNames.count) * UInt64(10 + now.inSeconds) {
            broken("LIVE-1", "the master decides without end: \(record.history.count) history lines")
        }
        for vm in record.vms {
            for order in vm.startOrders {
                if order.isRunning, order.orderID.epoch < record.version.epoch {
                    passed.insert(.act3Reported)
                }
                let key = HistoryKey(orderID: order.orderID, vm: vm.name, host: order.host)
                guard !explainedOrders.contains(key) else { continue }
                let needsProof = order.cause == .hostLost
                let isExplained = record.history.entries.reversed().contains {
                    $0.orderID == order.orderID && (!needsProof || !$0.proofs.isEmpty)
                }
                if isExplained { explainedOrders.insert(key) }
            }
        }
    }

    /// Why the VMs have not recovered; nil when each one runs or has a valid reason not to.
    ///
    /// Every host has room for all VMs. So the valid reasons are the stated back-off after repeated failures,
    /// and a mirror whose host was removed, for which the manual asks for `mirror choose`.
    package var vmObjection: String? {
        guard hasManagers else { return nil }
        let record = newestRecord
        for (index, name) in vmNames.enumerated() {
            guard let vm = record?.vm(name) else { return "\(name) is not in the pool record" }
            if vm.needsStart, vm.health.failures > 1, vm.wait?.isBackOff == true { continue }
            if vm.needsStart, vm.needs?.disks?.keys.contains(where: lacksHost(mirror:)) == true { continue }
            guard let host = (hosts + clones).first(where: { $0.guests & (1 << UInt64(index)) != 0 }) else {
                return "\(name) runs nowhere; the record says: \(vm.summary)"
            }
            if vm.storage.move?.isOpen == true
                || host.hypervisor?.guests().contains(where: { $0.state == .paused }) == true
            {
                return "\(name) or another VM of its host is stuck in a move of its disks"
            }
            guard vm.startOrders.map(\.host) == [host.index.row] else {
                return "\(name) runs on \(hostNames[host.index.row]); the record says: \(vm.summary)"
            }
        }
        let degraded = usedMirrors.filter { !$1 && !lacksHost(mirror: $0) }
        return degraded.keys.min().map { "the mirror \($0) has only one current copy" }
    }

    /// Gives the VMs that start alone their turns, which are up to a minute apart (decision 0290).
    package func awaitSuspects() {
        let count = newestRecord?.vms.count { $0.wait == .suspect(vm: $0.name) } ?? 0
        if count > 0 { run(atMost: .seconds(70) * count) { $0.areGuestsPlaced } }
    }

    package var areGuestsPlaced: Bool { vmObjection == nil }
}

extension WaitReason {
    /// Whether the VM, or a host for it, waits because of earlier failures.
    fileprivate var isBackOff: Bool {
        switch self {
        case .backOff: true
        case .noHost(_, _, let refusals, _): refusals.contains { $0.obstacle == .recentStartFailure }
        default: false
        }
    }
}

extension VMEntry {
    fileprivate var summary: String {
        wait?.description ?? "it has orders for the rows \(startOrders.map(\.host))"
    }
}
