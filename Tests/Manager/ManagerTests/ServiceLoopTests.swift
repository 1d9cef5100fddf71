import DaemonAPI
import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import ManagerRuntime
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The manager's service loop")
struct ServiceLoopTests {
    private func request(_ id: String, _ task: some Request) -> HostRequest {
        HostRequest(id: id, by: "test", kind: task)
    }

    @Test("a fence agent and an alert wait neither for a manager's loop that hangs nor for other jobs")
    func hungLoop() throws {
        let agents = [FenceAgent(host: "lab2", program: "/switch")]
        let bench = ServiceBench(agents: agents)
        var facts = HostFacts(daemonError: "")
        facts.agentTrust = AgentTrust()
        facts.agentTrust?.set(FenceLevel.all(of: agents)[0].proofID, isVerified: true)
        bench.pool.reports[2]?.facts = facts
        bench.pool.reports[2]?.tasks = [request("t", AuditRequest())]
        bench.read()
        // The last view is an idle one, and the survey, the audit and the agent's check never end.
        bench.view.isIdle = true
        bench.pass(10)
        bench.pool.remove(1)
        bench.pass(1.1)
        for (action, answer) in [(AgentCall.Action.off, AgentAnswer.done), (.status, .power(isOn: false))] {
            let call = try #require(bench.calls.last)
            #expect(call.action == action)
            bench.results.append(.agent(id: call.id, answer))
            bench.pass(0.2)
        }
        #expect(bench.deeds == ["power-switched", "lab2 is off"])
        bench.pool.certify(1)
        bench.pass(1.1)
        #expect(bench.deeds.last == "host-lost")
    }

    @Test("a worker that hangs delays no other")
    func hungWorker() throws {
        let (waker, gate) = (try Waker(), try Waker())
        let workers = WorkerPool<String>(waker: waker)
        let deadline = BootClock().now() + .seconds(60)
        workers.run(failure: { $0 }, { gate.wait(until: deadline) ? "slow" : "never let go" })
        workers.run(failure: { $0 }, { "quick" })
        _ = waker.wait(until: deadline)
        #expect(workers.consumeOutcomes() == ["quick"])
        gate.wake()
        _ = waker.wait(until: deadline)
        #expect(workers.consumeOutcomes() == ["slow"])
    }

    @Test("a host reports no facts before it has looked at its watchdog")
    func unknownFacts() {
        let bench = ServiceBench()
        bench.daemonStatus.fencing.isArmed = false
        bench.results = [.survey(HostFindings(storage: HostStorage(nfsMounts: nil), watchdogObstacles: nil))]
        bench.pass(1)
        #expect(bench.published.facts == nil)
        bench.results = [
            .survey(HostFindings(storage: HostStorage(nfsMounts: nil), watchdogObstacles: ["it is busy"]))
        ]
        bench.pass(0.1)
        #expect(bench.published.facts?.obstacles == [Condition(.cannotArm, ["error": "it is busy"])])
    }

    @Test("an audit answers only the requests from before it began, and an answer ends with its request")
    func audits() {
        let bench = ServiceBench()
        for ids in [["a"], ["a", "b"]] {
            bench.pool.reports[1]?.tasks = ids.map { request($0, AuditRequest()) }
            bench.read()
            bench.pass(1)
        }
        for answered in [["a"], ["a", "b"]] {
            bench.results = [.audit(HostAudit())]
            bench.pass(1)
            #expect(bench.published.answers.filter { $0.audit != nil }.map(\.id) == answered)
        }
        #expect(bench.jobs.count { if case .audit = $0 { true } else { false } } == 2)
        bench.pool.reports[1]?.tasks = nil
        bench.read()
        bench.pass(1)
        #expect(bench.published.answers.isEmpty)
    }

    @Test("a task of another version is refused, and its sender's report stays readable")
    func unknownTask() throws {
        let text =
            #"{"id": "new", "by": "me", "kind": {"task": {"drill": {"host": "lab1"}}}}"#
        let bench = ServiceBench()
        bench.pool.reports[1]?.tasks = [try JSONDecoder().decode(HostRequest.self, from: Data(text.utf8))]
        bench.read()
        bench.pass(2)
        let answer = try #require(bench.published.answers.first)
        #expect(!answer.isAccepted && answer.text.contains("does not know the request 'drill'"))
    }

    @Test("another host's order reaches the daemon once, and never if it is old", arguments: [5, 3600])
    func order(ageSeconds: Int64) {
        let bench = ServiceBench()
        var order = HostOrderRequest(host: "lab1", order: .clearQuarantine)
        order.givenAt = bench.wallMilliseconds / 1000 - ageSeconds
        bench.pool.reports[1]?.tasks = [request("order", order)]
        bench.read()
        bench.pass(3)
        #expect(bench.deeds == (ageSeconds == 5 ? [ClearQuarantineCommand.name] : []))
        #expect(bench.published.answers.map(\.isAccepted) == [ageSeconds == 5])
    }

    @Test("the requests of a dead host stop counting when its manager is silent")
    func deadAsker() {
        let bench = ServiceBench()
        bench.pool.reports[1]?.tasks = [request("old", TestVMRequest(uuid: "u", host: "lab3"))]
        for _ in 0..<12 {
            bench.read(dead: [1])
            bench.pass(2)
        }
        #expect(bench.view.tasks.isEmpty)
        #expect(bench.view.awaited(by: request("new", AuditRequest())) == ["lab1", "lab3"])
    }

    @Test("a timer is saved, asks the daemon when it is due, and ends when the pool is on")
    func rearming() {
        let bench = ServiceBench()
        bench.daemonStatus.poolState = .disabled
        bench.plans = [RearmingPlan(wallSeconds: bench.wallMilliseconds / 1000 + 10, by: "me")]
        bench.pass(9)
        #expect(bench.deeds.isEmpty)
        #expect(
            bench.jobs.contains {
                if case .save(.rearming(let plan?)) = $0 { plan.hasBeenOff } else { false }
            }
        )
        bench.pass(10)
        bench.daemonStatus.poolState = .active
        for _ in 0..<8 {
            bench.read()
            bench.pass(5)
        }
        #expect(bench.deeds == ["enable", "manager"])
    }
}
