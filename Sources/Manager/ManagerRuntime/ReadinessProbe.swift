import Glibc
import LinuxPlatform
import ManagerAPI
import PoolModel
import Synchronization

/// Runs the readiness checks of guests in turn, on a thread that starts with the first one.
final class ReadinessProbe: Sendable {
    private struct Job {
        let check: ReadinessCheck
        let vm: String
        var askedAt: MonotonicInstant
        var hasPassed = false
    }

    private let jobs = Mutex<[StartOrderID: Job]>([:])
    private let isStarted = Atomic(false)
    private let clock = BootClock()

    private static let programLimit = TimeSpan.seconds(10)

    /// Does not block.
    ///
    /// The check is repeated as long as this is called.
    func hasPassed(_ check: ReadinessCheck, vm: String, orderID: StartOrderID) -> Bool {
        if !isStarted.load(ordering: .relaxed) {
            let thread = try? PlatformThread.start(name: "hf-ready") { [self] in run() }
            isStarted.store(thread != nil, ordering: .relaxed)
        }
        let now = clock.now()
        return jobs.withLock { jobs in
            let hasPassed = jobs[orderID]?.hasPassed == true
            jobs[orderID] = Job(check: check, vm: vm, askedAt: now, hasPassed: hasPassed)
            return hasPassed
        }
    }

    private func run() {
        while true {
            let now = clock.now()
            jobs.withLock { jobs in jobs = jobs.filter { now - $0.value.askedAt < .seconds(5) } }
            for (orderID, job) in jobs.withLock({ $0 }) where !job.hasPassed && passes(job) {
                jobs.withLock { $0[orderID]?.hasPassed = true }
            }
            clock.sleep(until: clock.now() + .seconds(1))
        }
    }

    private func passes(_ job: Job) -> Bool {
        switch job.check {
        case .agent: preconditionFailure("the driver asks guest agents")
        case .tcp(let address, let port): return TCPPort.accepts(address, port)
        case .program(let path):
            guard
                let child = try? ChildProcess.start(
                    path,
                    [job.vm],
                    environment: ["PATH=/usr/local/bin:/usr/bin:/bin"]
                )
            else { return false }
            if let ending = child.ending(deadline: clock.now() + ReadinessProbe.programLimit) {
                return ending == .exited(status: 0)
            }
            _ = kill(-child.pid, SIGKILL)
            _ = child.ending(deadline: clock.now() + .seconds(1))
            return false
        }
    }
}
