import LinuxPlatform
import PoolModel

/// Implements `holdfastd --feed-watchdog`, which feeds an unstoppable watchdog until it gets a signal.
///
/// Standard input is the open device (decision 0061).
///
/// No peer relies on this host's reset any more. So the timeout can be long, and a late feed does not reset a
/// busy host.
enum WatchdogFeeding {
    /// The timeouts to try while feeding and at exit; the first that the driver accepts is used.
    ///
    /// A new daemon opens the device at once, but a shutdown can be slow.
    private static let feeding = [60, 30, 15]
    private static let leaving = [600, 300, 60]

    /// Feeds until SIGTERM, SIGINT or SIGHUP.
    static func run() throws {
        let signals = try StopSignals()
        var device = try WatchdogDevice.adopt(Descriptor(owning: 0), path: "the watchdog")
        _ = device.feed()
        stretch(&device, to: feeding)
        var poller = try Poller(waker: Waker())
        try poller.watch(signals.descriptor)
        while signals.next() == nil {
            _ = device.feed()
            poller.wait(until: BootClock().now() + device.timeout / 4)
        }
        stretch(&device, to: leaving)
    }

    /// Extends the timeout, which also feeds the device; a refused timeout changes nothing.
    private static func stretch(_ device: inout WatchdogDevice, to choices: [Int]) {
        for seconds in choices where TimeSpan.seconds(Double(seconds)) > device.timeout {
            if (try? device.setTimeout(.seconds(Double(seconds)))) != nil { return }
        }
    }
}
