import FailoverPlanner
import FoundationEssentials
import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("Plans of saved pools")
struct PlanTests {
    /// Two hosts of 10 GiB, `db` with 8 GiB, which is protected and runs on a, and `more` VMs.
    private func pool(_ more: String, hosts: String = "") throws -> SavedPool {
        let text = """
            {"hosts":[{"id":"a","memory_total_bytes":10737418240},{"id":"b","memory_total_bytes":10737418240}\(hosts)],
            "vms":[{"id":"db","memory_bytes":8589934592,"resident_on":"a","ha_restart_priority":"restart"}\(more)]}
            """
        return try JSONDecoder().decode(SavedPool.self, from: Data(text.utf8))
    }

    @Test("a VM that is bound to a host takes memory where it is to be started")
    func boundStart() throws {
        #expect(try PoolQuestion(pool("")).answer(failures: 1).planExists)
        let bound = #","ha_restart_priority":"restart","agile":false}"#
        let answer = try PoolQuestion(pool(#",{"id":"p","memory_bytes":5368709120"# + bound)).answer(
            failures: 1
        )
        #expect(!answer.planExists && answer.maxFailures == 0 && answer.holdsNow)
        #expect(answer.assignments == ["p": "b"] && answer.notRestartable.isEmpty)
        #expect(answer.reasons["p"]?.hasSuffix("bound to b, and down while that host is down") == true)
    }

    @Test("one that is bound to a host that is gone has no place, and the others' plan holds")
    func boundAndLost() throws {
        let more =
            #",{"id":"p","memory_bytes":1,"resident_on":"b","ha_restart_priority":"restart","agile":false}"#
        let answer = try PoolQuestion(pool(more), failing: ["b"]).answer(failures: 0)
        #expect(answer.planExists && answer.notRestartable == ["p"] && answer.maxFailuresAfter == 0)
        // The next failure is reported for the remaining pool.
        #expect(answer.breach?.failures == 1 && answer.breach?.hosts == ["a"])
    }

    @Test("protected VMs get their place before others that are to be started")
    func protectedFirst() throws {
        // c has room for either; d for the smaller one only.
        let hosts =
            #",{"id":"c","memory_total_bytes":8589934592},{"id":"d","memory_total_bytes":4294967296}"#
        var saved = try pool(#",{"id":"u","memory_bytes":4294967296,"ha_always_run":true}"#, hosts: hosts)
        for row in 0..<2 { saved.hosts[row].live = false }
        let answer = try PoolQuestion(saved).answer(failures: 0)
        #expect(answer.planExists && answer.assignments == ["db": "c", "u": "d"])
    }

    @Test("a VM goes to the host of its rule where nothing is lost by it")
    func rule() throws {
        let hosts = #",{"id":"c","memory_total_bytes":99999999999}"#
        let vm = #",{"id":"x","memory_bytes":1048576,"ha_restart_priority":"restart"}"#
        var saved = try pool(vm, hosts: hosts)
        saved.rules = try JSONDecoder().decode(
            [PlacementRule].self,
            from: Data(#"[{"name":"r","kind":"hosts","vms":["x"],"hosts":{"b":0}}]"#.utf8)
        )
        #expect(try PoolQuestion(saved).answer(failures: 1).assignments == ["x": "b"])
    }

    @Test("VMs that are too large to be added up are refused, and the largest that are not are planned")
    func giants() throws {
        let most = 1 << 53
        func giants(_ count: Int) throws -> SavedPool {
            var saved = try pool("")
            let giant = saved.vms[0]
            saved.vms = (0..<count).map { number in
                var vm = giant
                (vm.id, vm.memoryBytes, vm.overheadBytes) = ("m\(number)", most, most)
                return vm
            }
            return saved
        }
        #expect(throws: SavedPoolError.memoryInTotal(vm: "m64")) { try PoolQuestion(giants(600)) }
        let answer = try PoolQuestion(giants(64)).answer(failures: 1)
        #expect(!answer.planExists && answer.breach?.hosts == ["a"])
    }
}
