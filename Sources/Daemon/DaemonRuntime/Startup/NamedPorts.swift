import Config
import Control
import DaemonAPI
import Health
import LinuxPlatform
import PoolModel

/// Delays the start of a host that guards nothing yet until every port in `interfaces` exists.
///
/// A missing port would never report the network's state ([FAULT-3]). At boot, a bond or a slow driver may
/// need a few seconds. A host that may still be a member starts at once with a warning, because its watchdog
/// is running.
struct NamedPorts {
    let shared: DaemonSharedState
    let log: DaemonLog
    let notice: @Sendable (String, Int32?) -> Void

    /// How long a port may take to appear; within the unit's TimeoutStartSec.
    static let timeout = TimeSpan.seconds(30)

    /// Waits; false when the daemon was asked to stop meanwhile.
    func wait(_ signals: StopSignals, _ poller: consuming Poller) throws(StartFailure) -> Bool {
        let settings = shared.settings
        let end = BootClock().now() + NamedPorts.timeout
        var isReported = false
        while true {
            // If the ports cannot be listed, assume that none is missing.
            let missing = (try? OwnPorts()).map { settings.missingPorts(among: $0).map(\.mistake) } ?? []
            guard !missing.isEmpty else { return true }
            let error = ConfigError(file: settings.file, mistakes: missing)
            if !isReported {
                log.write(
                    .configuration,
                    .error,
                    "the daemon waits for a port, \(NamedPorts.timeout) at most, and does not start without it:"
                        + " \(error)",
                    ["REASON": "port-missing"]
                )
                let warnings = missing.map {
                    Condition(.portMissing, ["file": settings.file, "port": "\($0)"])
                }
                _ = shared.replacePassing(warnings, of: .links)
                notice("STATUS=waits for a port: \(missing[0])", nil)
                isReported = true
            }
            if let signal = signals.next() {
                log.write(.daemonStopping, .notice, "the daemon stops (\(signal)): it had not started yet")
                return false
            }
            let now = BootClock().now()
            // Not `.configuration`: the port may still appear, so systemd should retry.
            guard now < end else { throw StartFailure(.system, "the daemon does not start: \(error)") }
            poller.wait(until: now + .milliseconds(500))
        }
    }
}
