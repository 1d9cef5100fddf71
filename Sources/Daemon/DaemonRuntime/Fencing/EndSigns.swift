import LinuxPlatform
import PoolModel
import Synchronization

/// What the daemon's threads have seen of a forced shutdown ([LEAVE-3]).
final class EndSigns: Sendable {
    private struct State {
        var cgroupPopulatedAt = MonotonicInstant.distantPast
        var shutdownAt: MonotonicInstant?
    }

    private let state = Mutex(State())

    /// Whether systemd has begun to end all processes, as it does at once after `systemctl reboot --force`.
    static var isSystemEnding: Bool {
        // The kernel cuts the name systemd-shutdown.
        SmallFile.firstLine(of: "/proc/1/comm") == "systemd-shutdow"
    }

    func recordPopulatedCgroup(now: MonotonicInstant) { state.withLock { $0.cgroupPopulatedAt = now } }

    func recordShutdown(now: MonotonicInstant) { state.withLock { $0.shutdownAt = now } }

    /// Whether this host is stopping its guests for a forced shutdown ([LEAVE-3]).
    var isShuttingDown: Bool { state.withLock { $0.shutdownAt != nil } }

    /// Whether the guests' cgroup had processes just before a forced shutdown.
    ///
    /// The shutdown's signal reaches the guests too, so they may be gone before the daemon stops them.
    var hadGuestsInCgroup: Bool {
        state.withLock { state in
            state.shutdownAt.map { $0 - state.cgroupPopulatedAt < .seconds(2) } ?? false
        }
    }
}
