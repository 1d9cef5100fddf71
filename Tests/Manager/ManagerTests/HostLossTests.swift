import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("What would happen if a host died")
struct HostLossTests {
    private var pool = PoolFixture()
    private var decider = RestartDecider()

    private mutating func add(
        _ name: String,
        _ memoryMiB: Int,
        _ priority: RestartPriority = .restart,
        order: Int = 0,
        delay: Int = 0,
        host: Int = 1
    ) {
        pool.register(
            name,
            memoryMiB: memoryMiB,
            priority: priority,
            order: order,
            delay: delay,
            host: host,
            with: &decider
        )
        settle()
    }

    /// Lets every start succeed and every start delay pass.
    private mutating func settle() {
        for _ in 0..<8 {
            pool.decide(&decider)
            pool.obey()
            pool.seconds += 100
        }
    }

    @Test("the VMs go where the master then puts them", arguments: [nil, 1])
    mutating func agreesWithTheMaster(failures: Int?) throws {
        pool.record.settings.failuresToTolerate = failures
        add("other", 150, host: 0)
        add("db", 300)
        add("web", 200, order: 1)
        add("cache", 100, order: 1)
        add("batch", 50, .bestEffort)
        let foretold = try #require(ReportBuilder(pool.view).loss(of: [1]))
        #expect(foretold.restarts.count == 4)
        pool.remove(1)
        pool.certify(1)
        settle()
        for restart in foretold.restarts {
            #expect(pool.place(restart.vm).map(pool.liveset.name) == restart.target, "\(restart.vm)")
        }
    }

    @Test("restart groups, start delays and the limit of parallel starts decide the times")
    mutating func times() throws {
        add("db", 100, delay: 30)
        for name in ["web1", "web2", "web3"] { add(name, 100, order: 1) }
        pool.record.settings.parallelStarts = 1
        let restarts = try #require(ReportBuilder(pool.view).loss(of: [1])).restarts
        #expect(restarts.map(\.vm) == ["db", "web1", "web2", "web3"])
        #expect(restarts.map(\.wave) == [1, 2, 2, 3])
        #expect(restarts.map(\.afterSeconds) == [1, 32, 32, 33])
    }

    @Test("a VM that would stay down is named with its reason")
    mutating func losses() throws {
        add("left", 600, host: 0)
        add("right", 600, host: 2)
        add("db", 500)
        add("scratch", 100, .unprotected)
        let report = try #require(ReportBuilder(pool.view).loss(of: [1]))
        #expect(report.restarts.isEmpty)
        #expect(report.losses.map(\.isProtected) == [true, false])
        #expect(report.losses.first?.reason.contains("lab1 has 400 MiB free") == true)
        #expect(report.losses.last?.reason == "it is not protected")
    }
}
