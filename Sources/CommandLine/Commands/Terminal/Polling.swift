import LinuxPlatform
import PoolModel

/// Paces a loop that waits for something: `for elapsed in Polling(for: .seconds(30))`.
///
/// The first turn comes at once, and the last one at the deadline. Time in the loop's body counts too.
struct Polling: Sequence, IteratorProtocol {
    private let begun = BootClock().now()
    private let limit: TimeSpan
    private let pause: TimeSpan
    private var last: TimeSpan?

    init(for limit: TimeSpan, every pause: TimeSpan = .milliseconds(200)) {
        self.limit = limit
        self.pause = pause
    }

    mutating func next() -> TimeSpan? {
        let clock = BootClock()
        if let last {
            guard last < limit else { return nil }
            // Most answers take a few milliseconds, so the first pauses are short.
            let short = TimeSpan.milliseconds(5 + last.inMilliseconds / 4)
            clock.sleep(until: Swift.min(clock.now() + Swift.min(short, pause), begun + limit))
        }
        last = clock.now() - begun
        return last
    }
}
