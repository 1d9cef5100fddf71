/// An event of an emulated host, observed from outside.
package struct VMHappening: Sendable, Equatable {
    package enum Kind: Sendable, Equatable {
        /// A line on its console.
        case line(String)
        /// QEMU reported that the watchdog card expired.
        case watchdogCard
        /// It was reset.
        case reset
        /// It powered itself off.
        case off
    }

    /// The time on the lab's clock, not the host's.
    package var at: Int64
    package var kind: Kind

    /// How a host was stopped.
    package enum End: String, Sendable {
        /// sysrq *b*.
        case sysrq
        /// reboot(2).
        case reboot
        /// The software watchdog ran out.
        case softdog
        /// The watchdog card ran out.
        case card
        /// The kernel itself, some seconds after a panic (kernel.panic).
        case panic

        /// What the kernel prints at that moment; nil where it says nothing.
        ///
        /// The texts are those of drivers/tty/sysrq.c, kernel/reboot.c and drivers/watchdog/softdog.c.
        package var kernelWords: String? {
            switch self {
            case .sysrq: "sysrq: Resetting"
            case .reboot: "reboot: Restarting system"
            case .softdog: "softdog: Initiating system reboot"
            case .card, .panic: nil
            }
        }
    }

    /// The cause of the reset that this event shows, if any.
    package var end: End? {
        switch kind {
        case .watchdogCard: .card
        case .line(let text):
            [End.sysrq, .softdog, .reboot].first { $0.kernelWords.map(text.contains) == true }
        case .reset, .off: nil
        }
    }
}
