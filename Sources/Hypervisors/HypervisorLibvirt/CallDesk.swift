import LinuxPlatform
import PoolModel
import Synchronization

/// Threads that wait for libvirt, so that the manager's loop never does for long.
///
/// libvirt works on one domain at a time and may take as long as an emulator does; different domains do not
/// wait for each other while there are threads left.
final class CallDesk: Sendable {
    private struct Jobs {
        var waiting: [@Sendable () -> Void] = []
        var isClosed = false
    }
    private let jobs = Mutex(Jobs())
    private let waker: Waker

    init(threadCount: Int) throws(SystemError) {
        waker = try Waker()
        for number in 1...threadCount {
            _ = try PlatformThread.start(name: "hf-virt-\(number)") { [self] in work() }
        }
    }

    /// Has it done by the next free thread.
    func add(_ job: @escaping @Sendable () -> Void) {
        jobs.withLock { $0.waiting.append(job) }
        waker.wake()
    }

    /// The threads end when they have done what waits.
    func close() {
        jobs.withLock { $0.isClosed = true }
        waker.wake()
    }

    private func work() {
        let clock = BootClock()
        while true {
            let (job, isClosed) = jobs.withLock { jobs in
                (jobs.waiting.isEmpty ? nil : jobs.waiting.removeFirst(), jobs.isClosed)
            }
            if let job {
                job()
            } else if isClosed {
                // Whoever else waits is to see it as well.
                return waker.wake()
            } else {
                _ = waker.wait(until: clock.now() + .seconds(5))
            }
        }
    }
}
