import DaemonAPI
import ManagerAPI
import PoolModel

/// Follows operators' requests from their arrival on this host to their addressees' answers.
final class RequestIntake: LoopPart {
    let shared: LoopState
    private let startGuard: StartGuard

    /// How long a request waits while high availability is off, and no host acts as master.
    private static let disabledTimeout = TimeSpan.seconds(5)

    init(_ shared: LoopState, startGuard: StartGuard) {
        self.shared = shared
        self.startGuard = startGuard
    }

    /// Takes new requests, and returns the answers that have come for earlier ones.
    func acceptRequests(_ now: MonotonicInstant) -> [HostAnswer] {
        guard let waiting = core?.changes.count else { return [] }
        var answers: [HostAnswer] = []
        for request in operators.consumeInbox(most: ManagerState.requestLimit - waiting) {
            if let attempt = request.kind as? StartAttempt {
                startGuard.add(
                    HandStart(request: request, attempt: attempt, needs: driver.needs(of: attempt.definition))
                )
            } else if let refusal = ask(request) {
                answers.append(HostAnswer(id: request.id, isAccepted: false, text: refusal))
            }
        }
        for request in core?.requests ?? [] {
            let found =
                request.addressee == .master
                ? mastersAnswer(to: request, now) : hostsAnswers(to: request, now)
            guard let answer = found else { continue }
            answers.append(answer)
            core?.forget(request.id)
        }
        return answers
    }

    /// Puts a request into this host's report, or returns why it must not go there.
    private func ask(_ request: HostRequest) -> String? {
        var request = request
        request.by = String(request.by.unicodeScalars.prefix(100))
        do throws(HypervisorError) {
            try checkLength(request.vm)
            request.request = AnyRequest(try checked(request.kind))
        } catch { return "\(error); nothing was changed" }
        let isTaken = core?.ask(request) ?? false
        precondition(isTaken, "no more requests are taken than there is room for")
        return nil
    }

    /// Nil while an answer may still come.
    private func mastersAnswer(to request: HostRequest, _ now: MonotonicInstant) -> HostAnswer? {
        if let answer = core?.answer(to: request.id) { return answer }
        var reason = "no master answered within \(request.deadline - request.askedAt)"
        // Wait a little: a recent request may have been answered just before the pool was disabled.
        if view.liveset?.poolState == .disabled, now - request.askedAt > RequestIntake.disabledTimeout {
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

    // MARK: Checks for `CheckedRequest`

    func checked(_ request: any Request) throws(HypervisorError) -> any Request {
        guard var checked = request as? any CheckedRequest else { return request }
        try checked.check(at: self)
        return checked
    }

    func accept(_ text: String, of name: String)
        throws(HypervisorError) -> String
    {
        if let reason = DefinitionRules.lengthRefusal(text) {
            throw .badDefinition(name: name, reason: reason)
        }
        return try driver.accept(text, named: name)
    }

    /// Only known keys with short values may enter the record area.
    func check(_ texts: [String: String], for values: some SettingsTable, of name: String)
        throws(HypervisorError)
    {
        for text in texts.values { try checkLength(text) }
        do throws(SettingError) { _ = try values.applying(texts) } catch {
            throw .failed(name: name, reason: error.description)
        }
    }

    func checkLength(_ texts: String?...) throws(HypervisorError) {
        for case let text? in texts where text.utf8.count > 1024 {
            throw .failed(
                name: text.prefix(20) + "...",
                reason: "it has \(text.utf8.count) bytes, at most 1024 are taken"
            )
        }
    }
}
