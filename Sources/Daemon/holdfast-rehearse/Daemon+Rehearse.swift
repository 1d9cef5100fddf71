import Config
import Control
import DaemonAPI
import DaemonRuntime
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import StatefileLayout
import Synchronization

extension Daemon {
    /// How long a stopping daemon waits until the rehearsal's pool has let it leave.
    private static let leavingLimit = TimeSpan.seconds(5)

    /// Rehearses until the daemon exits.
    ///
    /// The unit, or the lab, starts the next run at once.
    func rehearse(_ start: RehearsalStart) throws(StartFailure) {
        let (record, found, shared, waker) = (start.record, start.found, start.shared, start.waker)
        let (header, boot, disarmed) = (found.header, start.boot, start.disarmed)
        var run = RehearsalRun(record, hosts: header.hostNames, boot: boot, shared: shared, log: log)
        let parts = try startLoops(start, on: run.stage(pool: header.generation, waking: waker))
        log.note(.rehearsal, .notice, RehearsalRequests.warning.message)
        notice("STATUS=\(RehearsalRequests.warning.message)", nil)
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
