import CLinux
import NodeRuntime
package import PoolModel

/// Stops this host with repeated sysrq commands, and with reboot(2) as the last resort.
///
/// A host whose lease has expired must not write another byte. The sysrq command *b* does not sync,
/// unmount or shut devices down. The command *o* does, so it is used only after every guest has stopped. In a
/// PID namespace, as in the lab, reboot(2) ends only the namespace. Only the fence loop may call this.
package struct SystemFire: FirePort, ~Copyable, Sendable {
    private let sysrq: Int32
    private let end: FenceEnd
    private var fireCount = 0

    /// Opens the sysrq file in advance, because firing must not look anything up.
    ///
    /// If `sysrqPath` is nil, the watchdog resets the host. `end` is tried first.
    package init(sysrqPath: String?, end: FenceEnd = .reset) {
        self.end = end
        guard let sysrqPath else {
            sysrq = -1
            return
        }
        sysrq = unsafe hf_open(sysrqPath, OpenMode.write.rawValue, 0)
    }

    /// Whether the sysrq file is open; without it the host relies on its watchdog.
    package var hasSysrq: Bool { sysrq >= 0 }

    deinit { if sysrq >= 0 { _ = hf_close(sysrq) } }

    /// The sysrq command, which falls back to a plain reset if the first choice had no effect.
    static func command(_ end: FenceEnd, guestsStopped: Bool, isFirst: Bool) -> UInt8 {
        switch end {
        case .powerOff where isFirst && guestsStopped: UInt8(ascii: "o")
        case .reset, .powerOff: UInt8(ascii: "b")
        }
    }

    /// Asks the kernel to stop the host now.
    ///
    /// A power-off gets a few calls to take effect. After that the host is reset.
    package mutating func fire(guestsStopped: Bool) {
        var command = SystemFire.command(end, guestsStopped: guestsStopped, isFirst: fireCount < timeout)
        fireCount += 1
        guard sysrq >= 0 else { return }
        // One byte is read from `command`.
        _ = unsafe hf_write(sysrq, &command, 1)
    }

    /// How many calls, a second apart, try the chosen end; devices need time to power off.
    private var timeout: Int { end == .powerOff ? 10 : 1 }

    /// The kernel's orderly reboot.
    ///
    /// The corresponding C function is `reboot(RB_AUTOBOOT)`.
    package mutating func reboot() {
        // A host that is switching itself off is not rebooted.
        guard fireCount >= timeout else { return }
        _ = hf_reset_host()
    }
}
