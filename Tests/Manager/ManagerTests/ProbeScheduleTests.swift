import ManagerAPI
import PoolModel
import Testing

@Suite("The schedule of all probes")
struct ProbeScheduleTests {
    private var schedule = ProbeSchedule<String, DiskFault>()

    private func at(_ seconds: Double) -> MonotonicInstant {
        MonotonicInstant(nanoseconds: 0) + .seconds(seconds)
    }

    private mutating func begin(_ lane: String, _ seconds: Double) -> [String] {
        schedule.begin(in: lane, slack: .zero, now: at(seconds)).sorted()
    }

    init() { schedule.track(["a1": "a", "a2": "a", "b1": "b"], now: at(0)) }

    @Test mutating func aHungLaneHoldsOneBatchAndDelaysNoOther() {
        let batches = [begin("a", 0), begin("b", 0)]
        schedule.end("b1", in: "b", finding: nil, pause: .seconds(10), now: at(1))
        schedule.advance("a1", to: at(2))
        #expect(batches == [["a1", "a2"], ["b1"]] && schedule.dueLanes(now: at(10)).isEmpty)
        #expect(schedule.dueLanes(now: at(11)) == ["b"])
        #expect(MissingStorages(schedule, now: at(9)).all.isEmpty)
        #expect(MissingStorages(schedule, now: at(11)).failing == ["a1", "a2"])
    }

    @Test mutating func aChangeDuringAProbeIsProbedAgain() {
        _ = begin("b", 0)
        schedule.advance("b1", to: at(1))
        schedule.end("b1", in: "b", finding: .absent, pause: nil, now: at(2))
        let missing = MissingStorages(schedule, now: at(2))
        #expect(missing.all == ["b1"] && missing.failing.isEmpty)
        #expect(schedule.dueLanes(now: at(2)).contains("b"))
    }

    @Test mutating func aLateResultOfADroppedSubjectIsNotKept() {
        _ = begin("b", 0)
        schedule.track(["b2": "b"], now: at(1))
        #expect(schedule.dueLanes(now: at(1)).isEmpty)
        schedule.end("b1", in: "b", finding: .failing, pause: .seconds(2), now: at(2))
        let batch = begin("b", 9)
        #expect(schedule.findings.isEmpty && batch == ["b2"])
    }
}
