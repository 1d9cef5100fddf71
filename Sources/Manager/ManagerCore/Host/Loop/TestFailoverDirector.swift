import DaemonAPI
import ManagerAPI
import PoolModel

/// Starts test VMs for `vm test-failover`, and for the test failovers that the pool makes by itself.
final class TestFailoverDirector: LoopPart {
    let shared: LoopState
    private let startGuard: StartGuard
    private let follower: DefinitionFollower
    private let reporter: GuestReporter
    /// The requests to this host, by id.
    private var tasks: [String: (seenAt: MonotonicInstant, answer: HostAnswer?)] = [:]
    /// The test failover under way; it has no request if the pool makes it by itself.
    private var current: (uuid: String, request: String?)? { didSet { view.hasTestVM = current != nil } }
    /// When this host next looks for a test failover that is due.
    private var nextAt = MonotonicInstant.distantPast

    init(_ shared: LoopState, startGuard: StartGuard, follower: DefinitionFollower, reporter: GuestReporter) {
        self.shared = shared
        self.startGuard = startGuard
        self.follower = follower
        self.reporter = reporter
    }

    var isIdle: Bool { tasks.isEmpty && current == nil }
    var answers: [HostAnswer] { tasks.values.compactMap(\.answer) }

    private static let testFailoverPause = TimeSpan.seconds(10)
    /// How long a request waits for this host to be calm.
    private static let calmTimeout = TimeSpan.seconds(20)

    func runTestFailovers(_ now: MonotonicInstant) {
        let requests = view.tasks.filter { $0.isMeant(for: settings.host) }
        tasks = tasks.filter { id, _ in requests.contains { $0.id == id } }
        if let (uuid, request) = current {
            guard !driver.isTrying else {
                if testFailoverObstacle != nil { driver.abortTestFailover() }
                return
            }
            current = nil
            nextAt = now + TestFailoverDirector.testFailoverPause
            let (name, outcome) = (view.record?.vm(uuid: uuid)?.name ?? uuid, driver.lastTestFailover)
            let text = "test failover of '\(name)': this host \(outcome.text)"
            if outcome.result == .failed { log.warning(text, metadata: ["vm": name]) } else { log.info(text) }
            if let request { answer(request, outcome) }
        }
        for request in requests where tasks[request.id]?.answer == nil {
            guard let uuid = (request.kind as? TestVMRequest)?.uuid else { continue }
            let seenAt = tasks[request.id]?.seenAt ?? now
            tasks[request.id] = (seenAt, nil)
            let isChecked = driver.hasInspectedAll || now - seenAt > TestFailoverDirector.calmTimeout
            guard isChecked else { return }
            if let refusal = driver.refusal(ofTestFailover: uuid) {
                answer(request.id, refusal)
            } else if let obstacle = begin(uuid, request: request.id) {
                if now - seenAt > TestFailoverDirector.calmTimeout {
                    answer(request.id, TestFailoverOutcome(.notTried, obstacle))
                }
            } else {
                return
            }
        }
        guard now >= nextAt, let delay = core?.orders.record?.settings.testFailoverDelay else { return }
        nextAt = now + TestFailoverDirector.testFailoverPause
        guard view.liveset?.poolState == .active, !digest.hasPendingStarts, driver.hasInspectedAll,
            let uuid = driver.dueTestFailover(after: .seconds(Double(delay)))
        else { return }
        _ = begin(uuid, request: nil)
    }

    /// Why a test VM would be in the way now; nil if it would not.
    private var testFailoverObstacle: String? {
        guard let liveset = view.liveset else { return "gets no answer from its daemon" }
        // `checking` counts as busy, because a start on any host may be waiting for it.
        let isBusy =
            follower.checking != nil || !startGuard.handStarts.isEmpty
            || !isOff && digest.own.contains { !$0.order.isRunning }
            || driver.guests().contains { $0.state != .running && $0.state != .paused }
        if isBusy { return "is starting, stopping or migrating VMs" }
        if core?.orders.record?.maintenance(of: liveset.own) != nil { return "is in maintenance" }
        return isOff || liveset.isMember && !liveset.isFencing ? nil : "is not a member of the pool"
    }

    /// Returns why the test failover cannot begin now.
    private func begin(_ uuid: String, request: String?) -> String? {
        if let testFailoverObstacle { return testFailoverObstacle }
        // libvirt puts the test VM into the guests' cgroup. A host fences itself if a process appears there
        // while it leaves, and the permit rules that out.
        if let liveset = view.liveset, !isOff {
            do throws(StartRefusal) {
                _ = try daemon.permit(epoch: liveset.epoch, masterNumber: liveset.masterNumber)
            } catch { return "may start nothing now: \(error)" }
        }
        current = (uuid, request)
        reporter.report(.pool)
        driver.beginTestFailover(of: uuid, isAwaited: request != nil)
        return nil
    }

    private func answer(_ id: String, _ outcome: TestFailoverOutcome) {
        var answer = HostAnswer(id: id, isAccepted: outcome.result == .proved, text: outcome.text)
        answer.testFailover = outcome
        tasks[id]?.answer = answer
    }
}
