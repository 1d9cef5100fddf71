import Hypervisors
import PoolModel
import Testing

@Suite("How long a guest agent counts as responsive")
struct GuestAgentStateTests {
    private var agent = GuestAgentState()

    private func at(_ seconds: Int64) -> MonotonicInstant {
        MonotonicInstant(nanoseconds: seconds * 1_000_000_000)
    }

    @Test("an agent that has never answered is not excused by a job")
    mutating func never() {
        agent.record(.busy, now: at(30))
        #expect(agent.lastResponsive(now: at(31)) == nil)
    }

    @Test("silence counts from the end of another caller's job")
    mutating func afterJob() {
        agent.record(.answered, now: at(0))
        agent.record(.busy, now: at(32))
        #expect(agent.lastResponsive(now: at(50)) == at(50))
        agent.record(.silent, now: at(55))
        #expect(agent.lastResponsive(now: at(60)) == at(32))
    }

    @Test("a job or a question that never ends excuses it for ten minutes", arguments: [false, true])
    mutating func bounded(isBusy: Bool) {
        agent.record(.answered, now: at(0))
        if isBusy { agent.record(.busy, now: at(700)) }
        #expect(agent.lastResponsive(now: at(701)) == at(600))
    }
}
