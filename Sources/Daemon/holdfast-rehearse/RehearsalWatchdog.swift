import DaemonRuntime
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import Synchronization

/// The watchdog and the reset of a rehearsal.
///
/// They only keep times, and open no device.
struct RehearsalWatchdog<Clock: HostClock>: WatchdogPort, FirePort {
    /// What the fence loop shares with the main thread.
    final class Counter: Sendable {
        struct Content: Sendable {
            /// The last feed in time; nil while it is not armed.
            var fedAt: MonotonicInstant?
            var longestGap = TimeSpan.zero
        }

        let timeout: TimeSpan
        let content: Mutex<Content>

        /// `fedAt` is the last feed by a former run of the daemon.
        init(timeout: TimeSpan, fedAt: MonotonicInstant?) {
            self.timeout = timeout
            content = Mutex(Content(fedAt: fedAt))
        }

        /// For how long it has not been fed, if a real watchdog would have reset the host by `now`.
        func starvation(at now: MonotonicInstant) -> TimeSpan? {
            content.withLock { $0.fedAt.flatMap { now - $0 > timeout ? now - $0 : nil } }
        }
    }

    let counter: Counter
    let clock: Clock
    /// Wakes the main thread, which plays the reset.
    let waker: any LoopWaker

    var isOpen: Bool { counter.content.withLock { $0.fedAt != nil } }

    mutating func open(timeout: TimeSpan) -> WatchdogOutcome {
        _ = feed()
        return .opened(readBack: counter.timeout)
    }

    /// A feed that comes too late does not count, because the host would be gone.
    mutating func feed() -> Bool {
        let (now, timeout) = (clock.now(), counter.timeout)
        counter.content.withLock { content in
            let gap = now - (content.fedAt ?? now)
            guard gap <= timeout else { return }
            content.fedAt = now
            content.longestGap = max(content.longestGap, gap)
        }
        return true
    }

    mutating func disarm(_ permit: consuming DisarmPermit) -> DisarmOutcome {
        counter.content.withLock { $0.fedAt = nil }
        return .disarmed
    }

    mutating func fire(guestsStopped: Bool) { waker.wake() }

    mutating func reboot() { waker.wake() }
}
