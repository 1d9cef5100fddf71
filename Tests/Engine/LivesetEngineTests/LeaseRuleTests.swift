import PoolModel
import Testing

@testable import LivesetEngine

private let timing = Timing(.fast)
private func at(_ seconds: Double) -> MonotonicInstant {
    MonotonicInstant(nanoseconds: 0) + .seconds(seconds)
}

@Suite("LEASE-S, LEASE-M, LEASE-A")
struct LeaseRuleTests {
    @Test("LEASE-S runs G from the issue of the round's write")
    func storage() {
        var rule = LeaseRule()
        rule.applyRound(issuedAt: at(10), grace: timing.grace)
        #expect(rule.until == at(14))
        rule.applyRound(issuedAt: at(9), grace: timing.grace)
        #expect(rule.until == at(14))
        #expect(rule.ground == .storage)
    }

    @Test("LEASE-M runs G from the issue of the heartbeat that was granted")
    func grant() {
        var rule = LeaseRule()
        rule.applyGrant(issuedAt: .distantPast, grace: timing.grace)
        #expect(!rule.hasStarted)
        rule.applyGrant(issuedAt: at(7), grace: timing.grace)
        #expect(rule.until == at(11) && rule.ground == .vouched)
    }

    @Test("LEASE-A: the oldest of the newest echoes; too old gives nothing")
    func allLost() {
        var rule = LeaseRule()
        rule.applyAllLost(oldest: at(8), isAlone: false, now: at(10), grace: timing.grace)
        #expect(rule.until == at(12))
        #expect(rule.ground == .allLost)
        var late = LeaseRule()
        late.applyAllLost(oldest: at(5), isAlone: false, now: at(10), grace: timing.grace)
        #expect(!late.hasStarted)
    }

}

@Suite("echoes map to issue times")
struct SendLogTests {
    @Test("an echo counts from when its heartbeat was composed; unknown sequences map to nothing")
    func mapping() {
        var log = SendLog()
        for second in 1...300 {
            let sequence = log.record(at: at(Double(second)))
            #expect(sequence == UInt64(second))
        }
        #expect(log.issueTime(of: 300) == at(300))
        #expect(log.issueTime(of: 45) == at(45))
        #expect(log.issueTime(of: 44) == nil)
        #expect(log.issueTime(of: 301) == nil)
        #expect(log.issueTime(of: 0) == nil)
    }
}

@Suite("FAULT-3: netOK")
struct NetworkHealthTests {
    @Test("false at once, true only after 2 Tn + 2h without a break")
    func hysteresis() {
        var health = NetworkHealth(now: at(0))
        health.advance(now: at(4.9), timing: timing)
        #expect(!health.isPublishedOK)
        health.advance(now: at(5), timing: timing)
        #expect(health.isPublishedOK)
        health.observe(allUp: false, now: at(6))
        #expect(!health.isPublishedOK)
        health.observe(allUp: true, now: at(7))
        health.observe(allUp: true, now: at(9))
        health.advance(now: at(11.9), timing: timing)
        #expect(!health.isPublishedOK)
        health.advance(now: at(12), timing: timing)
        #expect(health.isPublishedOK)
    }
}
