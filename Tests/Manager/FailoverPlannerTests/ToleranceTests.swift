import ManagerAPI
import PoolModel
import RuntimeFakes
import Testing

@testable import FailoverPlanner

@Suite("How many host failures a pool can take, and why no more")
struct ToleranceTests {
    private func pool(free: [Int], _ vms: [(Int, Int?)], allowed: [HostSet]? = nil) -> PoolLoad {
        let alive = HostSet(first: free.count)
        return PoolLoad(
            alive: alive,
            free: free,
            vms: vms.enumerated().map { place, vm in
                LoadedVM(
                    name: "vm\(place)",
                    size: vm.0,
                    home: vm.1.map { HostIndex($0) },
                    allowed: allowed?[place] ?? alive
                )
            }
        )
    }

    @Test("a pool without protected VMs takes as many failures as it has hosts, and no more")
    func empty() {
        let question = ToleranceQuestion(pool(free: [1, 1, 1], []))
        #expect((0...3).allSatisfy { question.holds($0) })
        #expect(!question.holds(4))
        #expect(question.answer() == Tolerance(failures: 3, holdsNow: true, breach: nil))
    }

    @Test("no pool loses its last host with a VM on it")
    func lastHost() {
        let answer = ToleranceQuestion(pool(free: [9, 9], [(1, 0)])).answer()
        #expect(answer.failures == 1)
        #expect(answer.breach?.witness == [HostIndex(0), HostIndex(1)])
        #expect(answer.breach?.vms == ["vm0"])
    }

    @Test("zero is verified on its own: a VM without a place is 'not even now'")
    func notEvenNow() throws {
        let answer = ToleranceQuestion(pool(free: [3, 3], [(4, nil)])).answer()
        #expect(answer.failures == 0 && !answer.holdsNow)
        let breach = try #require(answer.breach)
        #expect(breach.failures == 0 && breach.isProven && breach.witness.isEmpty)
        #expect(breach.vms == ["vm0"] && breach.missing == 0)
        #expect(breach.remedies.contains(.unprotect(vm: "vm0", size: 4)))
        #expect(breach.remedies.contains(.addMemory(1, host: HostIndex(0))))
    }

    @Test("memory in pieces that are too small is distinguished from memory that is missing")
    func pieces() {
        let inPieces = ToleranceQuestion(pool(free: [0, 3, 3], [(4, 0)])).breach(1)
        #expect(inPieces?.missing == 0 && inPieces?.vms == ["vm0"])
        let short = ToleranceQuestion(pool(free: [0, 3], [(4, 0)])).breach(1)
        #expect(short?.missing == 1 && short?.witness == [HostIndex(0)])
    }

    @Test("what greed misses, the search finds: two large holes and an order of sizes that wastes them")
    func searchBeatsGreed() {
        // 6 + 4 and 5 + 5 fill two holes of 10 exactly; worst fit and best fit both put 6 and 5 together.
        let load = pool(free: [0, 10, 10], [(6, 0), (5, 0), (5, 0), (4, 0)])
        #expect(ToleranceQuestion(load).holds(1))
        var tight = ToleranceSearch(budget: 1, mayFail: load.alive)
        #expect(tight.verdict(load, failures: 1) == .unknown || ToleranceQuestion(load).holds(1))
    }

    @Test("restarted VMs stay where they were put, and are lost again with that host")
    func twice() {
        // One failure is answered; the second takes the host that answered it.
        let load = pool(free: [4, 4, 0], [(4, 2)])
        #expect(ToleranceQuestion(load).answer().failures == 2)
        let crowded = pool(free: [4, 0, 0], [(4, 2)])
        let answer = ToleranceQuestion(crowded).answer()
        #expect(answer.failures == 1)
        #expect(answer.breach?.witness.count == 2)
    }

    @Test("a host that cannot run a VM is no place for it, however empty")
    func filters() {
        let onlyFirst = HostSet(HostIndex(0)).union(HostSet(HostIndex(1)))
        let load = pool(free: [0, 2, 99], [(3, 0)], allowed: [onlyFirst])
        #expect(ToleranceQuestion(load).answer().failures == 0)
        let wide = pool(free: [0, 3, 99], [(3, 0)])
        #expect(ToleranceQuestion(wide).answer().failures == 2)
    }

    @Test("equal sizes make no equal hosts where the VMs on them could go to different ones")
    func hostsByContents() {
        func hosts(_ rows: Int...) -> HostSet {
            rows.reduce(HostSet()) { $0.union(HostSet(HostIndex($1))) }
        }
        // The first VM has to go to the second host: what the first one runs has no other place then.
        let load = pool(
            free: [2, 2, 4, 2, 4],
            [(1, nil), (2, 0), (4, 0), (2, 1), (4, 1)],
            allowed: [hosts(0, 1, 2), hosts(0, 1, 3), hosts(0, 1, 2), hosts(0, 1), hosts(0, 1, 4)]
        )
        #expect(ToleranceQuestion(load).answer().failures == 1)
    }

    @Test("hosts on two storages are decided by a few balances, not given up")
    func splitStorage() {
        // Half of the VMs are on either storage; four of the twelve hosts reach both.
        let reaches = [HostSet(first: 8), HostSet(first: 12).subtracting(HostSet(first: 4))]
        var free = [Int](repeating: 90, count: 12)
        var vms: [(Int, Int?)] = []
        for number in 0..<80 {
            let (size, home) = (1 + number * 7 % 16, number / 2 % 8 + (number % 2) * 4)
            free[home] -= size
            vms.append((size, home))
        }
        let load = pool(free: free, vms, allowed: (0..<80).map { reaches[$0 % 2] })
        let answer = ToleranceQuestion(load, budget: 100_000).answer()
        #expect(answer.failures == 2)
        #expect(answer.breach?.isProven == true)
        #expect(answer.breach?.witness.count == 3)
    }

    @Test("a VM without a size needs a host all the same")
    func noSize() {
        let load = pool(free: [0, -1], [(0, 0)])
        #expect(ToleranceQuestion(load).holds(0) && !ToleranceQuestion(load).holds(1))
        #expect(ToleranceQuestion(pool(free: [0, 0], [(0, 0)])).holds(1))
    }

    @Test("an overcommitted host takes nothing, and its debt is not counted against the others")
    func debt() {
        let load = pool(free: [-50, 4, 0], [(4, 2)])
        #expect(ToleranceQuestion(load).holds(1))
        #expect(!ToleranceQuestion(load).holds(2))
    }

    @Test("64 hosts and 2,000 VMs are answered, not given up")
    func large() {
        var random = SeededGenerator(seed: 1)
        let hosts = 64
        var free = [Int](repeating: 700, count: hosts)
        var vms: [(Int, Int?)] = []
        for number in 0..<2000 {
            let size = 1 + random.below(16)
            vms.append((size, number % hosts))
            free[number % hosts] -= size
        }
        let question = ToleranceQuestion(pool(free: free, vms))
        #expect(question.holds(2))
        #expect(!question.holds(64))
    }
}

@Suite("Where lost VMs are to go")
struct RestartAssignmentTests {
    private func load(free: [Int], _ sizes: [Int], homes: [Int?]) -> PoolLoad {
        let alive = HostSet(first: free.count)
        return PoolLoad(
            alive: alive,
            free: free,
            vms: zip(sizes, homes).enumerated().map { place, vm in
                LoadedVM(
                    name: "vm\(place)",
                    size: vm.0,
                    home: vm.1.map { HostIndex($0) },
                    allowed: alive
                )
            }
        )
    }

    /// The pool with a preferred rule that keeps all its VMs apart.
    private func spread(_ pool: PoolLoad) -> PoolLoad {
        let bond = Bond(kind: .apart, isRequired: false, members: Array(pool.vms.indices))
        return PoolLoad(
            alive: pool.alive,
            free: pool.free,
            vms: pool.vms,
            bonds: Bonds([bond], racks: [], vmCount: pool.vms.count)
        )
    }

    private func changing(_ pool: PoolLoad, _ change: (Int, inout LoadedVM) -> Void) -> PoolLoad {
        var vms = pool.vms
        for index in vms.indices { change(index, &vms[index]) }
        return PoolLoad(alive: pool.alive, free: pool.free, vms: vms, bonds: pool.bonds)
    }

    @Test("VMs of a preferred rule are kept apart where memory allows it, though that is less even")
    func groups() {
        let pool = load(free: [20, 9, 9], [2, 2, 2], homes: [nil, nil, nil])
        #expect(Set(RestartAssignment(spread(pool), failures: 0).hosts.values).count == 3)
        #expect(Set(RestartAssignment(pool, failures: 0).hosts.values) == [HostIndex(0)])
    }

    @Test("failure tolerance takes priority over a preferred rule")
    func groupsGiveWay() {
        let plan = RestartAssignment(
            spread(load(free: [10, 5, 5], [5, 5], homes: [nil, nil])),
            failures: 1
        )
        #expect(plan.keepsTolerance && plan.unplaced.isEmpty)
    }

    @Test("a VM goes where it wishes, unless that costs the pool a failure or another one its place")
    func preferences() {
        let rows = (0..<3).map { HostIndex($0) }
        func place(_ pool: PoolLoad, failures: Int, _ preferences: [HostIndex?]) -> [String: HostIndex] {
            let choosy = changing(pool) { index, vm in
                vm.penalties = preferences[index].map { own in rows.map { $0 == own ? 0 : 1 } } ?? []
            }
            return RestartAssignment(choosy, failures: failures).hosts
        }
        let roomy = load(free: [20, 9, 9], [2], homes: [nil])
        #expect(place(roomy, failures: 1, [rows[1]]) == ["vm0": rows[1]])
        // On the second host it would take the place of what the third one runs.
        let tight = load(free: [4, 6, 0], [4, 6], homes: [nil, 2])
        #expect(place(tight, failures: 0, [rows[1], nil]) == ["vm0": rows[1]])
        #expect(place(tight, failures: 1, [rows[1], nil]) == ["vm0": rows[0]])
        // Only the second host has room for the larger one.
        let scarce = load(free: [4, 6, 0], [4, 6], homes: [nil, nil])
        #expect(place(scarce, failures: 0, [rows[1], nil]) == ["vm0": rows[0], "vm1": rows[1]])
    }

    @Test("when room is scarce the lower order gets it, and a negative order comes last")
    func orders() {
        let pool = load(free: [5], [4, 4, 4], homes: [nil, nil, nil])
        let plan = RestartAssignment(changing(pool) { $1.order = [-1, 2, 1][$0] }, failures: 0)
        #expect(plan.hosts == ["vm2": HostIndex(0)])
        #expect(plan.unplaced == ["vm1", "vm0"])
        #expect(!plan.keepsTolerance)
    }

    @Test("every VM is either placed within the memory of its host or named, in 3,000 random pools")
    func random() {
        var random = SeededGenerator(seed: 9)
        for _ in 0..<3000 {
            let pool = changing(tightPool(&random)) { $1.order = random.below(3) }
            let plan = RestartAssignment(pool, failures: 1)
            let homeless = pool.homeless.map { pool.vms[$0].name }
            #expect(Set(homeless) == Set(plan.hosts.keys).union(plan.unplaced))
            var after = pool
            for place in pool.homeless {
                guard let host = plan.hosts[pool.vms[place].name] else { continue }
                guard after.homes[place] == nil else { continue }
                #expect(after.openHosts(for: place).contains(host))
                after.place(place, on: host)
            }
            if plan.keepsTolerance { #expect(ToleranceQuestion(after).holds(1)) }
            #expect(plan.unplaced.isEmpty == ToleranceQuestion(pool).holds(0))
        }
    }
}
