package import PoolModel

/// What a watchdog device is and how it was set.
package struct WatchdogFacts: Hashable, Sendable {
    /// The device's path; of an inherited one as it was told.
    package var path: String
    /// The driver's name for it.
    package var identity: String
    /// The option bits of WDIOC_GETSUPPORT.
    package var options: UInt32
    /// The timeout read back, in seconds.
    package var timeoutSeconds: Int32
    /// How long a countdown may take; more than the timeout for drivers that are late.
    package var countdown: TimeSpan
    /// How long before its timeout the device warns the kernel, in seconds; 0 for never, nil where it cannot.
    package var pretimeoutSeconds: Int32?
    /// Whether the driver can never be disarmed (*nowayout*); nil when the kernel does not tell.
    package var hasNoWayOut: Bool?
    /// Whether the watchdog caused the last reset, as the driver says.
    package var causedLastReset: Bool

    /// Whether it is the kernel's software watchdog.
    package var isSoftdog: Bool { identity == WatchdogDriver.softdog.identities.first }
    /// What is known of its driver; nil for one that Holdfast does not know.
    package var driver: WatchdogDriver? { WatchdogDriver.of(identity) }
    /// What keeps it from resetting the host in time; nil where nothing is found.
    ///
    /// Reads the kernel's log and modprobe's configuration: for ordinary threads.
    package func findLimit() -> WatchdogLimit? { driver?.limit() }
}
