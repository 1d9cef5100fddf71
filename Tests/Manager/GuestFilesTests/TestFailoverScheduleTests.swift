import ManagerAPI
import PoolModel
import Testing

@testable import Hypervisors

@Suite("A host tries a VM once after each change")
struct TestFailoverScheduleTests {
    private func time(_ seconds: Int64) -> MonotonicInstant {
        MonotonicInstant(nanoseconds: seconds * 1_000_000_000)
    }

    private func isDue(_ book: TestFailoverSchedule, at seconds: Int64) -> Bool {
        book.due(after: .seconds(10), now: time(seconds), wallSeconds: 0) == ["a"]
    }

    @Test func aChangeEndsAProof() {
        var book = TestFailoverSchedule()
        book.update(["a": 1], now: time(0))
        #expect(!isDue(book, at: 9) && isDue(book, at: 10))
        book.record(TestFailoverSchedule.Entry(fingerprint: 1, wallSeconds: 7), of: "a", now: time(10))
        book.update(["a": 1], now: time(20))
        #expect(!isDue(book, at: 1000) && book.current["a"]?.wallSeconds == 7)
        book.update(["a": 2], now: time(30))
        #expect(book.current.isEmpty && !isDue(book, at: 39) && isDue(book, at: 40))
    }

    @Test func aProofIsRenewedDailyAndAfterAFailedMigration() {
        var book = TestFailoverSchedule()
        book.update(["a": 1], now: time(0))
        book.record(TestFailoverSchedule.Entry(fingerprint: 1, wallSeconds: 7), of: "a", now: time(10))
        #expect(book.due(after: .seconds(10), now: time(90_000), wallSeconds: 90_000) == ["a"])
        #expect(!isDue(book, at: 11))
        book.doubt("a")
        #expect(isDue(book, at: 11) && book.current.isEmpty)
    }

    @Test func aFailureIsTriedAgainLaterEachTime() {
        var book = TestFailoverSchedule()
        book.update(["a": 1], now: time(0))
        book.record(
            TestFailoverSchedule.Entry(fingerprint: 1, wallSeconds: 7, error: "no"),
            of: "a",
            now: time(10)
        )
        #expect(!isDue(book, at: 19) && isDue(book, at: 20))
        book.record(nil, of: "a", now: time(20))
        #expect(book.current["a"]?.error == "no" && !isDue(book, at: 39) && isDue(book, at: 40))
    }

    @Test func theTimesOfALargePoolAreSmall() {
        let times = Dictionary(
            uniqueKeysWithValues: (0..<2000).map { ("vm-\($0)", Int64(1_800_000_000 + $0 * 60)) }
        )
        let (text, read) = (TestFailoverTimes(times).rawValue, TestFailoverTimes(times).byKey)
        #expect(
            text.utf8.count == 28_000
                && times.allSatisfy { read[TestFailoverTimes.key(of: $0.key)] == $0.value }
        )
    }
}

@Test("only two failures of the test domain in a row count against a host")
func testDomainFailures() {
    let (now, failure) = (MonotonicInstant.distantPast, CheckResult.failed(.cannotStartDomains(error: "no")))
    var test = TestDomain()
    let results = [.passed, failure, .passed, failure, failure, .passed].map { result in
        test.record(result, begun: now, now: now)
        return test.last?.result
    }
    #expect(results == [.passed, .passed, .passed, .passed, failure, .passed])
}

@Test("the test domain may take as long as a VM, and a stuck start is reported as such")
func slowTestDomain() {
    var (test, now) = (TestDomain(), MonotonicInstant(nanoseconds: 0))
    func start(taking seconds: Double, _ result: CheckResult?) -> Bool {
        let begun = now
        test.begin(now: begun)
        now = begun + .seconds(seconds)
        let isStuck = test.isStuck(now: now) { nil }
        test.record(result, begun: begun, now: now)
        return isStuck
    }
    #expect(!start(taking: 45, .passed))
    #expect(test.last == DriverChecks.Dated(.passed, at: now - .seconds(45)))
    let killed = CheckResult.failed(.cannotStartDomains(error: "QEMU unexpectedly closed the monitor"))
    for result in [nil, killed, killed] { #expect(start(taking: 61, result)) }
    #expect(test.last?.result.obstacle?.description.contains("nothing happened for 60 s") == true)
    #expect(test.last?.at == now && test.dueAt <= now)
    let isStuckBetweenStarts = test.isStuck(now: now + .seconds(100)) { nil }
    #expect(!isStuckBetweenStarts)
    #expect(!start(taking: 1, .passed) && test.last?.result == .passed)
}
