package import PoolModel

/// Known properties of a watchdog driver that the driver does not report.
///
/// The sources are in docs/how-to/watchdogs.md.
package struct WatchdogDriver: Sendable, Hashable {
    /// The kernel module.
    package let module: String
    /// The names that the driver gives itself in WDIOC_GETSUPPORT.
    package let identities: [String]
    /// The minimum timeout in seconds.
    package let leastSeconds: Int32
    /// Disarms on the magic character only, although its option bits do not say so.
    package let hasUnreportedMagicClose: Bool
    /// How much longer than its timeout the driver counts, as a factor.
    package let stretch: Double
    /// One sentence that an operator should read before relying on the driver.
    package let remark: String
    /// Parameters of the driver's module that keep the watchdog from resetting the host in time.
    let limits: [Limit]

    /// A module parameter that can prevent or delay the reset.
    struct Limit: Sendable, Hashable {
        let parameter: String
        /// The values with which the driver resets the host at the timeout.
        let goodValues: [String]
        /// What the driver does with any other value.
        let effect: String
    }

    private init(
        _ module: String,
        _ identities: [String],
        least: Int32,
        hasUnreportedMagicClose: Bool = false,
        stretch: Double = 1,
        limits: [Limit] = [],
        _ remark: String
    ) {
        self.module = module
        self.identities = identities
        leastSeconds = least
        self.hasUnreportedMagicClose = hasUnreportedMagicClose
        self.stretch = stretch
        self.remark = remark
        self.limits = limits
    }

    /// The kernel's software watchdog.
    package static let softdog = WatchdogDriver(
        "softdog",
        ["Software Watchdog"],
        least: 1,
        stretch: 1.091,
        limits: [
            Limit(
                parameter: "soft_noboot",
                goodValues: ["0"],
                effect: "it writes to the log and resets nothing"
            ),
            // Logged as `<not set>`.
            Limit(
                parameter: "soft_reboot_cmd",
                goodValues: ["<not"],
                effect: "it resets up to a minute too late"
            ),
        ],
        "a kernel that hangs or panics is not reset; set kernel.panic to a few seconds"
    )

    package static let all = [
        WatchdogDriver(
            "i6300esb",
            ["i6300ESB timer"],
            least: 1,
            stretch: 1.024,
            "counts in milliseconds of 1/1024 s, so W takes 2.4 % longer"
        ),
        WatchdogDriver(
            "iTCO_wdt",
            ["iTCO_wdt"],
            least: 3,
            stretch: 2,
            "where firmware leaves its interrupt alone, the chip resets on its second expiry, after twice W,"
                + " and firmware may forbid the reset (NO_REBOOT): measure it with 'holdfast watchdog test',"
                + " then set fencing.watchdog-time-measured = true"
        ),
        WatchdogDriver(
            "ipmi_watchdog",
            ["IPMI"],
            least: 1,
            hasUnreportedMagicClose: true,
            limits: [
                Limit(
                    parameter: "action",
                    goodValues: ["reset", "power_cycle", "power_off"],
                    effect: "it does nothing when its time is over"
                )
            ],
            "the timer starts with the first feed; after a kernel panic the reset comes after panic_wdt_timeout"
                + " (255 s): load it with panic_wdt_timeout=10 and action=reset"
        ),
        WatchdogDriver(
            "hpwdt",
            ["HPE iLO2+ HW Watchdog Timer", "HP iLO2+ HW Watchdog Timer"],
            least: 1,
            "an NMI comes 9 s before the timeout where W is above 9 s, and panics the host: load it with pretimeout=0"
        ),
        WatchdogDriver(
            "sp5100_tco",
            ["SP5100 TCO timer"],
            least: 1,
            "some boards disable it in firmware; measure it with 'holdfast watchdog test'"
        ),
        WatchdogDriver(
            "xen_wdt",
            ["xen_wdt", "wdt"],
            least: 1,
            "Xen resets or destroys the domain: in dom0 the whole host"
        ),
        softdog,
    ]

    /// The driver with this identity; nil if it is unknown.
    package static func of(_ identity: String) -> WatchdogDriver? {
        all.first { $0.identities.contains(identity) }
    }

    /// What keeps this driver from resetting the host in time; nil if nothing is found.
    func limit(_ parameters: ModuleParameters = ModuleParameters()) -> WatchdogLimit? {
        for limit in limits {
            guard let found = parameters.parameter(limit.parameter, of: module) else { continue }
            if !limit.goodValues.contains(found.value) {
                return WatchdogLimit(found: found, effect: limit.effect)
            }
        }
        return nil
    }

    /// The delay that the certainly-dead time D allows between the end of a countdown and the reset, in
    /// seconds (`Timing.resetDelay`).
    private static let allowance = 1.0

    /// Whether two countdowns of this length ([TIME-1]) overrun by more than the allowance, less a margin.
    private func isLate(_ seconds: Int32) -> Bool {
        Double(seconds) * (stretch - 1) * 2 > WatchdogDriver.allowance * 0.75
    }

    /// The timeout to request, so that a countdown takes at most `wanted` plus the allowance.
    func secondsToAsk(forSeconds wanted: Int32) -> Int32 {
        isLate(wanted) ? Int32(Double(wanted) / stretch) : wanted
    }

    /// The longest countdown that the certainly-dead time D must assume for this timeout, not counting the
    /// allowance.
    func countdown(ofSeconds seconds: Int32) -> Double {
        isLate(seconds) ? Double(seconds) * stretch : Double(seconds)
    }

    /// The timeout to request from a slow driver for a countdown of `wanted`.
    package func secondsToAsk(for wanted: TimeSpan) -> TimeSpan {
        .seconds(Double(secondsToAsk(forSeconds: WatchdogDevice.wholeSeconds(wanted))))
    }
}

/// A module parameter that keeps a watchdog from resetting its host in time.
package struct WatchdogLimit: Sendable, Hashable, CustomStringConvertible {
    package let found: ModuleParameter
    /// What the driver does with the parameter's value.
    package let effect: String

    /// `its module softdog has soft_noboot=1 (the kernel's log): it writes to the log and resets nothing`.
    package var description: String {
        "its module \(found.module) has \(found.name)=\(found.value) (\(found.source)): \(effect)"
    }
}
