import DaemonAPI
import DaemonRules
import LivesetEngine
import ManagerCore
import NodeRuntime
import PoolModel

extension SimulatedDaemonSocket: ServiceDaemonPort {
    func incarnations() throws(DaemonFailure) -> IncarnationsReport {
        IncarnationsReport(try answeringRun().engineLoop.status(), hosts: world.hostNames)
    }

    /// The part of the status that comes from the engine, and that facts and alerts depend on.
    func status() throws(DaemonFailure) -> StatusReport {
        let (engine, names) = (try answeringRun().engineLoop.status(), world.hostNames)
        var status = StatusReport()
        status.host = names[engine.own.row]
        status.fill(engine, hosts: names, now: host.now)
        if host.settings.pathMayRepeatWrites { status.addRemovalWaits(engine.timing) }
        status.timing = TimingReport(engine.timing, choice: "", largestD: nil)
        status.statefile.isLive = engine.isStorageLive
        status.fencing.isArmed = host.watchdog.isArmed
        return status
    }

    /// The daemon's events are in the world's trace, and run no hooks.
    func events(since: UInt64) -> EventsReport { EventsReport(events: [], oldestKept: 1, next: 1) }

    func confirm(_ proof: ConfirmRemovedOffCommand) throws(DaemonFailure) {
        guard let row = world.hostNames.firstIndex(of: proof.host) else {
            throw DaemonFailure("no such host")
        }
        let request = OperatorRequest.confirmRemovedOff(HostIndex(row), removedIn: Epoch(proof.removedIn))
        if world.fencing.heldProofs?.append((request, UInt8(host.place))) != nil { return }
        guard world.request(request, of: host) == .accepted else { throw DaemonFailure("the daemon refuses") }
    }

    func enable(by: String) { preconditionFailure("the simulated operator sets no timer") }
    func order(_ command: some DaemonOrder) -> String {
        preconditionFailure("scenarios ask each daemon itself")
    }
}
