import FailoverPlanner
import FoundationEssentials
import ManagerAPI
import PoolModel
import Testing

@testable import Control
@testable import ManagerCore

@Suite("A backup of the pool's record")
struct PoolBackupTests {
    /// A backup with VMs of 6 KiB each, as libvirt's definitions have.
    static func large(_ count: Int) -> PoolBackup {
        var backup = PoolBackup(PoolFixture().record)
        backup.settings?.parallelMoves = 5
        backup.vms = (0..<count).map { index in
            let text = String(repeating: "<feature policy=\"require\" name=\"flag\"/>\n", count: 150)
            var request = Registration.sample(
                name: "vm\(index)",
                memoryMiB: 1,
                definition: "<name>\(index)</name>" + text
            )
            request.isStarted = false
            return request
        }
        return backup
    }

    @Test("a thousand VMs come in pieces that the control socket takes, each VM once")
    func portions() throws {
        let backup = PoolBackupTests.large(1000)
        let portions = backup.portions { try? $0.jsonBytes().count }
        #expect(portions.flatMap(\.vms) == backup.vms)
        for portion in portions {
            let bytes = try JSONEncoder().encode(SubmitCommand(portion, by: nil)).count
            #expect(bytes < AdminFraming.requestLimitBytes / 2, "\(bytes) bytes")
        }
        #expect(portions.first?.settings?.parallelMoves == 5)
        #expect(portions.dropFirst().allSatisfy { $0.settings == nil })
        #expect(
            PoolBackupTests.large(0).portions { try? $0.jsonBytes().count }.map(\.settings?.parallelMoves)
                == [
                    5
                ]
        )
    }

    @Test("a VM's host is known by its name, in a pool with fewer hosts or in another order")
    func hosts() throws {
        var pool = PoolFixture()
        var decider = RestartDecider()
        for (name, host) in [("a", 0), ("b", 1), ("c", 2)] { pool.register(name, host: host, with: &decider) }
        pool.register("anywhere", with: &decider)
        pool.record.settings.failuresToTolerate = 2
        let file = try JSONEncoder().encode(PoolBackup(pool.record, hosts: pool.liveset.hosts))
        let backup = try JSONDecoder().decode(PoolBackup.self, from: file)
        let matched = backup.matched(to: ["lab3", "lab1"])
        #expect(matched.vms.map(\.name) == ["a", "anywhere", "b", "c"])
        #expect(matched.vms.map(\.host) == [1, nil, nil, 0])
        #expect(matched.settings?.failuresToTolerate == 1)

        var smaller = PoolFixture(hostCount: 2)
        var next = RestartDecider()
        #expect(smaller.ask(matched, with: &next)?.isAccepted == true)
    }

    @Test("a backup that names no hosts keeps its rows")
    func rows() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        for (name, host) in [("a", 0), ("c", 2)] { pool.register(name, host: host, with: &decider) }
        let matched = PoolBackup(pool.record).matched(to: ["lab1", "lab2"])
        #expect(matched.vms.map(\.host) == [0, nil])
    }

    @Test("an import starts nothing until each host of the export has reported or is confirmed off")
    func awaitedHosts() {
        var former = PoolFixture()
        var decider = RestartDecider()
        former.register("db", with: &decider)
        var pool = PoolFixture(hostCount: 2)
        decider = RestartDecider()
        let backup = PoolBackup(former.record, hosts: former.liveset.hosts).matched(to: pool.liveset.hosts)
        func settle() {
            for _ in 0..<4 {
                let version = pool.record.version
                for host in 0..<2 { pool.reports[host]?.seen = version }
                pool.seconds += 100
                pool.decide(&decider)
            }
        }
        pool.ask(backup, with: &decider)
        settle()
        #expect(pool.place("db") == nil && pool.message("db").contains("waits for lab3"))
        pool.ask(ConfirmOffRequest(name: "lab3"), with: &decider)
        settle()
        #expect(pool.place("db") != nil)
    }
}
