import FoundationEssentials
import LinuxPlatform
package import PoolModel

/// Waits for what has no promised time, such as an emulated VM that starts.
///
/// A busy machine gives everybody less: while four want to run on two processors, a second counts for half a
/// second. So a test that waits in vain ends, and one that only has to share does not fail for it.
package struct Patience: Sendable {
    private let span: TimeSpan
    private let clock = BootClock()

    private static let interval = TimeSpan.milliseconds(20)

    /// Waits for so long on a VM that has nothing else to do.
    package init(_ span: TimeSpan) { self.span = span }

    /// Looks until something is so; false when it did not come about.
    package func wait(until isSo: () throws -> Bool) rethrows -> Bool {
        var left = span.nanoseconds
        var before = clock.now()
        while left > 0 {
            if try isSo() { return true }
            clock.sleep(until: clock.now() + Patience.interval)
            let now = clock.now()
            left -= Int64(Double((now - before).nanoseconds) * Patience.share)
            before = now
        }
        return try isSo()
    }

    /// Which part of a processor everybody has who wants one: from the kernel's count of those that run.
    private static var share: Double {
        let words = SmallFile.firstLine(of: "/proc/loadavg")?.split(separator: " ") ?? []
        guard words.count > 3, let running = words[3].split(separator: "/").first.flatMap({ Double($0) })
        else {
            return 1
        }
        return min(1, Double(ProcessInfo.processInfo.activeProcessorCount) / max(1, running))
    }
}
