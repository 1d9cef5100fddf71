package import LinuxPlatform
import Synchronization

/// Runs blocking jobs for one loop, each on a thread of its own, so that no job waits for another.
///
/// Only that loop's thread uses it. The loop's deciders bound the number of jobs.
package final class WorkerPool<Outcome: Sendable> {
    private final class Mailbox: Sendable {
        let ended = Mutex<[(job: Int, outcome: Outcome)]>([])
    }

    private let mailbox = Mailbox()
    private let waker: Waker
    private var threads: [Int: PlatformThread] = [:]
    private var count = 0

    /// `waker` wakes the loop when a job has ended.
    package init(waker: Waker) { self.waker = waker }

    /// Begins `body`; if no thread can be started, `failure` makes the outcome from the reason.
    package func run(failure: (String) -> Outcome, _ body: @escaping @Sendable () -> Outcome) {
        count += 1
        let end: @Sendable (Outcome) -> Void = { [mailbox, waker, count] outcome in
            mailbox.ended.withLock { $0.append((count, outcome)) }
            waker.wake()
        }
        do throws(SystemError) {
            threads[count] = try PlatformThread.start(name: "hf-worker") { end(body()) }
        } catch {
            end(failure("\(error)"))
        }
    }

    /// The outcomes since the last call.
    package func consumeOutcomes() -> [Outcome] {
        mailbox.ended.withLock { exchange(&$0, with: []) }.map { job, outcome in
            // The join does not block for long, because the thread has done its last step.
            threads.removeValue(forKey: job)?.join()
            return outcome
        }
    }
}
