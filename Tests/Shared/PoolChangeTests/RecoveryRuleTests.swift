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
            room: 3,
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
        (answer.recoveryCount, answer.statefile) = (1, "new")
        #expect(RecoveryRule.order(following: answer, pool, StatefileMemory())?.address == "new")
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
