import Glibc
import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Runs the readiness checks of guests.
final class ReadinessProbe: Sendable {
    private struct Job: Hashable {
        let check: ReadinessCheck
        let vm: String
        let orderID: StartOrderID
    }

    private let askedAt = Mutex<[Job: MonotonicInstant]>([:])
    private let prober = Prober<Job, Bool>(name: "hf-ready", linger: .zero)

    private static let programLimit = TimeSpan.seconds(10)

    init() {
        prober.start { jobs, report in
            for job in jobs {
                let hasPassed = ReadinessProbe.passes(job)
                report(job, hasPassed, hasPassed ? nil : .seconds(1))
            }
        }
    }

    /// Does not block; the check is repeated only as long as this is called.
    func hasPassed(_ check: ReadinessCheck, vm: String, orderID: StartOrderID) -> Bool {
        let (job, now) = (Job(check: check, vm: vm, orderID: orderID), BootClock().now())
        let jobs = askedAt.withLock { askedAt in
            askedAt[job] = now
            askedAt = askedAt.filter { now - $1 < .seconds(5) }
            return askedAt.keys
        }
        prober.track(Dictionary(uniqueKeysWithValues: jobs.map { ($0, "\($0.orderID)") }))
        return prober.poll().findings[job] == true
    }

    private static func passes(_ job: Job) -> Bool {
        let clock = BootClock()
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
