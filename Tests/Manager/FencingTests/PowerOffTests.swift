import DaemonAPI
import ManagerAPI
import ManagerCore
import PoolModel
import Testing

@Suite("Fence agents switch a failed host off [DEAD-4]")
struct PowerOffTests {
    private func bench(_ agents: [FenceAgent] = [AgentBench.agent("ipmi")]) -> AgentBench {
        var bench = AgentBench(agents)
        bench.lose()
        return bench
    }

    @Test("off, then status, then a round give one proof that names the removal")
    func proof() {
        var bench = bench()
        bench.pass()
        #expect(bench.open == ["off ipmi"])
        bench.answer(.done)
        #expect(bench.open == ["status ipmi"])
        bench.answer(.power(isOn: false))
        bench.hasStorage = false
        bench.pass()
        #expect(bench.proofs.isEmpty, "no round was issued after the answer")
        bench.hasStorage = true
        bench.pass()
        #expect(bench.proofs.map { "\($0.host) \($0.removedIn)" } == ["lab2 7"])
    }

    @Test(
        "no agent is asked unless the master sees an incarnation that a view removed as failed",
        arguments: 0..<12
    )
    func spared(variant: Int) {
        var bench = bench()
        switch variant {
        case 0: (bench.incarnations.hosts[1].isMember, bench.incarnations.hosts[1].reason) = (true, nil)
        case 1: bench.incarnations.hosts[1].reason = .left
        case 2: bench.incarnations.hosts[1].reason = .askedOut
        case 3: bench.incarnations.hosts[1].reason = .formedWithout
        case 4: bench.incarnations.hosts[1].phase = .leaving
        case 5: bench.incarnations.hosts[1].phase = .disabled
        case 6: bench.incarnations.hosts[1].phase = .unguarded
        case 7: bench.incarnations.hosts[1].newestNumber = 5
        case 8: bench.incarnations.hosts[1].isCertified = true
        case 9: bench.incarnations.master = "lab3"
        case 10: bench.incarnations.isActive = false
        default: bench.hasStorage = false
        }
        bench.pass(30)
        #expect(bench.orders.isEmpty)
    }

    @Test("hosts are switched in parallel, and both supplies of one must say off")
    func together() {
        var bench = bench([AgentBench.agent("a"), AgentBench.agent("b"), AgentBench.agent("c", of: "lab3")])
        bench.lose(2)
        bench.pass()
        #expect(bench.open == ["off a", "off b", "off c"])
        bench.answer(.done, .done, .done)
        bench.answer(.power(isOn: false), .power(isOn: true), .power(isOn: false))
        bench.pass()
        #expect(bench.proofs.map(\.host) == ["lab3"])
    }

    @Test("levels are tried in order, three times each, and each is alerted once")
    func retries() {
        var bench = bench([AgentBench.agent("pdu", level: 2), AgentBench.agent("ipmi")])
        var asked: [String] = []
        for _ in 0..<40 {
            asked += bench.open
            bench.answer(.failed("no route"))
        }
        #expect(asked == ["off ipmi", "off pdu", "off ipmi", "off pdu", "off ipmi", "off pdu"])
        #expect(bench.notices == [.fenceAgentFailed, .fenceAgentFailed] && bench.proofs.isEmpty)
    }

    @Test("a new incarnation, a new master, a certificate or a reused row cancels a call", arguments: 0..<4)
    func cancelled(variant: Int) {
        var bench = bench()
        bench.pass()
        let call = bench.calls[0]
        switch variant {
        case 0: bench.incarnations.hosts[1].newestNumber = 5
        case 1: bench.incarnations.master = "lab3"
        case 2: bench.incarnations.hosts[1].isCertified = true
        default: bench.incarnations.hosts[1].name = "lab9"
        }
        bench.pass()
        bench.step(.callEnded(call.id, .done))
        bench.pass(10)
        #expect(bench.orders.dropLast() == [.call(call), .cancel(call.id)])
        #expect(bench.notices == [.powerSwitched])
    }

    @Test("the power comes back only after the certificate, and only where asked", arguments: [true, false])
    func onAgain(isWanted: Bool) {
        var bench = bench([AgentBench.agent("ipmi", on: isWanted)])
        bench.pass()
        bench.confirmOff()
        bench.pass(3)
        #expect(bench.open.isEmpty && bench.proofs.count > 1, "the proof is repeated until it counts")
        bench.incarnations.hosts[1].isCertified = true
        bench.pass()
        #expect(bench.open == (isWanted ? ["on ipmi"] : []))
    }

    @Test("a host that is a member again is not reported as still off")
    func backByItself() {
        var bench = bench([AgentBench.agent("ipmi", on: true)])
        bench.pass()
        bench.confirmOff()
        bench.incarnations.hosts[1].isCertified = true
        bench.pass()
        (bench.incarnations.hosts[1].number, bench.incarnations.hosts[1].isMember) = (5, true)
        bench.pass()
        bench.answer(.failed("no answer"))
        #expect(bench.notices == [.powerSwitched])
    }

    @Test("on never overtakes an off that still runs")
    func onAfterOff() {
        var bench = bench([AgentBench.agent("ipmi", on: true)])
        bench.pass()
        bench.incarnations.hosts[1].isCertified = true
        bench.pass(5)
        #expect(bench.open == ["off ipmi"])
        bench.answer(.failed("no answer"))
        bench.pass()
        #expect(bench.open == ["on ipmi"])
    }

    @Test("an agent that says off while the host's signs go on gives no proof, and the next level is asked")
    func liar() {
        var bench = bench([AgentBench.agent("ipmi"), AgentBench.agent("pdu", level: 2)])
        bench.living.insert(1)
        bench.pass()
        bench.confirmOff()
        bench.pass(10)
        #expect(bench.proofs.isEmpty && bench.notices.last == .fenceAgentLied)
        #expect(bench.states == [.distrusted, .untested] && bench.open == ["off pdu"])
    }

    @Test("a write that lands just after the power is gone accuses nobody")
    func lateWrite() {
        var bench = bench()
        bench.pass()
        bench.living.insert(1)
        bench.confirmOff()
        bench.living.remove(1)
        bench.pass(4)
        #expect(bench.proofs.isEmpty)
        bench.pass(2)
        #expect(!bench.proofs.isEmpty && !bench.notices.contains(.fenceAgentLied))
    }

    @Test("an agent that is not verified is run, and proves nothing [DEAD-6]")
    func unverified() {
        var bench = AgentBench([AgentBench.agent("ipmi")], isVerified: false)
        bench.lose()
        bench.pass()
        #expect(bench.open == ["off ipmi"])
        bench.confirmOff()
        bench.pass(5)
        #expect(bench.proofs.isEmpty)
    }

    @Test("a verification holds for exactly these options and this machine [DEAD-6]")
    func verificationScope() {
        let agent = AgentBench.agent("ipmi")
        var (moved, switched) = (agent, agent)
        (moved.options["plug"], switched.falseOptions) = ("2", ["lanplus"])
        let levels =
            [agent, moved, switched].flatMap { FenceLevel.all(of: [$0]) }
            + FenceLevel.all(of: [agent], machines: ["lab2": "new"])
        #expect(Set(levels.map(\.proofID)).count == 4)
    }
}
