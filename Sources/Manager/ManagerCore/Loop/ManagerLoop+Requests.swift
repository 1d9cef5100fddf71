import DaemonAPI
import ManagerAPI
import PoolModel

/// Operators' requests, from their arrival on this host to the master's answer.
extension ManagerLoop {
    func takeRequests(_ now: MonotonicInstant) {
        guard let waiting = core?.requests.count else { return }
        for (request, at) in operators.takeInbox(most: ManagerState.requestLimit - waiting) {
            let checked: ManagerRequest
            do throws(HypervisorError) { checked = try check(request) } catch {
                operators.settle(
                    ManagerAnswer(id: request.id, isAccepted: false, text: "\(error); nothing was changed")
                )
                continue
            }
            let isTaken = core?.ask(checked) ?? false
            precondition(isTaken, "no more requests are taken than there is room for")
            askedAt[request.id] = at
        }
        for request in core?.requests ?? [] {
            if let answer = core?.answer(to: request.id) {
                finish(request, answer)
            } else if let reason = hopelessness(of: request, now) {
                finish(request, ManagerAnswer(id: request.id, isAccepted: false, text: reason))
            }
        }
    }

    private func finish(_ request: ManagerRequest, _ answer: ManagerAnswer) {
        // The operator's next question must see what the request has changed.
        publish()
        operators.settle(answer)
        core?.forget(request.id)
        askedAt[request.id] = nil
    }

    /// Why the request should be abandoned; nil while an answer may still come.
    private func hopelessness(of request: ManagerRequest, _ now: MonotonicInstant) -> String? {
        let age = now - (askedAt[request.id] ?? now)
        // A recent request may have been answered just before the pool was disabled.
        if view.liveset?.poolState == .disabled, age > ManagerLoop.disabledTimeout {
            return "\(RequestRules.whileDisabled); the request was cancelled"
        }
        guard age > ManagerLoop.requestTimeout else { return nil }
        return "no master answered within \(ManagerLoop.requestTimeout); the request was cancelled"
    }

    /// Checks sizes and definitions before a request enters the record area.
    ///
    /// Only the driver can read them.
    private func check(_ request: ManagerRequest) throws(HypervisorError) -> ManagerRequest {
        var request = request
        request.by = String(request.by.unicodeScalars.prefix(100))
        try checkLength(request.vm)
        switch request.kind {
        case .register(let requested):
            let checked = try check(requested)
            try consult(about: checked.definition, of: requested.name)
            request.kind = .register(checked)
        case .restore(var backup):
            backup.vms = try backup.vms.map(check)
            let bytes = DefinitionRules.usedBytes(0, Set(backup.vms.map(\.definition)))
            let budget = core?.budgetBytes ?? 0
            guard bytes <= budget else {
                throw .failed(
                    name: "import",
                    reason: "its definitions need \(bytes) bytes, and the pool record holds \(budget);"
                        + " import fewer VMs, or \(DefinitionRules.moreRoom)"
                )
            }
            request.kind = .restore(backup)
        case .set(var change):
            try checkLength(change.newName)
            try check(change.settings, for: VMSpec(), of: change.name)
            if let new = change.definition { change.definition = try check(new, of: change.name) }
            request.kind = .set(change)
        case .pool(let requested): try checkLength(requested.guestStateDirectory, requested.drill)
        case .maintenance(var requested) where requested.endingBoot != nil:
            requested.endingBoot = settings.boot
            request.kind = .maintenance(requested)
        case .start, .stop, .remove, .move, .maintenance: break
        }
        return request
    }

    private func check(_ request: Registration) throws(HypervisorError) -> Registration {
        var request = request
        let spec = request.spec
        try checkLength(request.name, spec.antiAffinityGroup, spec.migrationBlocker, spec.policy?.ready)
        request.definition = try accept(request.definition, request.name, replacing: nil)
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
        let record = core?.newestRecord
        let vm = record?.vm(name)
        let isRunning = vm?.startOrders.contains(where: \.isRunning) == true
        let former = vm.flatMap { record?.definition(of: $0) }.map {
            FormerDefinition(text: $0, isRunning: isRunning)
        }
        let text = try accept(new.text, name, replacing: former)
        try consult(about: text, of: name)
        return NewDefinition(
            text: text,
            basedOn: new.basedOn ?? vm?.definitionHash,
            needs: driver.needs(of: text)
        )
    }

    private func accept(_ text: String, _ name: String, replacing former: FormerDefinition?)
        throws(HypervisorError) -> String
    {
        if let reason = DefinitionRules.lengthRefusal(text) {
            throw .badDefinition(name: name, reason: reason)
        }
        return try driver.accept(text, named: name, replacing: former)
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
