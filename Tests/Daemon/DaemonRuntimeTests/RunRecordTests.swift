import Testing

@testable import DaemonRuntime

@Suite("Crashes of the daemon in a row")
struct RunRecordTests {
    /// A member's run after `former` that ends without saying goodbye: what it leaves in its file.
    private func crash(after former: DaemonRunRecord?, in boot: String = "a") -> DaemonRunRecord {
        DaemonRunRecord(startingIn: boot, after: former, isResuming: true)
    }

    @Test("the first run of a boot has no crash before it, whatever the boot before left")
    func aBootCountsAnew() {
        let before = crash(after: crash(after: crash(after: nil)))
        #expect(before.crashesInRow == 2)
        #expect(DaemonRunRecord(startingIn: "b", after: before, isResuming: true).crashesInRow == 0)
    }

    @Test("three crashes in a row are a crash loop with the limit 3, and never with 0")
    func limit() {
        let first = crash(after: nil)
        let second = crash(after: first)
        let third = crash(after: second)
        let fourth = crash(after: third)
        #expect([first, second, third, fourth].map(\.crashesInRow) == [0, 1, 2, 3])
        #expect(!third.isCrashLoop(limit: 3))
        #expect(fourth.isCrashLoop(limit: 3))
        #expect(!fourth.isCrashLoop(limit: 0))
    }

    @Test("a stable minute between two crashes begins a new row")
    func aStableMinute() {
        var second = crash(after: crash(after: nil))
        second.recordStableMinute()
        #expect(crash(after: second).crashesInRow == 1)
    }

    @Test("a run that says goodbye is no crash, and takes none back")
    func aHandOver() {
        var second = crash(after: crash(after: nil))
        second.recordEnd()
        let third = crash(after: second)
        #expect(third.crashesInRow == 1)
        #expect(!third.followsCrash)
    }

    @Test("a run that ends before joining or after leaving is reported and causes no later reset")
    func onlyMembersCount() {
        var run = DaemonRunRecord(startingIn: "a", after: nil, isResuming: false)
        for _ in 0..<5 { run = DaemonRunRecord(startingIn: "a", after: run, isResuming: false) }
        #expect(run.followsCrash)
        #expect(run.crashesInRow == 0)
        run.record(isMember: true)
        run.record(isMember: false)
        #expect(crash(after: run).crashesInRow == 0)
        run.record(isMember: true)
        #expect(crash(after: run).crashesInRow == 1)
    }

    @Test("what is written is what is read, and nonsense is nothing")
    func file() {
        let record = crash(after: crash(after: nil))
        let read = DaemonRunRecord(
            pairs: Dictionary(uniqueKeysWithValues: record.pairs.map { ($0.key, $0.value) })
        )
        #expect(read?.pairs.map(\.value) == ["a", "1", "member"])
        #expect(DaemonRunRecord(pairs: ["boot": "a", "crashes": "-1", "state": "ended"]) == nil)
        #expect(DaemonRunRecord(pairs: ["boot": "a", "crashes": "1", "state": "dead"]) == nil)
        #expect(DaemonRunRecord(pairs: [:]) == nil)
    }
}
