import ManagerAPI
import PoolModel
import RuntimeFakes
import SlowSuites
import Testing

@testable import FailoverPlanner
@testable import ManagerTests

/// The game of failures played out in full, without any cleverness: what the production search is held
/// against.
private struct BruteForce {
    var sizes: [Int]
    var allowed: [HostSet]
    var mayFail: HostSet
    var bonds: Bonds

    /// Whether the required rules let the VM join the others on `host`.
    func obeys(_ vm: Int, _ host: HostIndex, _ homes: [Int?], alive: HostSet, first: [Int?]) -> Bool {
        bonds.all.filter { $0.isRequired && $0.members.contains(vm) }.allSatisfy { bond in
            if let amounts = bond.amounts {
                let here = bond.members.filter { $0 == vm || homes[$0] == host.row }
                return here.reduce(0) { $0 + (amounts[$1] ?? 0) } <= bond.capacity[host.row]
            }
            let others =
                bond.members.compactMap { homes[$0] } + bond.anchors.filter(alive.contains).map(\.row)
            switch bond.kind {
            case .together:
                // Those that were lost together do not split up between two hosts of a broken group.
                let lost = bond.members.filter { first[$0] == nil }.compactMap { homes[$0] }
                return (others.isEmpty || others.contains(host.row)) && lost.allSatisfy { $0 == host.row }
            case .racksApart: return !others.contains { bonds.racks[$0].contains(host) }
            case .apart, .hosts: return !others.contains(host.row)
            }
        }
    }

    /// Whether every order of this many failures comes out well.
    func holds(alive: HostSet, free: [Int], homes: [Int?], failures: Int, first: [Int?]? = nil) -> Bool {
        guard let vm = homes.indices.first(where: { homes[$0] == nil }) else {
            if failures == 0 { return true }
            let targets = alive.intersection(mayFail)
            if targets.isEmpty { return !alive.isSubset(of: mayFail) }
            return targets.allSatisfy { host in
                let after = homes.map { $0 == host.row ? nil : $0 }
                return holds(alive: alive.without(host), free: free, homes: after, failures: failures - 1)
            }
        }
        return alive.contains { host in
            guard allowed[vm].contains(host), free[host.row] >= sizes[vm],
                obeys(vm, host, homes, alive: alive, first: first ?? homes)
            else { return false }
            var (after, room) = (homes, free)
            after[vm] = host.row
            room[host.row] -= sizes[vm]
            return holds(alive: alive, free: room, homes: after, failures: failures, first: first ?? homes)
        }
    }

    func holds(_ load: PoolLoad, failures: Int) -> Bool {
        holds(alive: load.alive, free: load.free, homes: load.homes.map { $0.map(\.row) }, failures: failures)
    }

    init(_ load: PoolLoad, mayFail: HostSet? = nil) {
        bonds = load.bonds
        sizes = load.vms.map(\.size)
        allowed = load.vms.map(\.allowed)
        self.mayFail = mayFail ?? load.alive
    }
}

@Suite("How many failures a pool can take, against brute force", .enabled(if: Slow.runs, "\(Slow.reason)"))
struct ToleranceBruteForceTests {
    @Test("20,000 random pools: never a wrong yes, never a wrong no, and each witness checks out")
    func randomPools() {
        var random = SeededGenerator(seed: 20_261_125)
        var (held, broken) = (0, 0)
        for number in 0..<20_000 {
            let load = tightPool(&random)
            let question = ToleranceQuestion(load)
            let force = BruteForce(load)
            for failures in 0...3 where failures <= load.alive.count + 1 {
                let expected =
                    load.vms.isEmpty
                    ? failures <= load.alive.count
                    : failures <= load.alive.count && force.holds(load, failures: failures)
                #expect(question.holds(failures) == expected, "pool \(number), \(failures) failures: \(load)")
                if expected {
                    held += 1
                } else {
                    broken += 1
                    check(question.breach(failures), load, failures, number)
                }
            }
        }
        #expect(held > 5000 && broken > 5000, "\(held) held and \(broken) broken: the pools are one-sided")
    }

    private func check(_ breach: Breach?, _ load: PoolLoad, _ failures: Int, _ number: Int) {
        guard let breach else {
            Issue.record("pool \(number), \(failures) failures: no reason for the no")
            return
        }
        #expect(breach.isProven, "pool \(number): a small pool is searched to its end")
        guard failures <= load.alive.count else { return }
        var witness = HostSet()
        for host in breach.witness { witness.insert(host) }
        let spared = BruteForce(load, mayFail: witness)
        let isAtOnce = witness.count <= failures && !breach.vms.isEmpty
        // A group that is split already can survive the losses in turn, but not at once; see below.
        let hasSplitGroup = load.bonds.all.contains { bond in
            bond.isRequired && bond.kind == .together
                && Set(bond.members.compactMap { load.homes[$0] } + bond.anchors).count > 1
        }
        #expect(
            isAtOnce && hasSplitGroup || !spared.holds(load, failures: failures),
            "pool \(number): \(witness) does not break it: \(load)"
        )
        guard isAtOnce else { return }
        var after = load
        for host in witness { after.fail(host) }
        #expect(
            !BruteForce(after).holds(after, failures: 0),
            "pool \(number): all of \(witness) at once do fit"
        )
        #expect(Set(breach.vms).isSubset(of: load.vms.map(\.name)))
        for remedy in breach.remedies {
            switch remedy {
            case .unprotect(let vm, _):
                #expect(ToleranceQuestion(load.without([vm])).holds(failures))
            case .addMemory(let memory, let host):
                #expect(ToleranceQuestion(load.adding(memory, to: host)).holds(failures))
            }
        }
    }

    @Test("hosts that differ in nothing but where their VMs could go next are distinguished")
    func almostTwins() {
        // With this seed, 4 of the pools catch a planner that treats the first two hosts as equal.
        var random = SeededGenerator(seed: 11)
        for number in 0..<3000 {
            let room = 1 + random.below(3)
            let sizes = [1 + random.below(4), 1 + random.below(4)]
            let free = [room, room] + (0..<3).map { _ in 1 + random.below(4) }
            var vms: [LoadedVM] = []
            func add(_ size: Int, on home: HostIndex?) {
                let reach: UInt64 = 0b11 | 1 << UInt64(random.below(5)) | 1 << UInt64(random.below(5))
                let name = "vm\(vms.count)"
                vms.append(
                    LoadedVM(name: name, size: size, home: home, allowed: HostSet(bits: reach))
                )
            }
            add(1, on: nil)
            for home in 0..<2 { for size in sizes { add(size, on: HostIndex(home)) } }
            let load = PoolLoad(alive: HostSet(first: 5), free: free, vms: vms)
            let truth = BruteForce(load).holds(load, failures: 1)
            #expect(ToleranceQuestion(load).holds(1) == truth, "pool \(number): \(load)")
        }
    }

    @Test("the largest number of failures is the largest that holds")
    func answers() {
        var random = SeededGenerator(seed: 7)
        for number in 0..<2000 {
            let load = tightPool(&random)
            let question = ToleranceQuestion(load)
            let answer = question.answer()
            #expect(answer.holdsNow == question.holds(0))
            guard answer.holdsNow else {
                #expect(answer.failures == 0 && answer.breach?.failures == 0)
                continue
            }
            #expect(question.holds(answer.failures), "pool \(number)")
            #expect(!question.holds(answer.failures + 1), "pool \(number)")
            // Who takes n failures takes fewer as well.
            for failures in 0...answer.failures { #expect(question.holds(failures), "pool \(number)") }
        }
    }

    @Test("a search that ends at its bound says no, and that it proved nothing")
    func bounded() {
        var random = SeededGenerator(seed: 3)
        var unproven = 0
        for _ in 0..<3000 {
            let load = tightPool(&random)
            guard load.alive.count > 1 else { continue }
            let hurried = ToleranceQuestion(load, budget: 12)
            for failures in 0...2 {
                let truth = failures <= load.alive.count && BruteForce(load).holds(load, failures: failures)
                if hurried.holds(failures) {
                    #expect(truth || load.vms.isEmpty, "a wrong yes: \(load)")
                } else if hurried.breach(failures)?.isProven == false {
                    unproven += 1
                    #expect(hurried.breach(failures)?.witness.isEmpty == true)
                }
            }
        }
        #expect(unproven > 20)
    }
}
