import FoundationEssentials
import LinuxPlatform
package import PoolModel

/// Waits for something without a guaranteed duration, such as the start of an emulated VM.
///
/// The timeout scales with load: with four runnable tasks on two processors, a second counts as half a
/// second. A stuck test still ends, but a busy machine does not fail a test.
package struct DriverTimeouts: Sendable {
    private let span: TimeSpan
    private let clock = BootClock()

    private static let interval = TimeSpan.milliseconds(20)

    /// Sets the timeout that applies on an idle machine.
    package init(_ span: TimeSpan) { self.span = span }

    /// Polls until the condition holds; false on timeout.
    package func wait(until isSo: () throws -> Bool) rethrows -> Bool {
        var left = span.nanoseconds
        var before = clock.now()
        while left > 0 {
            if try isSo() { return true }
            clock.sleep(until: clock.now() + DriverTimeouts.interval)
            let now = clock.now()
            left -= Int64(Double((now - before).nanoseconds) * DriverTimeouts.share)
            before = now
        }
        return try isSo()
    }

    /// The share of a processor that each runnable task gets, from the kernel's count.
    private static var share: Double {
        let words = SmallFile.firstLine(of: "/proc/loadavg")?.split(separator: " ") ?? []
        guard words.count > 3, let running = words[3].split(separator: "/").first.flatMap({ Double($0) })
        else {
            return 1
        }
        return min(1, Double(ProcessInfo.processInfo.activeProcessorCount) / max(1, running))
    }
}
