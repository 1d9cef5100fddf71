import CLinux
package import LivesetEngine
package import PoolModel

/// An open `/dev/watchdogN`, which is armed until a permit disarms it or it resets the host.
///
/// Dropping the value closes the descriptor *without* the magic character. The device stays armed, so any
/// failure resets the host ([SAFE-4]). Drivers that disarm on such a close are refused ([TIME-1], [LEASE-2]).
/// See the kernel's Documentation/watchdog/watchdog-api.rst.
package struct WatchdogDevice: ~Copyable, Sendable {
    private let descriptor: Descriptor
    private let isTimeMeasured: Bool
    package private(set) var facts: WatchdogFacts

    private init(descriptor: consuming Descriptor, facts: WatchdogFacts, isTimeMeasured: Bool) {
        self.descriptor = descriptor
        self.facts = facts
        self.isTimeMeasured = isTimeMeasured
    }

    /// Opens, arms and feeds the device, sets the timeout and reads it back.
    ///
    /// The facts in sysfs are checked first. A device that is refused after opening is closed with the magic
    /// character. If the driver allows that, the refusal does not reset the host.
    package static func open(
        _ path: String,
        timeout: TimeSpan,
        allowSoftdog: Bool,
        pretimeout: TimeSpan = .zero,
        isTimeMeasured: Bool = false
    ) throws(WatchdogError) -> WatchdogDevice {
        let kernel = WatchdogSysfs(path)
        let wanted = wholeSeconds(timeout)
        if WatchdogDriver.of(kernel.identity ?? "") == .softdog, !allowSoftdog {
            throw .softdogNotAllowed(path: path)
        }
        if let obstacle = kernel.obstacle(to: timeout, path: path, isTimeMeasured: isTimeMeasured) {
            throw obstacle
        }
        let descriptor: Descriptor
        do throws(SystemError) {
            descriptor = try Descriptor.open(path, .write)
        } catch {
            throw error.code == 16 ? .busy(path: path) : .cannotOpen(error)
        }
        do throws(WatchdogError) {
            var facts = try read(descriptor, path, hasNoWayOut: kernel.hasNoWayOut)
            if facts.isSoftdog, !allowSoftdog { throw .softdogNotAllowed(path: path) }
            // A driver without a sysfs directory (ipmi_watchdog) can be identified only now.
            if kernel.identity == nil, let limit = facts.driver?.limit() {
                throw .resetsNothing(path: path, limit: limit)
            }
            guard closesByMagic(facts) || facts.hasNoWayOut == true else {
                throw .closingDisarms(path: path, identity: facts.identity)
            }
            let driver = isTimeMeasured ? nil : facts.driver
            let asked = driver?.secondsToAsk(forSeconds: wanted) ?? wanted
            try setTimeout(descriptor, path, seconds: asked)
            facts.timeoutSeconds = try readTimeout(descriptor, path)
            facts.countdown = countdown(driver, ofSeconds: facts.timeoutSeconds)
            if pretimeout > .zero {
                facts.pretimeoutSeconds = setPretimeout(descriptor, wholeSeconds(pretimeout))
            }
            // Opening arms most devices, but some start only at the first feed (ipmi_watchdog).
            let fed = hf_watchdog_feed(descriptor.number)
            guard fed == 0 else {
                throw .noWatchdog(SystemError("ioctl(WDIOC_KEEPALIVE)", path, result: fed))
            }
            return WatchdogDevice(descriptor: descriptor, facts: facts, isTimeMeasured: isTimeMeasured)
        } catch {
            _ = writeMagic(descriptor)
            throw error
        }
    }

    /// Takes over a descriptor that outlived a former daemon, without feeding it ([LEASE-2]).
    package static func adopt(
        _ descriptor: consuming Descriptor,
        path: String,
        isTimeMeasured: Bool = false
    ) throws(WatchdogError) -> WatchdogDevice {
        do throws(WatchdogError) {
            var facts = try read(descriptor, path, hasNoWayOut: WatchdogSysfs(path).hasNoWayOut)
            let driver = isTimeMeasured ? nil : facts.driver
            facts.countdown = countdown(driver, ofSeconds: facts.timeoutSeconds)
            return WatchdogDevice(descriptor: descriptor, facts: facts, isTimeMeasured: isTimeMeasured)
        } catch {
            if case .noWatchdog(let cause) = error { throw .notInherited(cause) }
            throw error
        }
    }

    static func wholeSeconds(_ span: TimeSpan) -> Int32 {
        Int32(clamping: (span.nanoseconds + 999_999_999) / 1_000_000_000)
    }

    private static func closesByMagic(_ facts: WatchdogFacts) -> Bool {
        facts.options & UInt32(HF_WATCHDOG_MAGICCLOSE) != 0 || facts.driver?.hasUnreportedMagicClose == true
    }

    private static func countdown(_ driver: WatchdogDriver?, ofSeconds seconds: Int32) -> TimeSpan {
        .seconds(driver?.countdown(ofSeconds: seconds) ?? Double(seconds))
    }

    /// The effective watchdog timeout W: the timeout read back, plus the driver's known delay.
    package var timeout: TimeSpan { facts.countdown }

    /// The watchdog timeout W reported to the engine for an inherited device, which is `wanted` if the device
    /// was set for it.
    ///
    /// A slow driver is set to a shorter timeout, and its countdown is below W.
    package func timeout(askedFor wanted: TimeSpan) -> TimeSpan {
        let seconds = WatchdogDevice.wholeSeconds(wanted)
        let driver = isTimeMeasured ? nil : facts.driver
        let asked = driver?.secondsToAsk(forSeconds: seconds) ?? seconds
        return facts.timeoutSeconds == asked ? wanted : timeout
    }

    /// The descriptor's number, to be kept in systemd's fd store.
    package var descriptorNumber: Int32 { descriptor.number }

    /// Gives up ownership; the caller must adopt or close the returned descriptor.
    package consuming func release() -> Int32 { descriptor.release() }

    /// Restarts the countdown; false when it failed.
    ///
    /// The corresponding C function is `ioctl(WDIOC_KEEPALIVE)`.
    package borrowing func feed() -> Bool { hf_watchdog_feed(descriptor.number) == 0 }

    /// Sets the timeout and returns the value now in effect.
    ///
    /// The corresponding C function is `ioctl(WDIOC_SETTIMEOUT)`.
    package mutating func setTimeout(_ timeout: TimeSpan) throws(WatchdogError) -> TimeSpan {
        let wanted = WatchdogDevice.wholeSeconds(timeout)
        let driver = isTimeMeasured ? nil : facts.driver
        let asked = driver?.secondsToAsk(forSeconds: wanted) ?? wanted
        try WatchdogDevice.setTimeout(descriptor, facts.path, seconds: asked)
        return try readTimeout()
    }

    /// Reads the current timeout from the device.
    ///
    /// The corresponding C function is `ioctl(WDIOC_GETTIMEOUT)`.
    package mutating func readTimeout() throws(WatchdogError) -> TimeSpan {
        facts.timeoutSeconds = try WatchdogDevice.readTimeout(descriptor, facts.path)
        let driver = isTimeMeasured ? nil : facts.driver
        facts.countdown = WatchdogDevice.countdown(driver, ofSeconds: facts.timeoutSeconds)
        return facts.countdown
    }

    /// Stops the countdown, and writes the magic character for the close that follows.
    ///
    /// The magic character alone proves nothing. With *nowayout* the kernel accepts it, closes the device and
    /// keeps counting. WDIOC_SETOPTIONS instead fails with EBUSY, while the device is still open and can be
    /// fed (decision 0061). If a driver lacks that command, its option bits decide.
    ///
    /// On success the caller drops the value, which closes the device. On failure the caller keeps feeding
    /// it.
    package borrowing func disarm(_ permit: consuming DisarmPermit) throws(WatchdogError) {
        let stopped = hf_watchdog_stop(descriptor.number)
        let isUnknown = WatchdogDevice.unknownCommand.contains(stopped)
        guard stopped == 0 || isUnknown else {
            throw .cannotDisarm(SystemError("ioctl(WDIOC_SETOPTIONS)", facts.path, result: stopped))
        }
        if isUnknown, facts.hasNoWayOut == true || !WatchdogDevice.closesByMagic(facts) {
            throw .cannotDisarm(SystemError(call: "close", subject: facts.path, code: 16))
        }
        let result = WatchdogDevice.writeMagic(descriptor)
        guard result == 1 || stopped == 0 else {
            throw .cannotDisarm(SystemError("write", facts.path, result: result))
        }
    }

    /// ENOTTY, EINVAL, EOPNOTSUPP.
    private static let unknownCommand: [Int32] = [-25, -22, -95]

    private static func writeMagic(_ descriptor: borrowing Descriptor) -> Int {
        var magic = UInt8(ascii: "V")
        // One byte is read from `magic`.
        return unsafe hf_write(descriptor.number, &magic, 1)
    }

    private static func read(
        _ descriptor: borrowing Descriptor,
        _ path: String,
        hasNoWayOut: Bool?
    ) throws(WatchdogError) -> WatchdogFacts {
        var information = hf_watchdog_info()
        // Writes only within the structure.
        let support = unsafe hf_watchdog_support(descriptor.number, &information)
        guard support == 0 else {
            throw .noWatchdog(SystemError("ioctl(WDIOC_GETSUPPORT)", path, result: support))
        }
        let seconds = try readTimeout(descriptor, path)
        var pretimeout: Int32 = 0
        let hasPretimeout = unsafe hf_watchdog_pretimeout(descriptor.number, &pretimeout) == 0
        var bits: Int32 = 0
        let hasStatus = unsafe hf_watchdog_boot_status(descriptor.number, &bits) == 0
        // The 33 characters end with 0.
        let identity = unsafe withUnsafeBytes(of: information.identity) { raw in
            unsafe String(decoding: raw.prefix { $0 != 0 }, as: UTF8.self)
        }
        return WatchdogFacts(
            path: path,
            identity: identity,
            options: information.options,
            timeoutSeconds: seconds,
            countdown: .seconds(Double(seconds)),
            pretimeoutSeconds: hasPretimeout ? pretimeout : nil,
            hasNoWayOut: hasNoWayOut,
            causedLastReset: hasStatus && bits & Int32(HF_WATCHDOG_CARDRESET) != 0
        )
    }

    /// Sets the pretimeout and returns the accepted value; nil if the device has no pretimeout.
    private static func setPretimeout(_ descriptor: borrowing Descriptor, _ seconds: Int32) -> Int32? {
        var value = seconds
        guard unsafe hf_watchdog_set_pretimeout(descriptor.number, &value) == 0 else { return nil }
        var found: Int32 = 0
        return unsafe hf_watchdog_pretimeout(descriptor.number, &found) == 0 ? found : nil
    }

    private static func setTimeout(
        _ descriptor: borrowing Descriptor,
        _ path: String,
        seconds: Int32
    ) throws(WatchdogError) {
        var value = seconds
        let result = unsafe hf_watchdog_set_timeout(descriptor.number, &value)
        guard result == 0 else {
            throw .timeoutRefused(
                SystemError("ioctl(WDIOC_SETTIMEOUT)", path, result: result),
                seconds: seconds
            )
        }
    }

    private static func readTimeout(_ descriptor: borrowing Descriptor, _ path: String) throws(WatchdogError)
        -> Int32
    {
        var seconds: Int32 = 0
        let result = unsafe hf_watchdog_timeout(descriptor.number, &seconds)
        guard result == 0 else {
            throw .noWatchdog(SystemError("ioctl(WDIOC_GETTIMEOUT)", path, result: result))
        }
        return seconds
    }
}
