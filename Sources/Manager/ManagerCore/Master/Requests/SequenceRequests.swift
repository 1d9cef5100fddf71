import DaemonAPI
import ManagerAPI

extension RunningSequence {
    /// How far the present step has come.
    func progress(of step: HostRequest, _ transaction: RecordTransaction) -> RequestProgress {
        guard case .host(let name) = step.addressee else {
            return step.change?.progress(transaction) ?? RequestProgress(.failed, "no host is named")
        }
        guard let row = transaction.input.liveset.hosts.firstIndex(of: name),
            let report = transaction.input.reports[row], !transaction.input.silent.contains(row)
        else { return RequestProgress(.failed, "the manager of \(name) is silent") }
        guard let answer = report.answers?.first(where: { $0.id == step.id }) else {
            return RequestProgress(.working, report.facts?.taskProgress ?? "waiting for \(name)")
        }
        return RequestProgress(answer.isAccepted ? .done : .failed, answer.text)
    }

    /// Why the present step does not begin yet; nil for the first step, whose refusal changes nothing.
    fileprivate func delay(_ transaction: RecordTransaction) -> String? {
        let waited = delayedSince.map { transaction.input.wallSeconds - $0 } ?? 0
        return index > 0 && waited <= Self.stepSeconds ? step?.change?.delay(transaction) : nil
    }
}

extension SequenceRequest: MasterRequest {
    var words: String { "run '\(title)'" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        if let other = transaction.record.sequence, other.outcome == nil {
            let state = other.request.progress(transaction).message
            return "\(other.by) has begun '\(other.request.title)', which must end first (\(state))"
        }
        guard (1...1000).contains(steps.count), !steps.contains(where: { $0.body is SequenceRequest }) else {
            return "a sequence needs 1 to 1000 steps, and none of them may be a sequence"
        }
        guard !transaction.isActive else { return nil }
        return "the pool is \(transaction.input.liveset.poolState.rawValue), not active"
    }

    func acceptance(_ transaction: RecordTransaction) -> String {
        "'\(title)' has begun, and goes on if this command is interrupted"
    }

    func apply(to record: inout PoolRecord, by name: String, wallSeconds: Int64) {
        record.sequence = RunningSequence(request: self, by: name)
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        guard let running = transaction.record.sequence, running.request.token == token else {
            return RequestProgress(
                .failed,
                "the pool no longer knows '\(title)'; see 'holdfast history --steps'"
            )
        }
        guard let step = running.step else { return running.outcome ?? RequestProgress(.done, "done") }
        if transaction.isSequenceInterrupted, running.failure == nil {
            return RequestProgress(.failed, RunningSequence.interruption)
        }
        guard transaction.isActive else { return RequestProgress(.stalled, RequestRules.whileDisabled) }
        let text =
            running.begunAt == nil
            ? running.delay(transaction) ?? "the next step" : running.progress(of: step, transaction).message
        return RequestProgress(.working, text, done: running.index, of: steps.count)
    }
}

extension CancelSequenceRequest: MasterRequest {
    var words: String { "cancel what the pool is doing step by step" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        let running = transaction.record.sequence
        return running?.request.token == token && running?.outcome == nil ? nil : "that has ended already"
    }

    func acceptance(_ transaction: RecordTransaction) -> String { "cancelled; the present step still ends" }

    func apply(to record: inout PoolRecord, by name: String, wallSeconds: Int64) {
        record.sequence?.finishStep(RequestProgress(.failed, "\(name) has cancelled it"))
    }
}

extension RecordTransaction {
    /// Whether high availability has been off since the last sequence began; no master can end the sequence
    /// meanwhile.
    var isSequenceInterrupted: Bool {
        guard let token = record.sequence?.request.token else { return false }
        return input.reports.values.contains { $0.interruptedSequence == token }
    }

    /// Ends an interrupted sequence, so that it does not go on when high availability returns hours later.
    mutating func endInterruptedSequence() {
        guard isSequenceInterrupted else { return }
        for entry in record.maintenance ?? [] where entry.rebootsFrom != nil { callOffReboot(entry) }
        failSequence(RunningSequence.interruption)
    }

    /// Goes on to the cleanup, or to the end.
    mutating func failSequence(_ reason: String) {
        guard var running = record.sequence, running.outcome == nil, running.failure == nil else { return }
        running.finishStep(RequestProgress(.failed, reason))
        add(.sequence(running))
    }
}

extension RestartDecider {
    /// Begins the next step of the sequence, or notes the end of the present one.
    mutating func advanceSequence(_ transaction: inout RecordTransaction) {
        guard var running = transaction.record.sequence, let step = running.step, transaction.isActive else {
            return
        }
        let now = transaction.input.wallSeconds
        if let begunAt = running.begunAt {
            var result = running.progress(of: step, transaction)
            if result.state == .working || result.state == .stalled {
                // Time the step out, so that a host that stays off does not block this and all later
                // sequences.
                let isCleanup = running.failure != nil
                guard isCleanup || now - begunAt > RunningSequence.stepSeconds else { return }
                result = RequestProgress(.failed, "a step has not ended within an hour: \(result.message)")
                // Call the reboot off, or the host would reboot whenever it becomes empty, even much later.
                if !isCleanup, let host = transaction.record.rebootingHost,
                    let entry = transaction.record.maintenance(of: host),
                    entry.rebootsFrom == transaction.input.reports[host]?.boot
                {
                    transaction.callOffReboot(entry)
                }
            }
            running.finishStep(result)
        } else if !transaction.hasHeardAllMembers {
            // Wait: after a new view, every host is ruled out for a moment.
            return
        } else if running.delay(transaction) != nil {
            guard running.delayedSince == nil else { return }
            running.delayedSince = now
        } else if step.addressee == .master, let refusal = answer(step, &transaction) {
            running.finishStep(RequestProgress(.failed, refusal))
        } else {
            running.begunAt = now
        }
        transaction.add(.sequence(running))
    }
}
