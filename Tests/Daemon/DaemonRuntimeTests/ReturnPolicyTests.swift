import LivesetEngine
import PoolModel
import Testing

@testable import DaemonRuntime

private let policy = ReturnPolicy(removalLimit: 3, selfFenceLimit: 3)

private func number(_ value: UInt32) -> IncarnationNumber { IncarnationNumber(value) }

@Suite struct ReturnPolicyTests {
    @Test func aHostWithACleanPastJoins() {
        var record = ReturnRecord()
        #expect(
            policy.decide(&record, wallSeconds: 1000)
                == ReturnDecision(quarantine: nil, recentRemovals: 0, selfFences: 0)
        )
    }

    @Test func threeRemovalsWithinAnHourHoldTheHostOutForTwoHours() {
        var record = ReturnRecord()
        for incarnation in 1...3 {
            record.recordUncleanEnd(number(UInt32(incarnation)), at: Int64(incarnation) * 1000)
        }
        let decision = policy.decide(&record, wallSeconds: 3000)
        #expect(decision.quarantine == .flapping)
        #expect(decision.recentRemovals == 3)
        #expect(policy.decide(&record, wallSeconds: 3000 + 7199).quarantine == .flapping)
        #expect(policy.decide(&record, wallSeconds: 3000 + 7200).quarantine == nil)
        #expect(record.quarantined == nil)
    }

    @Test func removalsFurtherApartDoNotCount() {
        var record = ReturnRecord()
        for incarnation in 1...3 {
            record.recordUncleanEnd(number(UInt32(incarnation)), at: Int64(incarnation) * 1900)
        }
        #expect(policy.decide(&record, wallSeconds: 5700).quarantine == nil)
    }

    @Test func threeSelfFencesInARowHoldTheHostOutUntilCleared() {
        var record = ReturnRecord()
        for incarnation in 1...3 {
            record.recordSelfFence(number(UInt32(incarnation)), at: Int64(incarnation) * 100_000)
        }
        #expect(policy.decide(&record, wallSeconds: 300_000).quarantine == .bootLoop)
        #expect(policy.decide(&record, wallSeconds: 10_000_000).quarantine == .bootLoop)
        record.clear()
        #expect(policy.decide(&record, wallSeconds: 10_000_000).quarantine == nil)
    }

    @Test func aStableHourEndsTheRow() {
        var record = ReturnRecord()
        record.recordSelfFence(number(1), at: 0)
        record.recordSelfFence(number(2), at: 10_000)
        record.recordStableHour()
        record.recordSelfFence(number(3), at: 20_000)
        let decision = policy.decide(&record, wallSeconds: 20_000)
        #expect(decision.quarantine == nil)
        #expect(decision.selfFences == 1)
    }

    @Test func oneIncarnationCountsOnceWhateverEndedIt() {
        var record = ReturnRecord()
        record.recordSelfFence(number(1), at: 100)
        record.recordUncleanEnd(number(1), at: 160)
        record.recordSelfFence(number(1), at: 170)
        #expect(record.ends.count == 1)
        #expect(record.selfFencesInRow == 1)
        record.recordUncleanEnd(number(2), at: 200)
        record.recordSelfFence(number(2), at: 210)
        #expect(record.ends.map(\.didFenceItself) == [true, true])
        #expect(record.selfFencesInRow == 2)
    }

    @Test func aLimitOfZeroTurnsTheBreakerOff() {
        var record = ReturnRecord()
        for incarnation in 1...50 { record.recordSelfFence(number(UInt32(incarnation)), at: 100) }
        let off = ReturnPolicy(removalLimit: 0, selfFenceLimit: 0)
        #expect(off.decide(&record, wallSeconds: 100).quarantine == nil)
    }

    @Test func aClockSetBackNeverLetsAFlappingHostInEarly() {
        var record = ReturnRecord()
        for incarnation in 1...3 { record.recordUncleanEnd(number(UInt32(incarnation)), at: 1_000_000) }
        #expect(policy.decide(&record, wallSeconds: 1_000_000).quarantine == .flapping)
        #expect(policy.decide(&record, wallSeconds: 500).quarantine == .flapping)
    }

    @Test func aClockThatWasAheadKeepsNobodyOutForEver() {
        var record = ReturnRecord()
        let ahead: Int64 = 4_000_000_000
        for incarnation in 1...3 { record.recordUncleanEnd(number(UInt32(incarnation)), at: ahead) }
        #expect(policy.decide(&record, wallSeconds: ahead).quarantine == .flapping)
        // The clock was set right while the host was off.
        let now: Int64 = 1_800_000_000
        #expect(policy.decide(&record, wallSeconds: now, runSeconds: 0).quarantine == .flapping)
        #expect(policy.decide(&record, wallSeconds: now + 7199, runSeconds: 7199).quarantine == .flapping)
        #expect(policy.decide(&record, wallSeconds: now + 7200, runSeconds: 7200).quarantine == nil)
        #expect(policy.decide(&record, wallSeconds: now + 7260, runSeconds: 0).quarantine == nil)
    }

    @Test func theRecordSurvivesItsFile() throws {
        var record = ReturnRecord()
        #expect(ReturnRecord(pairs: [:]) == nil)
        record.recordSelfFence(number(7), at: 1_769_860_700)
        record.recordUncleanEnd(number(8), at: 1_769_860_790)
        record.quarantined = ReturnRecord.Quarantined(isBootLoop: true, sinceWallSeconds: 1_769_860_800)
        let pairs = Dictionary(uniqueKeysWithValues: record.pairs.map { ($0.key, $0.value) })
        #expect(pairs["ends"] == "7:1769860700:fenced 8:1769860790:unclean")
        #expect(ReturnRecord(pairs: pairs) == record)
        for broken in ["7", "7:x:fenced", "7:1:lost", "7:1:fenced:2"] {
            #expect(ReturnRecord(pairs: ["row": "0", "ends": broken]) == nil)
        }
        #expect(ReturnRecord(pairs: ["row": "-1"]) == nil)
        #expect(ReturnRecord(pairs: ["row": "0", "quarantined": "boot-loop"]) == nil)
    }

    @Test func theRecordStaysSmall() {
        var record = ReturnRecord()
        for incarnation in 1...1000 {
            record.recordUncleanEnd(number(UInt32(incarnation)), at: Int64(incarnation))
        }
        #expect(record.ends.count == ReturnRecord.limit)
        #expect(record.ends.last?.number == number(1000))
    }
}
