import LinuxPlatform
package import ManagerAPI
package import PoolModel
import Synchronization

/// Carries out a `ProbeSchedule`, with one thread for each lane that has work.
///
/// No call blocks. A lane whose thread has ended goes on at the next `poll`, which the manager's loop
/// causes at least once a second.
package final class Prober<Subject: Hashable & Sendable, Finding: Sendable>: Sendable {
    /// Takes the result of one probe, as `ProbeSchedule.end` does.
    package typealias Report = (_ subject: Subject, _ finding: Finding?, _ pause: TimeSpan?) -> Void
    /// Probes a batch, and may block.
    ///
    /// A subject that it does not report is tried again in a second.
    package typealias Probe = @Sendable ([Subject], Report) -> Void

    private struct State {
        var schedule = ProbeSchedule<Subject, Finding>()
        var probe: Probe?
        /// By lane; the waker is nil once the thread has done its last step.
        var workers: [String: (thread: PlatformThread, waker: Waker?)] = [:]
    }

    private let state = Mutex(State())
    private let name: String
    private let batchLimit: Int
    private let slack: TimeSpan
    private let linger: TimeSpan
    private let clock = BootClock()

    /// `name` names the threads.
    ///
    /// A thread waits for its next batch if that is due within `linger`.
    package init(
        name: String,
        batchLimit: Int = .max,
        slack: TimeSpan = .zero,
        linger: TimeSpan = .seconds(3)
    ) {
        self.name = name
        self.batchLimit = batchLimit
        self.slack = slack
        self.linger = linger
    }

    package func start(_ probe: @escaping Probe) {
        state.withLock { $0.probe = probe }
        poll()
    }

    /// No further batch begins.
    package func close() { state.withLock { $0.probe = nil } }

    /// As `ProbeSchedule.track`.
    package func track(_ lanes: [Subject: String]) {
        state.withLock { $0.schedule.track(lanes, now: clock.now()) }
        poll()
    }

    /// Probes these subjects soon; urgent ones come before all that are merely due.
    package func hurry(_ subjects: some Sequence<Subject>, isUrgent: Bool = true) {
        let (subjects, instant) = (Array(subjects), isUrgent ? .distantPast : clock.now())
        state.withLock { for subject in subjects { $0.schedule.advance(subject, to: instant) } }
        poll()
    }

    /// Begins what is due, and returns the schedule.
    @discardableResult
    package func poll() -> ProbeSchedule<Subject, Finding> {
        state.withLock { state in
            for (lane, worker) in state.workers where worker.waker == nil {
                worker.thread.join()
                state.workers[lane] = nil
            }
            for lane in state.schedule.dueLanes(now: clock.now()) where state.probe != nil {
                if let waker = state.workers[lane]?.waker {
                    waker.wake()
                } else if let waker = try? Waker(),
                    let thread = try? PlatformThread.start(name: name, { [self] in work(in: lane, waker) })
                {
                    state.workers[lane] = (thread, waker)
                }
            }
            return state.schedule
        }
    }

    private func work(in lane: String, _ waker: Waker) {
        while let (probe, batch, next) = nextWork(in: lane) {
            guard !batch.isEmpty else {
                _ = waker.wait(until: next)
                continue
            }
            var left = Set(batch)
            func end(_ subject: Subject, _ finding: Finding?, _ pause: TimeSpan?) {
                left.remove(subject)
                state.withLock {
                    $0.schedule.end(subject, in: lane, finding: finding, pause: pause, now: clock.now())
                }
            }
            probe(batch, end)
            for subject in left {
                end(subject, state.withLock { $0.schedule.findings[subject] }, .seconds(1))
            }
        }
    }

    /// Nil ends the lane's thread.
    private func nextWork(in lane: String) -> (Probe, [Subject], MonotonicInstant)? {
        state.withLock { state in
            let (now, next) = (clock.now(), state.schedule.nextDue(in: lane))
            guard let probe = state.probe, next <= now + linger else {
                state.workers[lane]?.waker = nil
                return nil
            }
            return (probe, state.schedule.begin(in: lane, limit: batchLimit, slack: slack, now: now), next)
        }
    }
}
