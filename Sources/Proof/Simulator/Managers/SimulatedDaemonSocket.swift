import DaemonAPI
import DaemonRules
import LivesetEngine
import ManagerAPI
import ManagerCore
import NodeRuntime
import PoolChange
import PoolModel

/// The control socket of a simulated daemon.
///
/// It answers by the shipped `DaemonRules`.
final class SimulatedDaemonSocket: DaemonPort {
    unowned let world: World
    unowned let host: SimulatedHost
    private var published: (run: UInt32, at: Int64, liveset: LivesetSnapshot)?

    init(of host: SimulatedHost, in world: World) { (self.host, self.world) = (host, world) }

    func answeringRun() throws(DaemonFailure) -> DaemonRun {
        guard let run = host.run, !run.isStoppedAtOrder, !host.isFrozen(.engine) else {
            throw DaemonFailure("the daemon does not answer")
        }
        return run
    }

    func liveset() throws(DaemonFailure) -> LivesetSnapshot {
        // Like the real socket, it answers with the last published status, also while the engine hangs.
        if var published, published.run == host.runNumber,
            published.at > max(host.announcedAt, world.time - 2_000_000_000) || host.isFrozen(.engine)
        {
            // The real socket reads this flag from the fence loop's link for each answer.
            if host.run?.isFencing == true { published.liveset.isFencing = true }
            return published.liveset
        }
        let run = try answeringRun()
        let status = run.engineLoop.status()
        host.changes?.sync(status)
        var report = LivesetReport(
            status,
            hosts: world.hostNames(on: host),
            isFencing: run.isFencing,
            gateClosure: run.gateMonitor.lastClosure
        )
        report.fill(run.round.statistics.beats)
        report.losses = LossReport.all(
            run.engineLoop.currentStatistics().figures,
            status,
            since: MonotonicInstant(nanoseconds: 0)
        )
        var liveset = LivesetSnapshot(report)
        if let count = host.changes?.inUse.recovery?.count {
            (liveset.recoveries, liveset.generation) = (
                count, PoolGeneration(UInt128(1 + (world.pool?.formatCount ?? 0))).uuid
            )
            liveset.recoveryMayLackChanges = host.changes?.inUse.recovery?.mayLackChanges == true
        }
        published = (host.runNumber, world.time, liveset)
        return liveset
    }

    func report(_ guests: GuestsCommand) throws(DaemonFailure) {
        let run = try answeringRun()
        run.guestTracker.managerReported(running: guests.running)
        run.hasHeardManager = true
        if host.gate != nil {
            run.guestTracker.setPassage(guests.passage)
            world.showGate(of: host)
        }
        if !world.mirrors.isEmpty {
            for request in guests.requests(sparing: run.engineLoop.status().spared) {
                _ = world.request(request, of: host)
            }
        }
        if let beat = guests.beat { run.round.beat = beat }
        if guests.hasWritten {
            // One datagram in four is lost, so that the slots must carry the news.
            let peers = world.all.without(host.index).subtracting(world.fabric.unreachable(from: host.index))
            for peer in peers.map({ world.hosts[$0.row] }) where !world.managerRandom.oneIn(4) {
                peer.wakeUp = (peer.wakeUp ?? []).union([host.index.row])
            }
        }
        if world.guestsSeen(on: host) != run.reportedGuests { world.reportGuests(host) }
    }

    func permit(epoch: UInt64, masterNumber: UInt32) throws(StartRefusal) -> MonotonicInstant {
        do {
            // The engine learns of the guest first, so that it cannot leave or disarm unaware of it.
            var guests = GuestsCommand(running: true)
            guests.passage = host.run?.guestTracker.passage
            try report(guests)
            world.runNow(.engine, of: host)
            let run = try answeringRun()
            let command = PermitStartCommand(epoch: epoch, masterIncarnation: masterNumber)
            let permit = try PermitRule.decide(
                command,
                status: run.engineLoop.status(),
                isFencing: run.isFencing,
                mayBypassGate: host.gate?.isInPlace == true && run.guestTracker.passage != .passes
                    && !host.settings.mutation.bypassStartsAtOnce,
                now: host.now
            )
            return MonotonicInstant(nanoseconds: permit.leaseUntilNanoseconds)
        } catch {
            world.passed.insert(.act1Refused)
            throw StartRefusal("the daemon gives no permit")
        }
    }

    func leave(by: String) throws(DaemonFailure) {
        guard world.request(.leave, of: host) == .accepted else { throw DaemonFailure("the daemon refuses") }
    }

    func claimMastership(host name: String, why: String) {
        _ = world.request(.moveMaster(host.index), of: host)
    }
    func fence(hasLostDisk: Bool) {
        if host.hypervisor?.hung.excusesReset == true || hasLostDisk {
            return _ = world.request(.fenceForGuest(hasLostDisk: hasLostDisk), of: host)
        }
        world.broken("LIVE-2", "the manager of \(host.index) fences it, although no write hangs")
    }

    func rejoin() throws(DaemonFailure) {
        if host.phase == .leaving { return _ = world.request(.stay, of: host) }
        guard host.phase == .left else { throw DaemonFailure("this host has not left") }
        world.restart(host)
    }
}
