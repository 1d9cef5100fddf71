import FoundationEssentials
import LinuxPlatform
import PoolModel

/// Feeds the unit's `WatchdogSec`, so that systemd restarts a manager that hangs.
///
/// It never resets the host.
final class ServiceWatchdog {
    private let socket = ProcessInfo.processInfo.environment["NOTIFY_SOCKET"]
    private var fedAt = MonotonicInstant.distantPast

    func feed(now: MonotonicInstant) {
        guard let socket, now - fedAt > .seconds(5) else { return }
        fedAt = now
        try? LocalDatagram.send("WATCHDOG=1", to: socket)
    }
}
