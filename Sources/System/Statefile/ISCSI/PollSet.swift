import Glibc
import LinuxPlatform
import PoolModel

/// Polls the sockets of a device's sessions, using memory that is allocated once.
///
/// Safety: `entries` has `count` elements, made in `init`, never changed, and freed in `deinit`.
@safe
final class PollSet {
    private let count: Int
    private let entries: UnsafeMutableBufferPointer<pollfd>
    private let clock = BootClock()
    private var wakeCount = 0
    /// The total number of socket events so far.
    private(set) var eventCount = 0

    /// After this many wakes for one request, each wake sleeps a millisecond; no real answer needs as many.
    private static let spinLimit = 4096

    init(count: Int) {
        self.count = count
        unsafe entries = UnsafeMutableBufferPointer.allocate(capacity: count)
        unsafe entries.initialize(repeating: pollfd(fd: -1, events: 0, revents: 0))
    }

    deinit { unsafe entries.deallocate() }

    /// The entry at `index`; the buffer is bounds-checked.
    subscript(index: Int) -> pollfd {
        get {
            precondition((0..<count).contains(index), "a session has its place")
            return unsafe entries[index]
        }
        set {
            precondition((0..<count).contains(index), "a session has its place")
            unsafe entries[index] = newValue
        }
    }

    /// Waits for any of the sockets, at most until `deadline`.
    ///
    /// The corresponding C function is `poll`. The storage thread has real-time priority, so it must not spin
    /// on a descriptor that is always ready but never answers.
    func wait(until deadline: MonotonicInstant) {
        let left = deadline - clock.now()
        let milliseconds = min(max((left.nanoseconds + 999_999) / 1_000_000, 0), 1_000)
        // `count` entries are passed and outlive the call. An interrupted wait counts as no events.
        let ready = unsafe poll(entries.baseAddress, nfds_t(count), Int32(milliseconds))
        if ready > 0 { eventCount += Int(ready) }
        if ready < 0 { for index in 0..<count { unsafe entries[index].revents = 0 } }
        wakeCount += 1
        if wakeCount > PollSet.spinLimit { _ = poll(nil, 0, 1) }
    }

    /// Resets the wake count at the start of a request.
    func expectNews() { wakeCount = 0 }
}

enum BrokenPipes {
    /// Ignores SIGPIPE in the whole process; the failed call reports the same error.
    static func ignore() { _ = signal(SIGPIPE, SIG_IGN) }
}
