package import PoolModel

/// The properties and settings of a watchdog device.
package struct WatchdogFacts: Hashable, Sendable {
    /// The device's path; for an inherited device, the path that the caller gave.
    package var path: String
    /// The driver's name for the device.
    package var identity: String
    /// The option bits of WDIOC_GETSUPPORT.
    package var options: UInt32
    /// The timeout read back, in seconds.
    package var timeoutSeconds: Int32
    /// How long a countdown may take; more than the timeout for slow drivers.
    package var countdown: TimeSpan
    /// Seconds before the timeout at which the device warns the kernel; 0 if off, nil if unsupported.
    package var pretimeoutSeconds: Int32?
    /// Whether the driver can never be disarmed (*nowayout*); nil when the kernel does not report it.
    package var hasNoWayOut: Bool?
    /// Whether the watchdog caused the last reset, as the driver says.
    package var causedLastReset: Bool

    /// Whether the watchdog is the kernel's software watchdog.
    package var isSoftdog: Bool { identity == WatchdogDriver.softdog.identities.first }
    /// What is known of its driver; nil for one that Holdfast does not know.
    package var driver: WatchdogDriver? { WatchdogDriver.of(identity) }
    /// What keeps the watchdog from resetting the host in time; nil if nothing is found.
    ///
    /// Call this only on an ordinary thread. It reads the kernel's log and modprobe's configuration.
    package func findLimit() -> WatchdogLimit? { driver?.limit() }
}
