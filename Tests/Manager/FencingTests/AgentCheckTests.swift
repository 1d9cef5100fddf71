import DaemonAPI
import Hypervisors
import ManagerAPI
import ManagerCore
import PoolModel
import Testing

@Suite("Fence agents are checked before they are needed")
struct AgentCheckTests {
    @Test("a check switches nothing, leaves out this host's agents, and comes again after an hour")
    func hourly() {
        var bench = AgentBench([AgentBench.agent("own", of: "lab1"), AgentBench.agent("ipmi")])
        bench.pass()
        bench.passCheck()
        let actions = bench.orders.compactMap { if case .call(let call) = $0 { call.action } else { nil } }
        #expect(actions == [.metadata, .monitor, .status] && bench.states == [.untested, .working])
        bench.pass(3599)
        #expect(bench.open.isEmpty)
        bench.pass(1)
        #expect(bench.open == ["metadata ipmi"])
    }

    @Test("one host alerts the second failure in a row, and the repair", arguments: ["lab1", "lab2", "lab3"])
    func alerts(master: String) {
        var bench = AgentBench([AgentBench.agent("ipmi")])
        bench.incarnations.master = master
        bench.pass()
        bench.answer(.failed("no route"))
        #expect(bench.states == [.failing] && bench.notices.isEmpty)
        bench.pass(30)
        bench.answer(.failed("no route"))
        bench.step(.testAsked(host: "lab2", trustsAgain: false))
        bench.pass()
        bench.passCheck()
        #expect(bench.notices == (master == "lab3" ? [] : [.fenceAgentFailed, .fenceAgentBack]))
    }

    @Test("off about a member is a lie only if the member lives on", arguments: [true, false])
    func offAboutMember(livesOn: Bool) {
        var bench = AgentBench([AgentBench.agent("ipmi")])
        bench.pass()
        if !livesOn { bench.living.remove(1) }
        bench.passCheck(isOn: false)
        bench.pass(5)
        #expect(bench.notices == (livesOn ? [.fenceAgentLied] : []))
        #expect((bench.states == [.distrusted]) == livesOn)
    }

    @Test("distrust spreads to other hosts, and ends with new settings or the operator's word")
    func distrust() {
        var finder = AgentBench([AgentBench.agent("ipmi")])
        finder.pass()
        finder.passCheck(isOn: false)
        finder.pass(5)
        var corrected = AgentBench.agent("ipmi")
        corrected.options["ip"] = "10.0.0.2"
        var (other, fresh) = (AgentBench([AgentBench.agent("ipmi")]), AgentBench([corrected]))
        fresh.step(.trustSeen(finder.decider.trust))
        other.step(.trustSeen(finder.decider.trust))
        other.pass(10)
        #expect(other.states == [.distrusted] && other.open.isEmpty && fresh.states == [.untested])
        other.step(.testAsked(host: "lab2", trustsAgain: true))
        other.pass()
        other.passCheck()
        other.step(.trustSeen(finder.decider.trust))
        finder.step(.trustSeen(other.decider.trust))
        #expect(other.states == [.working] && finder.states == [.working])
    }

    private func answer(_ action: AgentCall.Action, _ status: Int32, _ output: String) -> AgentAnswer {
        var agent = AgentBench.agent("ipmi")
        (agent.options, agent.secretFiles) = (["power-wait": "1"], ["password": "/secret"])
        return AgentCall(id: 1, agent: agent, action: action)
            .answer(status: status, output: output, secrets: ["password": "hunter2"])
    }

    @Test("only exit status 2 together with the agent's own words means off")
    func statuses() {
        #expect(answer(.status, 2, "warning\nStatus: OFF\n") == .power(isOn: false))
        #expect(answer(.status, 0, "Status: OFF\n") == .power(isOn: true))
        #expect(answer(.status, 2, "sh: Syntax error\n") == .failed("exit status 2: sh: Syntax error"))
        #expect(answer(.status, 1, "Status: OFF") == .failed("exit status 1: Status: OFF"))
        #expect(answer(.off, 2, "") == .failed("exit status 2"))
    }

    @Test("an answer hides secrets, and names options that the agent does not have")
    func texts() throws {
        #expect(answer(.off, 1, "hunter2 is wrong: hunter2") == .failed("exit status 1: *** is wrong: ***"))
        var agent = AgentBench.agent("ipmi")
        agent.options = ["power-wait": "1"]
        agent.secretFiles = ["password": "/secret"]
        let call = AgentCall(id: 1, agent: agent, action: .metadata)
        let known = #"<parameter name="power_wait"/>"#
        #expect(call.answer(try metadata(known + #"<parameter name="password"/>"#)) == .done)
        #expect(call.answer(try metadata(known)) == .failed("it has no option password; see 'man ipmi'"))
    }

    private func metadata(_ parameters: String, actions: String = "") throws -> AgentMetadata {
        let body = "<parameters>\(parameters)</parameters><actions>\(actions)</actions>"
        let output = "a warning\n<?xml version='1.0'?>\n<resource-agent>\(body)</resource-agent>\nanother"
        return try #require(AgentMetadata(output: output))
    }

    @Test("an agent that cuts no power is refused, however its XML is written")
    func fabricAgent() throws {
        let call = AgentCall(id: 1, agent: AgentBench.agent("scsi"), action: .metadata)
        for action in [#"<action name="on" automatic="1"/>"#, "<action\nautomatic = '1' name='on'/>"] {
            #expect(call.answer(try metadata("", actions: action)) != .done)
        }
        #expect(call.answer(try metadata("", actions: "<action name='on' automatic='0'/>")) == .done)
        #expect(AgentMetadata(output: "<resource-agent><parameters></resource-agent>") == nil)
    }

    @Test("an option that is false is sent only to overrule a true default")
    func falseOptions() throws {
        var agent = AgentBench.agent("ipmi")
        agent.falseOptions = ["lanplus", "ssl-secure"]
        let parameters = """
            <parameter name="lanplus"><content type="boolean" default="0"/></parameter>
            <parameter name="ssl_secure"><content type="boolean" default="1"/></parameter>
            """
        let input = AgentCall(id: 1, agent: agent, action: .off).input(
            secrets: [:],
            metadata: try metadata(parameters)
        )
        #expect(input == "action=off\nssl-secure=0\n")
    }
}
