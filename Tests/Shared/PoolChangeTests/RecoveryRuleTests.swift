import PoolChange
import PoolModel
import Testing

@Suite("The rules of pool recover")
struct RecoveryRuleTests {
    private var pool: PoolConfiguration
    private var answers = [0: RecoveryAnswer(), 1: RecoveryAnswer()]

    init() {
        let founder = PoolHost(row: 0, name: "lab1", publicKey: "key1", machine: 1)
        pool = PoolConfiguration(
            id: 1,
            settings: PoolSettings(networks: []),
            hostCapacity: 3,
            founder: founder,
            key: "key"
        )
        pool.rowsUsed = 3
        pool.hosts += (1...2).map {
            PoolHost(row: $0, name: "lab\($0 + 1)", publicKey: "key\($0 + 1)", machine: 2)
        }
    }

    private func refusal(off: Int...) -> String { RecoveryRule.refusal(answers, off: off, pool)?.text ?? "" }

    @Test("every host agrees or is confirmed off, and none has a working statefile [RECOVER-1]")
    mutating func survey() {
        #expect(refusal(off: 2).isEmpty)
        #expect(refusal().contains("lab3 does not answer"))
        #expect(refusal(off: 1, 2).contains("lab2 answers, so it is not off"))
        answers[1]?.isIsolated = true
        #expect(refusal(off: 2).contains("reset it with 'holdfast host fence lab2'"))
        answers[1]?.isIsolated = false
        answers[1]?.isWorking = true
        #expect(refusal(off: 2).contains("the statefile works on lab2"))
        answers[0]?.hasAbandoned = true
        #expect(refusal(off: 2).isEmpty, "a command that was interrupted can be repeated")
        answers[1]?.configurationEpoch = pool.epoch + 1
        #expect(refusal(off: 2).contains("lab2 has a newer pool configuration"))
    }

    @Test("a move needs every host, and an armed pool unless it was interrupted [RECOVER-1]")
    mutating func move() {
        func refusal() -> String { RecoveryRule.refusal(answers, off: [], pool, isMove: true)?.text ?? "" }
        #expect(refusal().contains("no host is armed"))
        answers[0]?.isWorking = true
        #expect(refusal().contains("lab3 does not answer") && refusal().hasSuffix("a move needs every host"))
        answers[2] = RecoveryAnswer()
        #expect(refusal().isEmpty)
        answers[0]?.isWorking = false
        answers[0]?.hasAbandoned = true
        #expect(refusal().isEmpty)
        answers[2] = nil
        #expect(refusal().hasSuffix("'holdfast pool recover --off'"))
    }

    @Test("a host that was off follows its peers' recovery, also while they are not armed")
    func following() {
        var answer = RecoveryAnswer()
        #expect(RecoveryRule.order(following: answer, pool, StatefileMemory()) == nil)
        (answer.recovery, answer.statefile) = (recovered(at: 100).recovery, "new")
        #expect(RecoveryRule.order(following: answer, pool, StatefileMemory())?.address == "new")
    }

    /// The configuration after one recovery at each of these times.
    private func recovered(at times: Int64...) -> PoolConfiguration {
        times.reduce(pool) { pool, at in
            let order = RecoveryOrder(count: pool.recoveryCount + 1, attempt: UInt32(at), address: "new")
            let entry = ChangeEntry(epoch: 0, ticket: "t", text: "recover", by: "test", at: at)
            return RecoveryRule.outcome(of: order, [:], off: [], pool, entry: entry).configuration
        }
    }

    @Test("of two recoveries without each other's hosts, only the later one goes on [RECOVER-4]")
    func rivals() throws {
        func order(of own: PoolConfiguration, hearing other: PoolConfiguration) -> RecoveryOrder? {
            var answer = RecoveryAnswer()
            answer.recovery = other.recovery
            return RecoveryRule.order(following: answer, own, StatefileMemory())
        }
        let later = recovered(at: 300)
        for earlier in [recovered(at: 100), recovered(at: 100, 200)] {
            #expect(order(of: later, hearing: earlier) == nil)
            let ending = try #require(order(of: earlier, hearing: later))
            #expect(ending.isOverruled == true && ending.count > earlier.recoveryCount)
            #expect(!RecoveryRule.completes(ending, later))
        }
        #expect(order(of: later, hearing: later) == nil)
        // A clock that is behind does not turn a successor into a rival.
        let next = recovered(at: 300, 50)
        let following = try #require(order(of: later, hearing: next))
        #expect(following.isOverruled == nil && RecoveryRule.completes(following, next))
    }

    @Test("the first view is later than all known ones, and carries the hosts that may run VMs [RECOVER-2]")
    mutating func outcome() {
        var (running, booted) = (RecoveryAnswer(), RecoveryAnswer())
        (running.heldNumber, running.epoch, running.numbers) = (4, 70, [4, 2, 8])
        (booted.epoch, booted.numbers) = (90, [4, 3, 7])
        answers = [0: running, 1: booted]
        let order = RecoveryOrder(count: 1, attempt: 55, address: "new")
        let entry = ChangeEntry(epoch: 0, ticket: "t", text: "recover", by: "test", at: 0)
        let (next, view) = RecoveryRule.outcome(of: order, answers, off: [2], pool, entry: entry)
        #expect(view.epoch.rawValue > 90 && view.members == HostSet(first: 1))
        #expect((0..<3).map { view.entries[HostIndex($0)].number.rawValue } == [4, 3, 8])
        #expect(next.vacant.contains(HostIndex(2)) && RecoveryRule.completes(order, next))
        #expect(!RecoveryRule.completes(RecoveryOrder(count: 1, attempt: 56, address: "new"), next))
    }
}
