import DaemonAPI
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import Synchronization

/// Lets ordinary threads post inputs to the engine and wait for its answers.
///
/// The ring allows only one producer, so a mutex serialises the callers. The bridge delivers the engine's
/// answers here and wakes the waiting thread.
final class EngineClient: Sendable {
    private struct State {
        var lastTicket: UInt64 = 0
        var answers: [UInt64: RequestAnswer] = [:]
    }

    private let link: EngineLink
    private let state = Mutex(State())
    private let answered: Waker
    private let asking = Mutex(())

    /// How long a request waits for the engine's next step.
    static let timeout = TimeSpan.milliseconds(1000)

    init(link: EngineLink) throws(SystemError) {
        self.link = link
        answered = try Waker()
    }

    /// Posts an input that needs no answer; false when the ring is full: post it again later.
    func post(_ input: EngineInput) -> Bool {
        state.withLock { _ in link.post(input, by: .bridge) }
    }

    /// Asks and waits for the answer, at most `timeout`; nil when none came.
    ///
    /// One caller at a time; never the bridge.
    func ask(_ request: OperatorRequest) -> RequestAnswer? { ask { .requested(request, ticket: $0) } }

    /// Makes the engine publish a status that reflects all inputs so far; false on timeout.
    func refreshStatus() -> Bool { ask { .statusWanted(ticket: $0) } != nil }

    private func ask(_ input: (UInt64) -> EngineInput) -> RequestAnswer? {
        asking.withLock { _ in
            let ticket = state.withLock { state -> UInt64? in
                state.lastTicket += 1
                let isQueued = link.post(input(state.lastTicket), by: .bridge)
                return isQueued ? state.lastTicket : nil
            }
            guard let ticket else { return nil }
            return waitForAnswer(to: ticket)
        }
    }

    private func waitForAnswer(to ticket: UInt64) -> RequestAnswer? {
        let deadline = BootClock().now() + EngineClient.timeout
        while true {
            if let answer = state.withLock({ $0.answers.removeValue(forKey: ticket) }) { return answer }
            guard BootClock().now() < deadline else { return nil }
            _ = answered.wait(until: deadline)
        }
    }

    /// Posts a request without waiting for the answer; for the bridge.
    func request(_ request: OperatorRequest) -> Bool {
        state.withLock { _ in link.post(.requested(request, ticket: 0), by: .bridge) }
    }

    /// Delivers the engine's answers; for the bridge.
    func deliver() {
        while let answer = link.answers.pop() {
            guard answer.ticket != 0 else { continue }
            state.withLock { state in
                // Drop answers whose callers timed out.
                if state.answers.count > 16 { state.answers.removeAll() }
                state.answers[answer.ticket] = answer.answer
            }
        }
        answered.wake()
    }
}
