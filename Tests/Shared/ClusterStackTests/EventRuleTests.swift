import ClusterStack
import LivesetEngine
import PoolModel
import Simulator
import SimulatorScenarios
import SlowSuites
import Testing

/// Each host of a simulated pool of three runs an `EventRule`; host 2 is the coordinator.
@Suite(.enabled(if: Slow.runs, "\(Slow.reason)"))
struct EventRuleTests {
    private final class Bench {
        let pool: XAPIPool
        var events: [StackEvent] = []
        private var rules = Array(repeating: EventRule(memory: EventMemory()), count: 3)

        init() throws {
            pool = try wholePool(hosts: 3)
            run(10)
        }

        func run(_ seconds: Int) {
            for _ in 0..<seconds / 2 {
                pool.run(for: EventRule.interval)
                for host in rules.indices {
                    if pool.world.isArmed(host), let status = pool.world.status(of: host),
                        status.phase == .member, status.view.state == .active
                    {
                        events += rules[host].step(status).map(\.event)
                    } else {
                        rules[host] = EventRule(memory: rules[host].memory)
                    }
                }
            }
        }

        var fences: [String] {
            events.compactMap {
                guard case .fenced(let host, let reason, _, _) = $0 else { return nil }
                return "\(host.row) \(reason.map { "\($0)" } ?? "unseen")"
            }
        }
    }

    @Test(arguments: [0, 2])
    func aDeathIsReportedOnceAndIsNoLossOfStorage(host: Int) throws {
        let bench = try Bench()
        bench.pool.world.powerOff(host)
        bench.run(100)
        bench.pool.world.powerOn(host)
        bench.run(100)
        let successor = HostIndex(try #require(bench.pool.coordinator))
        let move = StackEvent.lockMoved(from: HostIndex(2), to: successor, isHandover: false)
        let fence = StackEvent.fenced(HostIndex(host), .silent, fenceReason: "", hadStorage: true)
        #expect(bench.events == (host == 2 ? [fence, move] : [fence]))
    }

    @Test func theNextHolderReportsADeathThatTheDeadCoordinatorMissed() throws {
        let bench = try Bench()
        bench.pool.world.powerOff(0)
        bench.run(20)
        bench.pool.world.powerOff(2)
        bench.run(300)
        #expect(bench.fences.sorted() == ["0 silent", "2 silent"])
    }

    @Test(arguments: [0, 1])
    func aHostThatHasJustReturnedDoesNotReportItsDeathAgain(host: Int) throws {
        let bench = try Bench()
        bench.pool.world.powerOff(host)
        bench.run(100)
        bench.pool.world.powerOn(host)
        for _ in 0..<50 where !bench.pool.isWhole { bench.run(2) }
        bench.pool.world.powerOff(2)
        bench.run(300)
        #expect(bench.fences == ["\(host) silent", "2 silent"])
    }

    @Test func aHandoverIsReportedOnce() throws {
        let bench = try Bench()
        bench.pool.handOver(2)
        bench.run(100)
        let successor = HostIndex(try #require(bench.pool.coordinator))
        #expect(bench.events == [.lockMoved(from: HostIndex(2), to: successor, isHandover: true)])
    }

    @Test(arguments: [[0], [2], [0, 1, 2]])
    func eachLossOfStorageIsReportedOnce(hosts: [Int]) throws {
        let bench = try Bench()
        for seconds in [30, 8, 30] {
            for host in hosts { bench.pool.world.cutStorage(of: host) }
            bench.run(seconds)
            bench.pool.world.healAllStorage()
            bench.run(20)
        }
        let loss = StackEvent.storageLost(hosts.count == 1 ? HostIndex(hosts[0]) : nil)
        #expect(bench.events == [loss, loss])
    }

    @Test(arguments: [0, 2])
    func aStallAfterADeathIsALossOfAllHosts(victim: Int) throws {
        let bench = try Bench()
        bench.pool.world.powerOff(victim)
        bench.pool.world.cutAllStorage()
        bench.run(54)
        bench.pool.world.healAllStorage()
        bench.run(100)
        let losses = bench.events.filter { if case .storageLost = $0 { true } else { false } }
        #expect(losses == [.storageLost(nil)] && bench.fences == ["\(victim) silent"])
    }

    @Test func anOutageOfAllHostsIsReportedAfterwards() throws {
        let bench = try Bench()
        for host in 0..<3 { bench.pool.world.reboot(host) }
        bench.run(300)
        #expect(bench.fences.map { $0.prefix(1) }.sorted() == ["0", "1", "2"])
    }

    @Test func aCleanShutdownIsNoFence() throws {
        let bench = try Bench()
        bench.pool.disarm(0, evacuated: true, shuttingDown: true)
        bench.run(60)
        #expect(bench.events.isEmpty && bench.pool.world.view(of: 2).liveness.count == 2)
    }
}
