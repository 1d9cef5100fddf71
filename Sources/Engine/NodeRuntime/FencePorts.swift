public import LivesetEngine
public import PoolModel

/// How an attempt to disarm the watchdog ended.
public enum DisarmOutcome: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// Closed with the magic character, or it was not open: nothing will reset this host.
    case disarmed = 0
    /// The kernel does not stop it (*nowayout*), so the loop keeps feeding as long as it runs.
    case staysArmed = 1
}

/// The watchdog as the fence loop sees it.
///
/// Owned by the fence loop's thread alone; no method allocates.
public protocol WatchdogPort: ~Copyable {
    /// Whether a device is open, including an inherited one that was not touched yet ([LEASE-2]).
    var isOpen: Bool { get }
    /// Opens the device if needed, which arms it, then sets the timeout and reads it back.
    mutating func open(timeout: TimeSpan) -> WatchdogOutcome
    /// Restarts the device's countdown; false when that failed.
    mutating func feed() -> Bool
    /// Disarms and closes the device.
    mutating func disarm(_ permit: consuming DisarmPermit) -> DisarmOutcome
}

/// The ways to stop this host at once.
public protocol FirePort: ~Copyable {
    /// Asks the kernel to stop the host now, without touching a file system or a device.
    ///
    /// This returns only if the request fails or is slow; the unfed watchdog is then the fallback.
    /// `guestsStopped` means that every guest is proved stopped, so a slow shutdown is safe.
    mutating func fire(guestsStopped: Bool)
    /// Starts an orderly reboot as the last resort; it stops most watchdogs first and may then hang.
    mutating func reboot()
}

/// The gate as the fence loop sees it ([GATE-2]); no method blocks or allocates.
public protocol GatePort: AnyObject {
    /// Lets packets out until that instant, and none afterwards; `distantFuture` keeps the gate open.
    func open(until end: MonotonicInstant)
    /// The start of the newest check that found the filter and the seal closed and the ports drained; else
    /// `distantPast`.
    var sealedAt: MonotonicInstant { get }
}
