import Control
import PoolModel

/// Feeds the unit's `WatchdogSec`, so that systemd restarts a manager that hangs.
///
/// It never resets the host.
final class ServiceWatchdog {
    private var fedAt = MonotonicInstant.distantPast

    func feed(now: MonotonicInstant) {
        guard now - fedAt > .seconds(5) else { return }
        fedAt = now
        Systemd.notify("WATCHDOG=1")
    }
}
