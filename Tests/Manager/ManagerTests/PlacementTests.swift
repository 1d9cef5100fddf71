import FailoverPlanner
import Health
import ManagerAPI
import Testing

@testable import ManagerCore

/// A pool of running VMs, and its master.
struct RunningPool {
    var pool: PoolFixture
    var decider = RestartDecider()

    init(hosts: Int = 3, _ vms: KeyValuePairs<String, (host: Int, memoryMiB: Int)>) {
        pool = PoolFixture(hostCount: hosts)
        for (name, vm) in vms { pool.register(name, memoryMiB: vm.memoryMiB, host: vm.host, with: &decider) }
        settle()
    }

    mutating func settle() {
        pool.obey()
        pool.decide(&decider)
    }

    /// The refusal; nil if the request is accepted.
    @discardableResult
    mutating func ask(_ kind: any Request) -> String? {
        let answer = pool.ask(kind, with: &decider)
        return answer?.isAccepted == true ? nil : answer?.text ?? "no answer"
    }

    @discardableResult
    mutating func require(_ kind: PlacementRule.Kind, _ vms: String..., hosts: [String: Int]? = nil)
        -> String?
    {
        ask(.rule(PlacementRule("\(kind)-\(vms[0])", kind, vms: vms, hosts: hosts, isRequired: true)))
    }

    mutating func lose(_ host: Int) {
        pool.remove(host)
        pool.certify(host)
        pool.decide(&decider)
    }

    mutating func wait(_ seconds: Int) {
        for _ in 0..<seconds {
            pool.seconds += 1
            pool.decide(&decider)
        }
    }

    mutating func inspect(_ host: Int, _ change: (inout Inspection) -> Void) {
        var hypervisor = pool.reports[host]?.hypervisor ?? HypervisorReport()
        change(&hypervisor.inspection)
        pool.reports[host]?.hypervisor = hypervisor
    }

    mutating func needs(_ vm: String, _ change: (inout GuestNeeds) -> Void) {
        var needs = GuestNeeds()
        needs.uuid = vm
        change(&needs)
        pool.record.update(vm) { $0.needs = needs }
    }

    func note(_ vm: String) -> String { pool.message(vm) }
    func target(_ vm: String) -> Int? { pool.record.vm(vm)?.startOrders.first { $0.arrival != nil }?.host }
    var saved: SavedPool { SavedPool(pool.record, liveset: pool.liveset, reports: pool.reports) }
    func answer(failures: Int = 1) throws -> PoolAnswer { try PoolQuestion(saved).answer(failures: failures) }

    var reports: ReportBuilder {
        var builder = ReportBuilder(ManagerView(host: "lab1"))
        (builder.liveset, builder.record, builder.reports) = (pool.liveset, pool.record, pool.reports)
        return builder
    }

    /// The VMs that `what-if` gives up.
    func losses(_ hosts: Int...) -> [String] { reports.loss(of: hosts)?.losses.map(\.vm) ?? ["no answer"] }
}

@Suite("Placement rules, racks and bindings")
struct PlacementTests {
    @Test("a required rule keeps a VM down, and the plan, what-if and the check say so before")
    func apart() throws {
        var lab = RunningPool(hosts: 2, ["a": (0, 100), "b": (1, 100)])
        #expect(lab.require(.apart, "a", "b") == nil)
        #expect(try lab.answer().breach?.message.contains("the rule 'apart-a' leaves no host") == true)
        #expect(lab.losses(1) == ["b"])
        #expect(lab.reports.check("b").findings.map { $0.text() }.joined().contains("keeps them apart"))
        lab.lose(1)
        #expect(lab.pool.place("b") == nil && lab.note("b").contains("lab1: has a, and the rule 'apart-a'"))
    }

    @Test("two VMs with one console port do not share a host")
    func claims() throws {
        var lab = RunningPool(hosts: 2, ["a": (0, 100), "b": (1, 100)])
        for vm in ["a", "b"] { lab.needs(vm) { $0.claims = ["the console port 5901"] } }
        #expect(try !lab.answer().planExists && lab.losses(1) == ["b"])
        #expect(lab.ask(MaintenanceRequest(host: 1, isOn: true))?.contains("port 5901") == true)
    }

    @Test("a group restarts on a host that has room for all of it, and migrates as one")
    func together() {
        var lab = RunningPool(
            hosts: 4,
            ["a": (3, 300), "b": (3, 300), "c": (3, 100), "x": (0, 400), "y": (1, 400)]
        )
        lab.require(.together, "a", "b")
        lab.require(.together, "c", "b")
        #expect(lab.ask(.move(name: "a", host: 0))?.contains("together with") == true)
        var moving = lab
        #expect(moving.ask(.move(name: "c", host: nil)) == nil)
        #expect(["a", "b", "c"].map(moving.target) == [2, 2, 2])
        lab.lose(3)
        #expect(["a", "b", "c"].map(lab.pool.place) == [2, 2, 2])
    }

    @Test("VMs stay in different racks, and the plan says which rack the pool can lose")
    func racks() throws {
        var lab = RunningPool(hosts: 4, ["a": (0, 100), "b": (2, 100), "x": (3, 500)])
        #expect(lab.require(.racksApart, "a", "b")?.contains("in 0 racks") == true)
        lab.ask(
            .hosts([
                "lab1": ["rack": "n"], "lab2": ["rack": "n"], "lab3": ["rack": "s"], "lab4": ["rack": "s"],
            ])
        )
        #expect(try lab.answer().rackLosses == ["n": [], "s": []])
        #expect(lab.require(.racksApart, "a", "b") == nil)
        #expect(try lab.answer().rackLosses == ["n": ["a"], "s": ["b"]] && lab.losses(2, 3) == ["b"])
        #expect(
            lab.ask(.hosts(["lab3": ["rack": "n"], "lab4": ["rack": "n"]]))?.contains("contradict") == true
        )
        lab.lose(2)
        #expect(lab.pool.place("b") == 3)
    }

    @Test("rules that contradict each other are refused, with their names")
    func contradictions() {
        var lab = RunningPool(["a": (0, 1), "b": (0, 1), "c": (0, 1), "d": (0, 1)])
        lab.require(.together, "a", "b")
        lab.require(.together, "b", "c")
        #expect(
            lab.require(.apart, "a", "c")?.contains("'together-a', 'together-b' would keep a and c together")
                == true
        )
        #expect(lab.require(.hosts, "a", hosts: ["lab1": 0]) == nil)
        #expect(lab.require(.hosts, "c", hosts: ["lab2": 0])?.contains("no host suits") == true)
        #expect(lab.require(.apart, "d", "b") == nil)
        #expect(lab.require(.hosts, "d", hosts: ["lab1": 0])?.contains("cannot all run") == true)
        #expect(lab.require(.hosts, "d", hosts: ["lab9": 0])?.contains("no host 'lab9'") == true)
        #expect(lab.require(.apart, "a", "z")?.contains("no VM 'z'") == true)
        #expect(lab.ask(.stop(name: "d", isForced: true)) == nil)
        lab.pool.end("d", outcome: .stopped)
        lab.wait(1)
        #expect(lab.ask(.start(name: "d", host: 0))?.contains("keeps them apart") == true)
    }

    @Test("with failback a VM returns to its best host after that has been steady")
    func failback() {
        var lab = RunningPool(["a": (0, 100)])
        var rule = PlacementRule("r", .hosts, vms: ["a"], hosts: ["lab1": 1, "lab3": 2])
        lab.ask(.rule(rule))
        lab.wait(30)
        #expect(lab.target("a") == nil && lab.reports.rules().broken.map(\.name) == ["r"])
        rule.failsBack = true
        lab.ask(.rule(rule))
        lab.wait(10)
        #expect(lab.target("a") == nil && lab.decider.failback.isWaiting)
        lab.wait(10)
        #expect(lab.target("a") == 2)
    }

    @Test("a host with a dead uplink is the last choice, and its protected VMs leave it")
    func uplink() {
        var lab = RunningPool(["a": (2, 100), "x": (1, 500)])
        lab.needs("a") { $0.networks = ["br0"] }
        lab.inspect(0) { $0.deadUplinks = ["br0"] }
        var lost = lab
        lost.lose(2)
        #expect(lost.pool.place("a") == 1)
        lab.inspect(2) { $0.deadUplinks = ["br0"] }
        lost = lab
        lost.inspect(1) { $0.deadUplinks = ["br0"] }
        lost.wait(20)
        #expect(lost.target("a") == nil)
        lost.lose(2)
        #expect(lost.pool.place("a") == 0)
        lab.wait(20)
        #expect(lab.target("a") == 1)
    }

    @Test("an uplink that returns just after the master has looked is not overlooked")
    func returningUplink() {
        var lab = RunningPool(["a": (2, 100)])
        lab.needs("a") { $0.networks = ["br0"] }
        for host in 0..<3 { lab.inspect(host) { $0.deadUplinks = ["br0"] } }
        lab.wait(2)
        lab.inspect(0) { $0.deadUplinks = nil }
        lab.pool.decide(&lab.decider)
        #expect(lab.decider.failback.isWaiting)
    }

    @Test("a bound VM starts only on its host, or where its devices are mapped")
    func bound() throws {
        var lab = RunningPool(["fw": (2, 100), "licensed": (2, 100), "x": (1, 500)])
        lab.needs("fw") { ($0.migrationBlocker, $0.devices) = (.passedThrough(device: "eth1"), ["eth1"]) }
        lab.ask(VMSettingsChange(name: "licensed", settings: ["agile": "false"]))
        #expect(lab.losses(2) == ["fw", "licensed"])
        lab.ask(VMSettingsChange(name: "fw", settings: ["devices": "wan"]))
        lab.ask(.hosts(["lab3": ["device.wan": "eth1"], "lab2": ["device.wan": "eth7"]]))
        #expect(try lab.losses(2) == ["licensed"] && lab.answer().notAgile == ["licensed"])
        lab.lose(2)
        #expect(lab.pool.place("fw") == 1 && lab.pool.place("licensed") == nil)
        let vm = try #require(lab.pool.record.vm("fw"))
        #expect(lab.pool.record.settings.deviceMap(of: vm, on: "lab2") == ["eth1": "eth7"])
        #expect(lab.ask(.start(name: "licensed", host: 0))?.contains("--force") == true)
        lab.ask(.start(name: "licensed", host: 0, overrides: StartOverrides(trustsRecord: true)))
        #expect(lab.pool.place("licensed") == 0)
    }

    @Test("a group is promised no more than its weakest VM")
    func weakColocated() throws {
        var lab = RunningPool(hosts: 2, ["x": (0, 800), "m": (0, 100), "y": (1, 500)])
        lab.pool.check(on: 1, "x") { $0.start = .failed(.otherSecret(secret: "s")) }
        lab.require(.together, "x", "m")
        #expect(try lab.answer().notAgile == ["m", "x"] && lab.losses(0) == ["m", "x"])
    }

    @Test("a bound VM does not start on the host that gets the row of its own")
    func removedHost() {
        var lab = RunningPool(["a": (2, 100)])
        lab.ask(VMSettingsChange(name: "a", settings: ["agile": "false"]))
        let backup = PoolBackup(lab.pool.record, hosts: lab.pool.liveset.hosts)
        #expect(backup.matched(to: ["lab1"]).vms.first?.holds.isEmpty == false)
        lab.lose(2)
        lab.pool.liveset.hosts[2] = ""
        lab.wait(1)
        (lab.pool.liveset.hosts[2], lab.pool.liveset.members[2]) = ("stranger", 2)
        (lab.pool.liveset.liveset, lab.pool.liveset.storageLive) = ([0, 1, 2], [0, 1, 2])
        lab.pool.reports[2] = PoolFixture.report(2, number: 2, epoch: lab.pool.liveset.epoch)
        lab.wait(1)
        #expect(
            lab.pool.place("a") == nil
                && lab.note("a").contains("bound to a host that the pool does not have")
        )
    }

    @Test("what a host has found in a VM's former definition does not refuse a migration")
    func formerDefinition() {
        var lab = RunningPool(hosts: 2, ["a": (1, 100)])
        lab.pool.check(on: 0, "a") { $0.disks = .failed(.wouldHold(hold: .boundHostRemoved)) }
        #expect(lab.ask(MigrateRequest(name: "a", host: 0))?.contains("would hold its start") == true)
        lab.pool.record.redefine("a", NewDefinition(text: "sleep a, on an overlay", basedOn: nil))
        #expect(lab.ask(MigrateRequest(name: "a", host: 0)) == nil)
    }

    @Test("a start that every check rules out is not promised, but tried; its wait ends with the obstacle")
    func obstacle() {
        var lab = RunningPool(hosts: 2, ["a": (1, 100)])
        lab.pool.check(on: 0, "a") { $0.start = .failed(.otherSecret(secret: "s")) }
        #expect(lab.losses(1) == ["a"])
        lab.lose(1)
        #expect(lab.pool.place("a") == 0)
        lab.pool.end("a", outcome: .failed)
        lab.wait(2)
        #expect(lab.pool.place("a") == nil)
        lab.pool.check(on: 0)
        lab.wait(1)
        #expect(lab.pool.place("a") == 0)
    }

    @Test("rebalancing fills an empty host, unless that costs a rule or the capacity for a failure")
    func eveningOut() throws {
        func moves(_ lab: RunningPool, evensOut: Bool = true) throws -> [String] {
            let plan = try PoolQuestion(lab.saved).rebalancing(failures: 0, evensOut: evensOut)
            return plan.moves.map { "\($0.vms.joined()) \($0.host)" }
        }
        var lab = RunningPool([
            "a": (0, 100), "b": (0, 100), "c": (0, 100), "d": (1, 100), "e": (1, 100), "f": (1, 100),
        ])
        #expect(try moves(lab) == ["a lab3", "d lab3"])
        #expect(try moves(lab, evensOut: false).isEmpty)
        lab.ask(
            .rule(PlacementRule("near", .hosts, vms: ["a", "b", "c"], hosts: ["lab1": 0], isRequired: false))
        )
        #expect(try moves(lab) == ["d lab3"])
        #expect(try moves(RunningPool(["a": (0, 100), "b": (1, 100)])).isEmpty)
        // Only the empty host has room for the large VM.
        lab = RunningPool(["big": (0, 600), "c": (2, 450), "d": (2, 450)])
        #expect(try moves(lab).isEmpty)
    }

    @Test("rebalancing finds the fewest migrations, also if one only makes room")
    func rebalancing() throws {
        func moves(_ lab: RunningPool, failures: Int = 0) throws -> [String] {
            let plan = try PoolQuestion(lab.saved).rebalancing(failures: failures)
            return plan.moves.map { "\($0.vms.joined()) \($0.host)" } + plan.remaining.map { _ in "left" }
        }
        var lab = RunningPool(["a": (0, 400), "b": (0, 400), "c": (1, 350), "d": (1, 350), "e": (2, 650)])
        #expect(try moves(lab).isEmpty)
        lab.require(.apart, "a", "b")
        #expect(try moves(lab) == ["c lab3", "b lab2"])
        // Two holes of 550 MiB take no VM of 600 MiB.
        lab = RunningPool(["big": (0, 600), "c": (1, 450), "d": (2, 450)])
        #expect(try moves(lab, failures: 1) == ["c lab3"])
        #expect(try moves(lab, failures: 2).last == "left")
    }
}
