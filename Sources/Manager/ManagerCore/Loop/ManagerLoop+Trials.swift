import DaemonAPI
import ManagerAPI
import PoolModel

/// What the loop keeps about stand-ins.
struct TrialState {
    /// The requests to this host, by id.
    var tasks: [String: (seenAt: MonotonicInstant, answer: HostAnswer?)] = [:]
    /// The trial under way; it has no request if the pool makes it by itself.
    var current: (uuid: String, request: String?)?
    /// When this host next looks for a trial that is due.
    var nextAt = MonotonicInstant.distantPast
}

/// `vm test-failover`, and the trials that the pool makes by itself.
extension ManagerLoop {
    private static let trialPause = TimeSpan.seconds(10)
    /// How long a request waits for this host to be calm.
    private static let calmTimeout = TimeSpan.seconds(20)

    func runTrials(_ now: MonotonicInstant) {
        guard let tester = driver as? any FailoverTester else { return }
        let requests = view.tasks.filter { $0.isMeant(for: settings.host) }
        trials.tasks = trials.tasks.filter { id, _ in requests.contains { $0.id == id } }
        if let (uuid, request) = trials.current {
            guard !tester.isTrying else {
                if trialObstacle != nil { tester.abortTrial() }
                return
            }
            trials.current = nil
            trials.nextAt = now + ManagerLoop.trialPause
            let (name, outcome) = (homes.followed?.vms[uuid]?.name ?? uuid, tester.lastTrial)
            let text = "trial of '\(name)': this host \(outcome.text)"
            if outcome.result == .failed { log.warning(text, metadata: ["vm": name]) } else { log.info(text) }
            if let request { answer(request, outcome) }
        }
        for request in requests where trials.tasks[request.id]?.answer == nil {
            guard case .task(.standIn(let uuid, _)) = request.kind else { continue }
            let seenAt = trials.tasks[request.id]?.seenAt ?? now
            trials.tasks[request.id] = (seenAt, nil)
            let isChecked = tracker?.hasInspectedAll == true || now - seenAt > ManagerLoop.calmTimeout
            guard isChecked else { return }
            if let refusal = tester.refusal(ofTrial: uuid) {
                answer(request.id, refusal)
            } else if let obstacle = begin(uuid, request: request.id, tester) {
                if now - seenAt > ManagerLoop.calmTimeout {
                    answer(request.id, TrialOutcome(.notTried, obstacle))
                }
            } else {
                return
            }
        }
        guard now >= trials.nextAt, let delay = core?.agent.record?.settings.trialDelay else { return }
        trials.nextAt = now + ManagerLoop.trialPause
        guard view.liveset?.poolState == .active, !digest.hasPendingStarts, tracker?.hasInspectedAll == true,
            let uuid = tester.dueTrial(after: .seconds(Double(delay)))
        else { return }
        _ = begin(uuid, request: nil, tester)
    }

    /// Why a stand-in would be in the way now; nil if it would not.
    private var trialObstacle: String? {
        guard let liveset = view.liveset else { return "gets no answer from its daemon" }
        // A start on any host may wait for `checking`.
        let isBusy =
            checking != nil || !homes.handStarts.isEmpty
            || !isOff && digest.own.contains { !$0.order.isRunning }
            || driver.guests().contains { $0.state != .running && $0.state != .paused }
        if isBusy { return "is starting, stopping or migrating VMs" }
        if core?.agent.record?.maintenance(of: liveset.own) != nil { return "is in maintenance" }
        return isOff || liveset.isMember && !liveset.isFencing ? nil : "is not a member of the liveset"
    }

    /// Returns why the trial cannot begin now.
    private func begin(_ uuid: String, request: String?, _ tester: any FailoverTester) -> String? {
        if let trialObstacle { return trialObstacle }
        // libvirt puts the stand-in into the guests' cgroup. A host fences itself if a process appears there
        // while it leaves, and the permit rules that out.
        if let liveset = view.liveset, !isOff {
            do throws(StartRefusal) {
                _ = try daemon.permit(epoch: liveset.epoch, masterNumber: liveset.masterNumber)
            } catch { return "may start nothing now: \(error)" }
        }
        trials.current = (uuid, request)
        reportToDaemon(running: true)
        tester.beginTrial(of: uuid, isAwaited: request != nil)
        return nil
    }

    private func answer(_ id: String, _ outcome: TrialOutcome) {
        var answer = HostAnswer(id: id, isAccepted: outcome.result == .proved, text: outcome.text)
        answer.trial = outcome
        trials.tasks[id]?.answer = answer
    }
}
