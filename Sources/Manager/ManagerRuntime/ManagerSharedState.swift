package import DaemonAPI
package import FailoverPlanner
package import LinuxPlatform
package import ManagerAPI
package import ManagerCore
package import PoolModel
import Synchronization

/// The state shared by the loop and the control socket's thread: the latest view and the request queue.
package final class ManagerSharedState: OperatorPort, Sendable {
    private struct Content {
        var view: ManagerView
        var inbox: [(request: ManagerRequest, at: MonotonicInstant)] = []
        var waiting: [String] = []
        var answers: [ManagerAnswer] = []
        var count: UInt64 = 0
        var sleepers: [Waker] = []
        var outlook: PoolOutlook?
        var facts: HostFacts?
        var trial: (question: StatefileTrial, until: MonotonicInstant)?
        var drill: (order: DrillOrder, until: MonotonicInstant)?
        var drillRefusal: DrillRefusal?

        mutating func settle(_ answer: ManagerAnswer) {
            waiting.removeAll { $0 == answer.id }
            answers.append(answer)
            if answers.count > ManagerSharedState.answerLimit { answers.removeFirst() }
        }
    }

    private let content: Mutex<Content>
    private let waker: Waker
    private let run: String

    /// The maximum number of answers kept for callers who ask again.
    private static let answerLimit = 256
    /// The maximum number of requests that wait for the loop to take them.
    static let inboxLimit = 256

    /// Creates the state for `host`; `waker` wakes the loop.
    package init(host: String, waker: Waker) {
        content = Mutex(Content(view: ManagerView(host: host)))
        self.waker = waker
        run = String(KernelRandom.bits64(), radix: 36)
    }

    /// What the loop last published.
    package var view: ManagerView { content.withLock { $0.view } }

    /// What the planner said of the pool last; nil before its first answer.
    package var outlook: PoolOutlook? { content.withLock { $0.outlook } }

    /// Keeps what the planner says.
    package func note(_ outlook: PoolOutlook) { content.withLock { $0.outlook = outlook } }

    /// This host's facts; nil before the first survey.
    package var facts: HostFacts? {
        content.withLock { content in
            var facts = content.facts
            facts?.drill = content.drill.flatMap { BootClock().now() < $0.until ? $0.order : nil }
            facts?.drillRefusal = content.drillRefusal
            return facts
        }
    }

    /// Shows the order for a drill to the other hosts until the given time; nil withdraws it.
    package func send(_ order: DrillOrder?, until: MonotonicInstant) {
        content.withLock { $0.drill = order.map { ($0, until) } }
        waker.wake()
    }

    /// Shows the other hosts why this one has refused a drill.
    package func note(_ refusal: DrillRefusal) {
        content.withLock { $0.drillRefusal = refusal }
        waker.wake()
    }

    /// Stores this host's facts for its next report.
    package func note(_ facts: HostFacts) { content.withLock { $0.facts = facts } }

    /// Asks every host to test another statefile, until the given time.
    package func ask(_ trial: StatefileTrial, until: MonotonicInstant) {
        content.withLock { $0.trial = (trial, until) }
        waker.wake()
    }

    /// The trial that is requested at `now`.
    package func trial(now: MonotonicInstant) -> StatefileTrial? {
        content.withLock { content in content.trial.flatMap { now < $0.until ? $0.question : nil } }
    }

    /// Queues a request and returns its id.
    package func ask(_ kind: ManagerRequest.Kind, by: String) -> String {
        let now = BootClock().now()
        let id = content.withLock { content in
            content.count += 1
            let id = "\(content.view.host)-\(run)-\(content.count)"
            guard content.inbox.count < ManagerSharedState.inboxLimit else {
                let text =
                    "\(ManagerSharedState.inboxLimit) requests wait on this host already; try again when they are done"
                content.settle(ManagerAnswer(id: id, isAccepted: false, text: text))
                return id
            }
            content.inbox.append((ManagerRequest(id: id, by: by, kind: kind), now))
            content.waiting.append(id)
            return id
        }
        waker.wake()
        return id
    }

    /// The outcome of a request.
    package enum Progress: Sendable {
        /// The master's answer.
        case answered(ManagerAnswer)
        /// It waits.
        case waiting
        /// The request was not made here, or its answer has been dropped.
        case unknown
    }

    /// The outcome of the request of this name.
    package func progress(of id: String) -> Progress {
        content.withLock { content in
            if let answer = content.answers.first(where: { $0.id == id }) { return .answered(answer) }
            return content.waiting.contains(id) ? .waiting : .unknown
        }
    }

    /// A waker that is called whenever the loop stops being idle.
    package func makeActivityWaker() throws(SystemError) -> Waker {
        let waker = try Waker()
        content.withLock { $0.sleepers.append(waker) }
        return waker
    }

    // MARK: For the loop

    package func publish(_ view: ManagerView) {
        let wakers = content.withLock { content in
            defer { content.view = view }
            return content.view.isIdle && !view.isIdle ? content.sleepers : []
        }
        for waker in wakers { waker.wake() }
    }

    /// Removes up to `count` of the oldest requests, each with its arrival time.
    package func takeInbox(most count: Int) -> [(request: ManagerRequest, at: MonotonicInstant)] {
        content.withLock { content in
            let taken = content.inbox.prefix(max(count, 0))
            content.inbox.removeFirst(taken.count)
            return Array(taken)
        }
    }

    package func settle(_ answer: ManagerAnswer) { content.withLock { $0.settle(answer) } }
}
