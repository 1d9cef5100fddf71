import DaemonAPI
import DaemonRules
import LivesetEngine
import ManagerCore
import NodeRuntime
import PoolModel

extension SimulatedDaemonSocket: ServiceDaemonPort {
    func lives() throws(DaemonFailure) -> IncarnationsReport {
        IncarnationsReport(try answeringRun().engineLoop.status(), hosts: world.hostNames)
    }

    /// The part of the status that comes from the engine, and that facts and alerts depend on.
    func status() throws(DaemonFailure) -> StatusReport {
        let (engine, names) = (try answeringRun().engineLoop.status(), world.hostNames)
        var status = StatusReport()
        (status.host, status.master) = (names[engine.own.row], engine.view.master.map { names[$0.row] })
        (status.phase, status.poolState) = (PhaseWord(engine.phase), PoolStateWord(engine.view.state))
        (status.statefile.isLive, status.lease.ground) = (
            engine.isStorageLive, LeaseGroundWord(engine.leaseGround)
        )
        status.fencing.isArmed = host.watchdog.isArmed
        status.hosts = names.enumerated().map { row, name in
            let (peer, entry) = (engine.peers[HostIndex(row)], engine.view.entries[HostIndex(row)])
            var report = HostReport()
            (report.name, report.index, report.isOwn) = (name, row, row == engine.own.row)
            (report.standing, report.removedFor) = (
                StandingWord(entry.standing), entry.reason.map { RemovalWord($0) }
            )
            (report.phase, report.incarnation.number) = (
                PhaseWord(peer.phase), peer.incarnation.number.rawValue
            )
            (report.isHeard, report.isStorageLive) = (peer.isHeard, peer.isStorageLive)
            (report.isInLiveset, report.selfFences) = (
                engine.liveset.contains(HostIndex(row)), Int(peer.selfFences)
            )
            return report
        }
        return status
    }

    /// The daemon's events are in the world's trace, and run no hooks.
    func events(since: UInt64) -> EventsReport { EventsReport(events: [], oldestKept: 1, next: 1) }

    func confirm(_ proof: ConfirmRemovedOffCommand) throws(DaemonFailure) {
        guard let row = world.hostNames.firstIndex(of: proof.host) else {
            throw DaemonFailure("no such host")
        }
        let request = OperatorRequest.confirmRemovedOff(HostIndex(row), removedIn: Epoch(proof.removedIn))
        if world.recovery.heldProofs?.append((request, UInt8(host.place))) != nil { return }
        guard world.request(request, of: host) == .accepted else { throw DaemonFailure("the daemon refuses") }
    }

    func enable(by: String) { preconditionFailure("the simulated operator sets no timer") }
    func order(_ command: some DaemonOrder) -> String {
        preconditionFailure("scenarios ask each daemon itself")
    }
}
