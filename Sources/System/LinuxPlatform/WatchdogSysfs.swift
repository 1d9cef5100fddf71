package import PoolModel

/// The sysfs attributes of a watchdog device, which can be read without arming it.
///
/// A missing attribute is nil. See the kernel's Documentation/ABI/testing/sysfs-class-watchdog. Drivers
/// outside the kernel's watchdog core (ipmi_watchdog) have no such directory.
package struct WatchdogSysfs: Hashable, Sendable {
    /// The driver's name for the device.
    package internal(set) var identity: String?
    /// Whether the watchdog can never be disarmed.
    package let hasNoWayOut: Bool?
    /// `active` or `inactive`.
    package let state: String?
    /// The timeout in force, in seconds.
    package let timeoutSeconds: Int32?
    /// The minimum timeout in seconds; 0 if the driver reports none.
    package let leastSeconds: Int32?
    /// The maximum timeout in seconds; 0 if the driver reports none.
    package let mostSeconds: Int32?
    /// How long before the timeout the kernel is warned, in seconds.
    package let pretimeoutSeconds: Int32?
    /// What caused the last reset, as bits; 32 for the watchdog.
    package let bootStatus: Int32?

    /// Reads the attributes of the device at `path`.
    package init(_ path: String) {
        let directory = WatchdogSysfs.directory(of: path)
        func line(_ name: String) -> String? {
            directory.flatMap { SmallFile.firstLine(of: $0 + "/" + name) }
        }
        func number(_ name: String) -> Int32? { line(name).flatMap { Int32($0) } }
        identity = line("identity")
        hasNoWayOut = line("nowayout").map { $0 == "1" }
        state = line("state")
        timeoutSeconds = number("timeout")
        leastSeconds = number("min_timeout")
        mostSeconds = number("max_timeout")
        pretimeoutSeconds = number("pretimeout")
        bootStatus = number("bootstatus")
    }

    private static func directory(of path: String) -> String? {
        guard let status = try? FileStatus.of(path), status.kind == .character else { return nil }
        return isLegacy(status)
            ? "/sys/class/watchdog/watchdog0" : "/sys/dev/char/\(status.device.major):\(status.device.minor)"
    }

    /// Whether this is /dev/watchdog, the misc device 10:130: another name of the first watchdog.
    static func isLegacy(_ status: FileStatus) -> Bool {
        status.device.major == 10 && status.device.minor == 130
    }

    /// Why a countdown of this length would be refused, before anything is armed; nil when it would not.
    ///
    /// Slow drivers are set to a shorter timeout. Some drivers report no minimum to the kernel.
    package func obstacle(to countdown: TimeSpan, path: String, isTimeMeasured: Bool) -> WatchdogError? {
        let driver = WatchdogDriver.of(identity ?? "")
        if let limit = driver?.limit() { return .resetsNothing(path: path, limit: limit) }
        let wanted = WatchdogDevice.wholeSeconds(countdown)
        let seconds = isTimeMeasured ? wanted : driver?.secondsToAsk(forSeconds: wanted) ?? wanted
        let least = max(leastSeconds ?? 0, driver?.leastSeconds ?? 0)
        let most = mostSeconds ?? 0
        guard seconds < least || (most > 0 && seconds > most) else { return nil }
        return .timeoutOutOfRange(
            path: path,
            identity: identity ?? "unknown driver",
            seconds: seconds,
            least: least,
            most: most
        )
    }
}
