import DaemonAPI
import DaemonRules
import LivesetEngine
import PoolModel
import Testing

@Suite("When a drill is held")
struct DrillRuleTests {
    private let target = HostIndex(1)
    private let rule = DrillRule(hosts: ["lab1", "lab2", "lab3"])

    private func pool(of count: Int) -> EngineStatus {
        var status = StatusFixture.member()
        status.view.entries[HostIndex(2)].standing = count == 3 ? .member : .absent
        (status.liveset, status.isStorageLive) = (HostSet(first: count), true)
        for host in status.liveset {
            (status.peers[host].phase, status.peers[host].isHeard) = (.member, true)
            status.peers[host].isStorageLive = true
        }
        return status
    }

    private func refusal(_ fault: DrillFault, _ status: EngineStatus, _ rule: DrillRule? = nil) -> String {
        do throws(AdminFailure) { _ = try (rule ?? self.rule).outlook(fault, on: target, status) } catch {
            return error.message
        }
        return ""
    }

    @Test("the prediction has the steps of each fault")
    func steps() throws {
        let sights = try DrillFault.allCases.map {
            try rule.outlook($0, on: target, pool(of: 3)).steps.map(\.sight)
        }
        #expect(sights == [[.unheard, .removed, .certified], [.heardAgain]])
    }

    @Test("no drill is held on top of another fault", arguments: DrillFault.allCases)
    func secondFault(fault: DrillFault) {
        var status = pool(of: 3)
        status.peers[HostIndex(2)].isStorageLive = false
        #expect(refusal(fault, status).contains("lab3 has a fault already"))
        #expect(refusal(fault, StatusFixture.member()).contains("lab3 is removed"))
        status = pool(of: 3)
        status.view.state = .disabled
        #expect(refusal(fault, status).contains("armed pool"))
    }

    @Test("no drill is held that could keep its host out")
    func dangers() {
        var (status, limited) = (pool(of: 3), rule)
        (limited.removalLimit, status.peers[target].recentRemovals) = (3, 2)
        #expect(refusal(.power, status, limited).contains("removal-limit"))
        #expect(refusal(.daemon, status, limited) == "")
        limited.agents = [FenceAgent(host: "lab2", program: "/usr/sbin/fence_ipmilan")]
        #expect(refusal(.power, pool(of: 3), limited).contains("switched off"))
    }

    @Test("an order holds for one run, one view and a short time")
    func staleness() {
        let status = pool(of: 3)
        var order = DrillOrder()
        (order.nonce, order.epoch, order.untilWallSeconds) = (
            IncarnationReport(status.incarnation).nonce, 5, 100
        )
        #expect(DrillRule.staleness(of: order, status, wallSeconds: 100) == nil)
        #expect(DrillRule.staleness(of: order, status, wallSeconds: 101) != nil)
        var (otherRun, otherView) = (order, order)
        (otherRun.nonce, otherView.epoch) = ("1", 4)
        #expect(DrillRule.staleness(of: otherRun, status, wallSeconds: 0) != nil)
        #expect(DrillRule.staleness(of: otherView, status, wallSeconds: 0) != nil)
    }
}
