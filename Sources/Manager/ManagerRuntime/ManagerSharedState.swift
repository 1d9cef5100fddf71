package import FailoverPlanner
package import LinuxPlatform
package import ManagerAPI
package import ManagerCore
import PoolModel
import Synchronization

/// The state that the two loops and the control socket's thread share: their latest views and their queues.
package final class ManagerSharedState: OperatorPort, ServiceSharedPort, Sendable {
    private struct Content {
        var view: ManagerView
        var services = ServiceView()
        var inbox: [HostRequest] = []
        /// The requests that have no answer yet, including those in `inbox`.
        var waiting: [HostRequest] = []
        var answers: [HostAnswer] = []
        var count: UInt64 = 0
        var sleepers: [Waker] = []
        var outlook: PoolOutlook?
        /// The ids of `view.tasks`.
        var taskIDs: [String] = []
        var rearmingPlans: [RearmingPlan?] = []
        var wakeUp: Set<Int>?
        var lastAudit: HostRequest?

        mutating func settle(_ answer: HostAnswer) {
            waiting.removeAll { $0.id == answer.id }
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
    /// Up to this age, all callers share a running audit, and readers also one that has ended.
    private static let sharing = (running: TimeSpan.seconds(10), readers: TimeSpan.seconds(60))

    /// Creates the state for `host`; `waker` wakes the manager's loop.
    package init(host: String, waker: Waker) {
        content = Mutex(Content(view: ManagerView(host: host)))
        self.waker = waker
        run = String(KernelRandom.bits64(), radix: 36)
    }

    /// What the manager's loop last published.
    package var view: ManagerView { content.withLock { $0.view } }

    /// What the service loop last published.
    package var services: ServiceView { content.withLock { $0.services } }

    /// What the planner said of the pool last; nil before its first answer.
    package var outlook: PoolOutlook? { content.withLock { $0.outlook } }

    /// Keeps what the planner says.
    package func store(_ outlook: PoolOutlook) { content.withLock { $0.outlook = outlook } }

    /// Passes an operator's plan to the service loop; nil cancels it.
    package func send(_ plan: RearmingPlan?) {
        let sleepers = content.withLock { content in
            content.rearmingPlans.append(plan)
            return content.sleepers
        }
        for sleeper in sleepers { sleeper.wake() }
    }

    /// Makes the manager's loop ask the daemon, and read the areas of these rows.
    func wake(for rows: [Int]) {
        content.withLock { $0.wakeUp = ($0.wakeUp ?? []).union(rows) }
        waker.wake()
    }

    /// Queues a request and returns its id.
    ///
    /// An audit is work for every host, so all readers together cause at most one a minute.
    package func ask(_ kind: any Request, by: String, isReader: Bool = false) -> String {
        let now = BootClock().now()
        let id = content.withLock { content in
            if kind is AuditRequest, let last = content.lastAudit {
                let isRunning = content.waiting.contains { $0.id == last.id }
                let isShared = isRunning || isReader && content.answers.contains { $0.id == last.id }
                let limit = isReader ? Self.sharing.readers : Self.sharing.running
                if isShared, now - last.askedAt < limit { return last.id }
            }
            content.count += 1
            let id = "\(content.view.host)-\(run)-\(content.count)"
            let request = HostRequest(id: id, by: by, kind: kind, askedAt: now)
            let (count, limit) =
                request.addressee == .master || request.addressee == .hook
                ? (content.inbox.count, ManagerSharedState.inboxLimit)
                : (
                    content.waiting.count { $0.addressee != .master && $0.addressee != .hook },
                    ManagerState.requestLimit
                )
            guard count < limit else {
                let text = "\(limit) requests wait on this host already; try again when they are done"
                content.settle(HostAnswer(id: id, isAccepted: false, text: text))
                return id
            }
            if kind is AuditRequest { content.lastAudit = request }
            content.inbox.append(request)
            content.waiting.append(request)
            return id
        }
        waker.wake()
        return id
    }

    package enum Progress: Sendable {
        case answered(HostAnswer)
        case waiting(Addressee)
        /// The request was not made here, or its answer has been dropped.
        case unknown
    }

    /// The outcome of the request of this name.
    package func progress(of id: String) -> Progress {
        content.withLock { content in
            if let answer = content.answers.first(where: { $0.id == id }) { return .answered(answer) }
            return content.waiting.first { $0.id == id }.map { .waiting($0.addressee) } ?? .unknown
        }
    }

    /// A waker that is called when the manager's loop stops being idle, and for a new view, task or plan.
    package func makeActivityWaker() throws(SystemError) -> Waker {
        let waker = try Waker()
        content.withLock { $0.sleepers.append(waker) }
        return waker
    }

    // MARK: For the manager's loop

    package func publish(_ view: ManagerView) {
        let taskIDs = view.tasks.map(\.id)
        let sleepers = content.withLock { content in
            defer {
                content.view = view
                content.taskIDs = taskIDs
            }
            let isNews = content.taskIDs != taskIDs || content.view.liveset?.epoch != view.liveset?.epoch
            return isNews || content.view.isIdle && !view.isIdle ? content.sleepers : []
        }
        for sleeper in sleepers { sleeper.wake() }
    }

    package func consumeWakeUp() -> Set<Int>? { content.withLock { $0.wakeUp.take() } }

    package func consumeInbox(most count: Int) -> [HostRequest] {
        content.withLock { content in
            let changes = content.inbox.filter { $0.addressee == .master }
            let tasks = content.inbox.filter { $0.addressee != .master }
            content.inbox = Array(changes.dropFirst(max(count, 0)))
            return changes.prefix(max(count, 0)) + tasks
        }
    }

    package func settle(_ answer: HostAnswer) { content.withLock { $0.settle(answer) } }

    // MARK: For the service loop

    package func consumeRearmingPlans() -> [RearmingPlan?] {
        content.withLock { exchange(&$0.rearmingPlans, with: []) }
    }

    package func publish(_ view: ServiceView) {
        let former = content.withLock { exchange(&$0.services, with: view) }
        if former.facts != view.facts || former.answers != view.answers { waker.wake() }
    }
}
