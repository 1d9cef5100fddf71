import DaemonAPI
import ManagerAPI
import PoolModel

/// Operators' requests, from their arrival on this host to their addressees' answers.
extension ManagerLoop {
    func takeRequests(_ now: MonotonicInstant) {
        guard let waiting = core?.changes.count else { return }
        for request in operators.takeInbox(most: ManagerState.requestLimit - waiting) {
            if case .task(.handStart(let attempt)) = request.kind {
                homes.handStarts.append(
                    HandStart(request: request, attempt: attempt, needs: driver.needs(of: attempt.definition))
                )
                continue
            }
            let checked: HostRequest
            do throws(HypervisorError) { checked = try check(request) } catch {
                operators.settle(
                    HostAnswer(id: request.id, isAccepted: false, text: "\(error); nothing was changed")
                )
                continue
            }
            let isTaken = core?.ask(checked) ?? false
            precondition(isTaken, "no more requests are taken than there is room for")
        }
        for request in core?.requests ?? [] {
            let answer =
                request.addressee == .master
                ? mastersAnswer(to: request, now) : hostsAnswers(to: request, now)
            if let answer { finish(request, answer) }
        }
    }

    /// This loop's answers to the requests of all hosts.
    var ownAnswers: [HostAnswer] {
        (homes.tasks.values.compactMap(\.answer) + trials.tasks.values.compactMap(\.answer)).sorted {
            $0.id < $1.id
        }
    }

    private func finish(_ request: HostRequest, _ answer: HostAnswer) {
        var answer = answer
        if let changes = remarks.removeValue(forKey: request.id), answer.isAccepted {
            answer.text = ([answer.text] + changes).joined(separator: "; ")
        }
        // The operator's next question must see what the request has changed.
        publish()
        operators.settle(answer)
        core?.forget(request.id)
    }

    /// Nil while an answer may still come.
    private func mastersAnswer(to request: HostRequest, _ now: MonotonicInstant) -> HostAnswer? {
        if let answer = core?.answer(to: request.id) { return answer }
        var reason = "no master answered within \(request.deadline - request.askedAt)"
        // A recent request may have been answered just before the pool was disabled.
        if view.liveset?.poolState == .disabled, now - request.askedAt > ManagerLoop.disabledTimeout {
            reason = RequestRules.whileDisabled
        } else if now <= request.deadline {
            return nil
        }
        return HostAnswer(id: request.id, isAccepted: false, text: "\(reason); the request was cancelled")
    }

    /// The answers that have come; nil while another one may still come.
    private func hostsAnswers(to request: HostRequest, _ now: MonotonicInstant) -> HostAnswer? {
        guard view.awaited(by: request).isEmpty || now > request.deadline else { return nil }
        let answers = view.answers(to: request.id)
        var summary = HostAnswer(
            id: request.id,
            isAccepted: true,
            text: "\(answers.count) hosts have answered"
        )
        summary.byHost = answers
        return summary
    }

    /// Checks sizes and definitions before a request enters the record area.
    ///
    /// Only the driver can read them.
    private func check(_ request: HostRequest) throws(HypervisorError) -> HostRequest {
        var request = request
        request.by = String(request.by.unicodeScalars.prefix(100))
        try checkLength(request.vm)
        switch request.kind {
        case .register(var requested):
            let oldest = view.hypervisorVersions.values.min { $0.qemu.lexicographicallyPrecedes($1.qemu) }
            let portable = tracker?.portable(requested.definition, aliases: oldest?.aliases ?? [:])
            requested.definition = portable?.text ?? requested.definition
            var checked = try check(requested)
            // The definition names a device of the host on which the operator works.
            if checked.needs?.migrationBlocker != nil, checked.host == nil { checked.host = core?.agent.host }
            try consult(about: checked.definition, of: requested.name)
            remarks[request.id] = portable?.changes
            request.kind = .register(checked)
        case .restore(var backup):
            backup.vms = try backup.vms.map(check)
            let budget = core?.budget ?? RecordBudget(bytes: 0)
            let bytes = budget.size(of: backup.vms.map(\.definition))
            guard bytes <= budget.newVMBytes else {
                throw .failed(
                    name: "import",
                    reason:
                        "its definitions need \(bytes) bytes, and the pool record holds \(budget.newVMBytes);"
                        + " import fewer VMs, or \(RecordRoom.remedy)"
                )
            }
            request.kind = .restore(backup)
        case .set(var change):
            try checkLength(change.newName)
            try check(change.settings, for: VMSpec(), of: change.name)
            if let new = change.definition { change.definition = try check(new, of: change.name) }
            request.kind = .set(change)
        case .pool(let requested):
            try check(requested.settings, for: RecordSettings(), of: request.vm)
            for rule in requested.rules ?? [] { try checkLength(rule.name) }
        case .maintenance(var requested) where requested.endingBoot != nil:
            requested.endingBoot = settings.boot
            request.kind = .maintenance(requested)
        case .start, .stop, .remove, .move, .maintenance, .unknown, .task: break
        }
        return request
    }

    private func check(_ request: Registration) throws(HypervisorError) -> Registration {
        var request = request
        let spec = request.spec
        try checkLength(
            request.name,
            spec.antiAffinityGroup,
            spec.devices,
            spec.migrationBlocker,
            spec.policy?.ready
        )
        request.definition = try accept(request.definition, request.name)
        request.needs = driver.needs(of: request.definition)
        guard request.spec.memoryMiB == 0 else { return request }
        guard let memory = request.needs?.memoryMiB else {
            throw .badDefinition(
                name: request.name,
                reason: "it does not state the VM's memory; give --memory"
            )
        }
        request.spec.memoryMiB = memory
        return request
    }

    private func check(_ new: NewDefinition, of name: String) throws(HypervisorError) -> NewDefinition {
        let vm = core?.newestRecord?.vm(name)
        let text = try accept(new.text, name)
        try consult(about: text, of: name)
        return NewDefinition(
            text: text,
            basedOn: new.basedOn ?? vm?.definitionHash,
            needs: driver.needs(of: text)
        )
    }

    private func accept(_ text: String, _ name: String)
        throws(HypervisorError) -> String
    {
        if let reason = DefinitionRules.lengthRefusal(text) {
            throw .badDefinition(name: name, reason: reason)
        }
        return try driver.accept(text, named: name)
    }

    /// An import is not checked in this way, so that one bad VM does not keep the others out.
    private func consult(about definition: String, of name: String) throws(HypervisorError) {
        guard let reason = tracker?.objection(to: definition) else { return }
        throw .badDefinition(name: name, reason: reason)
    }

    /// Only known keys with short values may enter the record area.
    private func check(_ texts: [String: String], for values: some SettingsTable, of name: String)
        throws(HypervisorError)
    {
        for text in texts.values { try checkLength(text) }
        do throws(SettingError) { _ = try values.applying(texts) } catch {
            throw .failed(name: name, reason: error.description)
        }
    }

    private func checkLength(_ texts: String?...) throws(HypervisorError) {
        for case let text? in texts where text.utf8.count > 1024 {
            throw .failed(
                name: text.prefix(20) + "...",
                reason: "it has \(text.utf8.count) bytes, at most 1024 are taken"
            )
        }
    }
}
