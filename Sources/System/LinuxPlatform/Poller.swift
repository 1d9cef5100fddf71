import CLinux
import NodeRuntime
package import PoolModel

/// Ends the wait of a `Poller` from any thread: an eventfd.
package final class Waker: LoopWaker {
    private let descriptor: Descriptor

    package init() throws(SystemError) {
        let number = hf_eventfd_create()
        guard number >= 0 else { throw SystemError("eventfd", "waker", result: number) }
        descriptor = Descriptor(owning: number)
    }

    /// Ends the current wait, or else the next one.
    package func wake() { hf_eventfd_signal(descriptor.number) }

    var number: Int32 { descriptor.number }
    func drain() { hf_eventfd_drain(descriptor.number) }

    /// Waits for a wake on an ordinary thread; false when `instant` came first.
    package func wait(until instant: MonotonicInstant) -> Bool {
        let left = instant - BootClock().now()
        guard left.nanoseconds > 0 else { return consume() }
        let milliseconds = min(left.nanoseconds / 1_000_000 + 1, 3_600_000)
        return hf_poll(number, true, false, Int32(milliseconds)) > 0 && consume()
    }

    private func consume() -> Bool {
        guard hf_poll(number, true, false, 0) > 0 else { return false }
        drain()
        return true
    }
}

/// Waits for descriptors, a waker and a point in time: epoll, eventfd and timerfd on CLOCK_BOOTTIME.
///
/// One thread owns it. Nothing allocates after `init`.
package struct Poller: ~Copyable {
    private let epoll: Descriptor
    private let timer: Descriptor
    private let waker: Waker
    private var armedFor = MonotonicInstant.distantPast

    /// A poller that `waker` wakes.
    package init(waker: Waker) throws(SystemError) {
        let epollNumber = hf_epoll_create()
        guard epollNumber >= 0 else { throw SystemError("epoll_create1", "poller", result: epollNumber) }
        let epoll = Descriptor(owning: epollNumber)
        let timerNumber = hf_timerfd_create()
        guard timerNumber >= 0 else { throw SystemError("timerfd_create", "poller", result: timerNumber) }
        let timer = Descriptor(owning: timerNumber)
        try Poller.add(waker.number, to: epoll)
        try Poller.add(timer.number, to: epoll)
        self.epoll = epoll
        self.timer = timer
        self.waker = waker
    }

    /// Also ends waits when `descriptor` is readable; it must outlive the poller or be removed.
    package func watch(_ descriptor: Int32) throws(SystemError) { try Poller.add(descriptor, to: epoll) }

    /// Sleeps until something is readable, the waker was called, or `instant` has come; whichever is first.
    package mutating func wait(until instant: MonotonicInstant) {
        if instant <= BootClock().now() {
            // Already due. Poll without waiting, so that a busy loop still consumes its wakes.
            waitOnce(timeout: 0)
            return
        }
        if armedFor != instant {
            _ = hf_timerfd_set(timer.number, BootClock().timerEnd(for: instant))
            armedFor = instant
        }
        waitOnce(timeout: -1)
    }

    private mutating func waitOnce(timeout: Int32) {
        var tokens = InlineArray<32, UInt64>(repeating: 0)
        // At most 32 tokens are stored.
        let count = unsafe withUnsafeMutableBytes(of: &tokens) { room in
            unsafe hf_epoll_wait(
                epoll.number,
                room.assumingMemoryBound(to: UInt64.self).baseAddress,
                32,
                timeout
            )
        }
        guard count > 0 else { return }
        for index in 0..<Int(count) {
            if tokens[index] == UInt64(waker.number) { waker.drain() }
            if tokens[index] == UInt64(timer.number) {
                // Setting the timer clears the expiry, so no read is needed.
                _ = hf_timerfd_set(timer.number, 0)
                armedFor = .distantPast
            }
        }
    }

    private static func add(_ number: Int32, to epoll: borrowing Descriptor) throws(SystemError) {
        let result = hf_epoll_add(epoll.number, number, UInt64(number), true, false)
        guard result == 0 else { throw SystemError("epoll_ctl", "descriptor \(number)", result: result) }
    }
}
