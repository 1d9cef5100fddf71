import Config
import Control
import DaemonAPI
import DaemonRules
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel

extension Bridge {
    /// Stops the guests and issues the tombstone if systemd is ending all processes ([LEAVE-3]).
    ///
    /// The daemon would otherwise refuse to stop, and its heartbeats would hide the guests' end until systemd
    /// kills it. A host without guests leaves as usual.
    func answerForcedShutdown() {
        guard shared.settings.xapi == nil, shared.guests.mayRun, !parts.fence.phase.isDisarmed,
            !shared.endSigns.isShuttingDown, EndSigns.isSystemEnding
        else { return }
        shared.endSigns.recordShutdown(now: BootClock().now())
        log.write(
            .daemonStopping,
            .warning,
            "the system is shutting down while guests run: this host stops them and tells the pool, which"
                + " restarts them elsewhere [LEAVE-3]",
            ["REASON": "forced-shutdown"]
        )
        _ = parts.engineClient.request(.shutDown)
    }
}
