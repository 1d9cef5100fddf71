import Config
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolModel

/// The worker threads of one of the manager's loops.
final class LinuxWork: WorkPort {
    private let jobs: BlockingJobs
    private let results: WorkerPool<ServiceJob.Result>

    /// `waker` wakes the loop that receives the jobs' results.
    init(_ jobs: BlockingJobs, waker: Waker) {
        self.jobs = jobs
        results = WorkerPool(waker: waker)
    }

    func now() -> MonotonicInstant { BootClock().now() }
    var wallMilliseconds: Int64 { WallClock.nanosecondsSince1970 / 1_000_000 }

    func begin(_ job: ServiceJob) {
        if case .agent(let call) = job { jobs.want(call: call.id, true) }
        results.run(failure: job.failure) { [jobs] in jobs.run(job) }
    }

    func cancel(call id: Int) { jobs.want(call: id, false) }
    func consumeResults() -> [ServiceJob.Result] { results.consumeOutcomes() }
}
