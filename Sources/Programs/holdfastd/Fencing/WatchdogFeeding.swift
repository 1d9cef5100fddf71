import LinuxPlatform
import PoolModel

/// What `holdfastd --feed-watchdog` does: feeds a watchdog that cannot be stopped until it is told to end.
///
/// The open device is its standard input (docs/decisions/0061).
///
/// Nobody counts on this host's death any more, so the timeout may be long: a busy host is not reset for
/// a late feed.
enum WatchdogFeeding {
    /// The timeout while it feeds, and the one that it leaves behind: the first that the driver takes.
    ///
    /// A newer daemon opens the device at once; a shutdown may take its time.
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

    /// Setting a timeout feeds as well; one that is refused changes nothing.
    private static func stretch(_ device: inout WatchdogDevice, to choices: [Int]) {
        for seconds in choices where TimeSpan.seconds(Double(seconds)) > device.timeout {
            if (try? device.setTimeout(.seconds(Double(seconds)))) != nil { return }
        }
    }
}
