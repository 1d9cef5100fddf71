import Config
import Control
import DaemonAPI
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolChange
import PoolModel
import StatefileLayout
import Synchronization

// A run of the daemon has the real engine or that of a rehearsal, never both ([REH-2]).
extension Daemon {
    /// How long a stopping daemon waits until the rehearsal's pool has let it leave.
    private static let leavingLimit = TimeSpan.seconds(5)

    /// Decides at the start whether this run rehearses.
    func prepareRehearsal(_ shared: DaemonSharedState, _ runs: RunStore) {
        guard shared.rehearsal.record?.isOn == true else { return }
        guard stored("watchdog") == nil, settings.xapi == nil else {
            return endRehearsal(shared, "this host was found armed, so its state directory was out of date")
        }
        shared.rehearsal.state.withLock { $0.isRehearsing = true }
        shared.warn(RehearsalRequests.warning)
        // Otherwise crashes of this run would fence the host once the pool goes live.
        runs.note(isMember: false)
    }

    /// Lets the next run rehearse if that was planned.
    ///
    /// This run has stopped, and is disarmed.
    func commitRehearsal(_ shared: DaemonSharedState) {
        do { try shared.rehearsal.commit() } catch {
            log.note(.rehearsal, .error, "this host cannot take part in the rehearsal: \(error)")
        }
    }

    private func endRehearsal(_ shared: DaemonSharedState, _ reason: String) {
        shared.rehearsal.end(reason)
        log.note(.rehearsal, .notice, "the rehearsal is over: \(reason)")
        do { try shared.rehearsal.save() } catch {
            log.note(.rehearsal, .error, "the end of the rehearsal cannot be saved: \(error)")
        }
    }

    /// Rehearses until the daemon exits.
    ///
    /// The unit, or the lab, starts the next run at once.
    func rehearse(
        _ found: HeaderFound,
        _ shared: DaemonSharedState,
        _ boot: BootID,
        _ waker: Waker,
        _ disarmed: DisarmedWatchdog
    ) throws(StartFailure) {
        let header = found.header
        guard let record = shared.rehearsal.record, record.isOn else { return }
        guard record.generation == header.generation.uuid,
            record.liveset.hosts == settings.pool?.names ?? header.hostNames
        else {
            return endRehearsal(shared, "the statefile was formatted again, or its hosts have changed")
        }
        shared.use(found.statefile)
        var run = RehearsalRun(record, hosts: header.hostNames, boot: boot, shared: shared, log: log)
        let assembly = Assembly(shared: shared, log: log, keys: keys, bridgeWaker: waker)
        let parts = try assembly.rehearse(found, on: run.stage(pool: header.generation))
        shared.rehearsal.state.withLock { $0.parts = parts }
        log.note(.rehearsal, .notice, RehearsalRequests.warning.message)
        notice("STATUS=\(RehearsalRequests.warning.message)", nil)
        var carriers = CarrierDisplay(settings, now: BootClock().now())
        var poller = try poller(waker)
        var stopAt = MonotonicInstant.distantFuture
        while true {
            let now = BootClock().now()
            if let reason = run.turn(parts, now: now) {
                return log.note(
                    .rehearsal,
                    .notice,
                    "\(reason); the daemon restarts, and the VMs keep running"
                )
            }
            if now >= stopAt || stopAt != .distantFuture && parts.fence.phase.isDisarmed { break }
            carriers.show(on: shared, log, now: now)
            if let signal = signals.next() {
                if signal == StopSignals.handOver { break }
                // An armed host leaves before its daemon stops, and that is no failure.
                _ = parts.engineClient.request(.leave)
                stopAt = min(stopAt, now + Daemon.leavingLimit)
            }
            poller.wait(until: min(now + settings.pace.status, disarmed.feed(now: now)))
        }
        _ = run.turn(parts, now: BootClock().now())
        run.save(atOnce: true)
        log.note(.daemonStopping, .info, "the daemon stops; its next run goes on with the rehearsal")
    }
}

extension DaemonRouter {
    static func addRehearsal(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        let (shared, queue) = (requests.shared, requests.shared.rehearsal)
        router.on(RehearsalCommand.self) { _, _ throws(AdminFailure) in
            queue.report(shared.settings.timing, generation: shared.parts?.header.generation.uuid)
        }
        router.on(RehearsalBeginCommand.self) { command, peer throws(AdminFailure) in
            if queue.record?.isOn == true { return Accepted(message: "the pool rehearses already") }
            let (parts, status) = (try requests.parts(), StatusReport(shared.facts()))
            let armed = status.hosts.filter { $0.isHeard && $0.phase == .member }.map(\.name)
            guard parts.fence.phase.isDisarmed, armed.isEmpty else {
                throw AdminFailure(
                    .wrongPhase,
                    "an armed pool does not rehearse, and nothing was changed; 'holdfast pool ha-disable' disarms it"
                )
            }
            let by = command.by ?? "user \(peer.userID)"
            queue.state.withLock { ($0.request, $0.obstacle) = ((by, BootClock().now() + .seconds(30)), nil) }
            return Accepted(message: "this host begins a rehearsal, and the others follow")
        }
        router.on(RehearsalEndCommand.self) { command, peer throws(AdminFailure) in
            guard try requests.endRehearsal("\(command.by ?? "user \(peer.userID)") has ended it") else {
                return Accepted(message: "this host does not rehearse")
            }
            return Accepted(message: "the rehearsal ends; high availability stays off")
        }
    }
}

extension OperatorRequests {
    /// Ends this host's rehearsal; false if none was on.
    func endRehearsal(_ reason: String) throws(AdminFailure) -> Bool {
        guard shared.rehearsal.end(reason) else { return false }
        do { try shared.rehearsal.save() } catch {
            throw AdminFailure(
                .failed,
                "the end of the rehearsal cannot be saved: \(error); repair that disk"
            )
        }
        return true
    }
}
