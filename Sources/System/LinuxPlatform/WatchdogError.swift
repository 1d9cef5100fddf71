/// Why a watchdog device is not used; each says what it means for the host and what to do.
package enum WatchdogError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The device cannot be opened.
    case cannotOpen(SystemError)
    /// Another process holds the device.
    case busy(path: String)
    /// The device does not answer as a watchdog does.
    case noWatchdog(SystemError)
    /// Closing the device would disarm the watchdog: no MAGICCLOSE, and *nowayout* is not set.
    case closingDisarms(path: String, identity: String)
    /// The device is the kernel's software watchdog, which the configuration does not allow.
    case softdogNotAllowed(path: String)
    /// A parameter of the driver's module keeps the watchdog from resetting the host in time.
    case resetsNothing(path: String, limit: WatchdogLimit)
    /// The timeout is outside the driver's known range.
    case timeoutOutOfRange(path: String, identity: String, seconds: Int32, least: Int32, most: Int32)
    /// The timeout cannot be set or read back.
    case timeoutRefused(SystemError, seconds: Int32)
    /// An inherited descriptor is not the watchdog.
    case notInherited(SystemError)
    /// The kernel does not stop the watchdog (*nowayout*), or the magic character could not be written.
    case cannotDisarm(SystemError)

    /// The message, with the next step.
    package var description: String {
        switch self {
        case .cannotOpen(let error):
            "watchdog: \(error); this host cannot be armed and does not join; "
                + "load the watchdog's driver or set fencing.watchdog to its device"
        case .busy(let path):
            "watchdog \(path) is held by another process (EBUSY); this host cannot be armed and does not join; "
                + "'holdfast watchdog info' names the process"
        case .noWatchdog(let error):
            "\(error): this is not a watchdog device; set fencing.watchdog to one"
        case .closingDisarms(let path, let identity):
            "watchdog \(path) (\(identity)) disarms itself when its file is closed: a crash of the daemon would leave "
                + "this host unguarded; load its driver with nowayout=1, or use a driver with magic close"
        case .softdogNotAllowed(let path):
            "watchdog \(path) is the kernel's software watchdog: a hung kernel does not reset this host; use a "
                + "hardware watchdog, or set fencing.allow-softdog = true and accept that"
        case .resetsNothing(let path, let limit):
            "watchdog \(path) does not protect this host: \(limit); this host cannot be armed and does not join; load "
                + "\(limit.found.module) without that parameter, then prove it with 'holdfast watchdog test'"
        case .timeoutOutOfRange(let path, let identity, let seconds, let least, let most):
            "watchdog \(path) (\(identity)) takes \(least) s at least"
                + (most > 0 ? " and \(most) s at most" : "")
                + "; this profile needs \(seconds) s: choose another "
                + "timing profile (docs/how-to/watchdogs.md) or another device"
        case .timeoutRefused(let error, let seconds):
            "\(error): the timeout of \(seconds) s was refused; choose another timing profile or another driver"
        case .notInherited(let error):
            "\(error): the descriptor kept by systemd is not the watchdog; it was closed and will be reopened"
        case .cannotDisarm(let error):
            "\(error): this watchdog cannot be stopped any more (nowayout); it is fed for as long as this host runs"
        }
    }
}
