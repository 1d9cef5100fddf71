import LinuxPlatform
import PoolModel
import Synchronization

/// Threads that wait for libvirt, so that the manager's loop never does for long.
///
/// libvirt serializes the calls for each domain, and a call can take as long as the emulator does. Different
/// domains do not wait for each other while threads are free.
final class CallQueue: Sendable {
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

    /// Queues a job for the next free thread.
    func add(_ job: @escaping @Sendable () -> Void) {
        jobs.withLock { $0.waiting.append(job) }
        waker.wake()
    }

    /// Ends the threads after they finish the queued jobs.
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
                // Wake another thread, because one wake-up may stand for several jobs.
                waker.wake()
                job()
            } else if isClosed {
                // Wake the next thread, so that it ends too.
                return waker.wake()
            } else {
                _ = waker.wait(until: clock.now() + .seconds(60))
            }
        }
    }
}
