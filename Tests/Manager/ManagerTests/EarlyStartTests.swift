import DaemonAPI
import FoundationEssentials
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

/// `db` runs on lab3 with `early-start = links-down`, and its disk is on NFS.
private struct EarlyPool {
    var pool: PoolFixture
    var decider = RestartDecider()

    static let fence = DiskFence.nfs(server: "nas", port: 2049, client: "lab3", minorVersion: 2)
    static let life = FailedLife(row: 2, number: 1, removedIn: PoolFixture.epoch + 1)

    init(
        hostCount: Int = 3,
        order: Int = 0,
        _ more: (inout PoolFixture, inout RestartDecider) -> Void = { _, _ in }
    ) {
        pool = PoolFixture(hostCount: hostCount)
        pool.register("db", order: order, host: 2, with: &decider)
        more(&pool, &decider)
        pool.obey()
        pool.decide(&decider)
        pool.record.update("db") { vm in
            (vm.spec.policy, vm.needs) = (VMPolicy(), GuestNeeds())
            vm.spec.policy?.earlyStart = .linksDown
            vm.needs?.disks = ["/nfs/db": .write, "/local/iso": .read]
        }
        pool.reports[2]?.running[0].diskFences = DiskFences(byDisk: ["/nfs/db": EarlyPool.fence])
        for row in 0..<hostCount {
            pool.reports[row]?.hypervisor = HypervisorReport()
            pool.reports[row]?.hypervisor?.canStartEarly = true
        }
    }

    var db: VMEntry? { pool.record.vm("db") }

    /// Decides, and returns what storage is asked for.
    @discardableResult
    mutating func decide() -> [ShutOut] {
        pool.decide(&decider)
        return exchange(&decider.shutOuts.due, with: [])
    }

    mutating func fail() {
        pool.remove(2)
        pool.liveset.failed = [EarlyPool.life]
    }

    mutating func answer(_ answer: ShutOutAnswer = .confirmed(milliseconds: 7)) {
        for shutOut in decide() {
            decider.shutOuts.take(answer, to: shutOut, now: .init(nanoseconds: 1_000_000_000_000))
        }
        decide()
    }

    mutating func certify() {
        pool.certify(2)
        pool.liveset.failed = []
        decide()
    }

    /// What the host of the newest order does while `guests` run there.
    func actions(_ guests: [RunningGuest] = []) -> [AgentAction] {
        var agent = HostAgent(host: pool.place("db") ?? 0, boot: "boot", previous: nil)
        agent.learn(pool.liveset)
        agent.learn(pool.record)
        return agent.actions(guests.map { ListedGuest(guest: $0, number: 1) })
    }
}

@Suite("Early starts [ACT-4] [ACT-5]")
struct EarlyStartTests {
    @Test("a SCSI reservation in the report of an earlier version is an obstacle")
    func formerFence() throws {
        let text = #"{"byDisk":{"/dev/sdb":{"reservation":{"key":7,"path":"/dev/sdb","unit":"naa.6"}}}}"#
        let former = try JSONDecoder().decode(DiskFences.self, from: Data(text.utf8))
        #expect(former.byDisk.isEmpty && former.obstacle != nil)
        let present = DiskFences(byDisk: ["/nfs/db": EarlyPool.fence])
        #expect(try JSONDecoder().decode(DiskFences.self, from: JSONEncoder().encode(present)) == present)
    }

    @Test("the order waits for storage, and the links wait for the certificate")
    func wholeWay() throws {
        var early = EarlyPool()
        #expect(early.decide().isEmpty)
        early.fail()
        early.answer()
        #expect(early.db?.startOrders.map(\.host) == [0, 2])
        let proof = try #require(early.pool.record.ledger.entries.first { $0.kind == .shutOut })
        #expect(proof.text.hasSuffix("the NFS server nas dropped the locks of 'lab3' in 7 ms"))
        guard case .start(let spec, _)? = early.actions().first else { throw EarlyStartObstacle("no start") }
        #expect(spec.hasLinksDown)

        early.pool.obey()
        early.pool.reports[0]?.running[0].hasLinksDown = true
        early.decide()
        let guests = early.pool.reports[0]?.running ?? []
        #expect(early.db?.note == "runs on lab1; its network links stay down until lab3 is certified dead")
        #expect(early.actions(guests).isEmpty && early.pool.record.ledger.totals?.starts["host-lost"] == nil)
        #expect(early.pool.ask(.move(name: "db", host: nil), with: &early.decider)?.isAccepted == false)

        early.certify()
        #expect(early.db?.startOrders.map(\.proofs.count) == [1])
        guard case .raiseLinks? = early.actions(guests).first else { throw EarlyStartObstacle("no links") }
        #expect(early.pool.record.ledger.totals?.starts["host-lost"] == 1)
    }

    @Test("storage that is silent or refuses delays nothing, and is asked again")
    func noProof() {
        var early = EarlyPool()
        early.fail()
        early.answer(.failed("no reply"))
        #expect(early.db?.note.hasSuffix("the NFS server nas did not shut it out: no reply") == true)
        #expect(early.decide().isEmpty)
        early.pool.seconds += 2
        #expect(early.decide().count == 1 && early.decide().isEmpty && early.pool.place("db") == 2)
        early.certify()
        #expect(early.pool.place("db") == 0 && early.pool.startOrder("db")?.isEarly == nil)
    }

    @Test("an answer does not cover a disk that was reported after the request")
    func laterDisk() {
        var early = EarlyPool()
        early.fail()
        let asked = early.decide()
        early.pool.record.update("db") { $0.needs?.disks?["/nfs/new"] = .write }
        early.pool.reports[2]?.running[0].diskFences?.byDisk["/nfs/new"] = EarlyPool.fence
        early.decider.shutOuts.take(.confirmed(milliseconds: 1), to: asked[0], now: .distantPast)
        #expect(early.decide().isEmpty && early.db?.startOrders.map(\.isShutOut) == [nil])
    }

    @Test("a guest whose links cannot be raised is restarted, and its host is not fenced for it")
    func stuckLinks() throws {
        var early = EarlyPool()
        early.fail()
        early.answer()
        var guest = Guest(
            name: "db",
            state: .running,
            memoryMiB: 1,
            orderID: nil,
            incarnation: .none,
            detail: ""
        )
        guest.hasLinksDown = true
        var supervisor = GuestSupervisor()
        func look(at seconds: Int64) throws -> GuestSupervisor.Step? {
            let vm = try #require(early.db)
            let seen = GuestSupervisor.Observation(vm: vm, order: vm.startOrders[0], guest: guest)
            return supervisor.look(seen, now: MonotonicInstant(nanoseconds: seconds * 1_000_000_000))
        }
        #expect(try [look(at: 0), look(at: 100)] == [nil, nil])
        early.certify()
        #expect(try [look(at: 101), look(at: 121)] == [nil, nil])
        #expect(try look(at: 122) != nil)
        #expect(supervisor.overdue(now: MonotonicInstant(nanoseconds: 999_000_000_000)).isEmpty)
    }

    @Test("early starts that fail everywhere do not delay the ordinary start")
    func failedStarts() {
        var early = EarlyPool()
        early.fail()
        early.answer()
        for _ in 0..<2 {
            early.pool.end("db", outcome: .failed)
            early.decide()
        }
        #expect(early.db?.startOrders.map(\.host) == [2])
        early.certify()
        #expect(early.pool.place("db") == 0)
    }

    @Test(
        "storage is not asked when the VM could not use the answer",
        arguments: [
            "left", "other life", "off", "best-effort", "new disk", "firmware", "obstacle", "twin",
            "old manager",
        ]
    )
    func obstacles(_ what: String) {
        var early = EarlyPool()
        early.fail()
        switch what {
        case "left": early.pool.liveset.failed = []
        case "other life": early.pool.liveset.failed[0].number = 2
        case "off": early.pool.record.update("db") { $0.spec.policy?.earlyStart = .off }
        case "best-effort": early.pool.record.update("db") { $0.spec.priority = .bestEffort }
        case "new disk": early.pool.record.update("db") { $0.needs?.disks?["/nfs/new"] = .write }
        case "firmware": early.pool.record.update("db") { $0.needs?.firmware = ["/local/vars"] }
        case "obstacle": early.pool.reports[2]?.running[0].diskFences?.obstacle = "no lock"
        case "twin":
            var mount = NFSMount(folder: "/nfs", server: "nas", version: "4.2")
            mount.client = "lab3"
            early.pool.reports[1]?.facts = HostFacts(daemonError: "")
            early.pool.reports[1]?.facts?.nfsMounts = [mount]
        default: early.pool.reports[1]?.hypervisor?.canStartEarly = nil
        }
        #expect(early.decide().isEmpty && early.pool.place("db") == 2)
    }

    @Test("an early start passes neither an earlier restart group, nor takes its peers' memory")
    func restartOrder() {
        var later = EarlyPool(order: 1) { $0.register("dns", host: 2, with: &$1) }
        later.fail()
        later.answer()
        #expect(later.db?.note.hasSuffix("dns (order 0) has to start before it") == true)

        var crashed = EarlyPool(order: 1) { $0.register("dns", host: 1, with: &$1) }
        crashed.fail()
        crashed.pool.record.awaitedLives = [EarlyPool.life]
        crashed.pool.end("dns")
        crashed.answer()
        #expect(crashed.db?.note.hasSuffix("dns (order 0) has to start before it") == true)

        var tight = EarlyPool { $0.register("big", memoryMiB: 900, host: 2, with: &$1) }
        (tight.pool.reports[0]!.totalMiB, tight.pool.reports[1]!.totalMiB) = (950, 100)
        tight.fail()
        tight.answer()
        tight.certify()
        #expect(tight.pool.place("db") == 1 && tight.pool.place("big") == 0)
    }

    @Test("a master takes over early only when every host is silent or has shown the epoch")
    func takeOver() {
        var early = EarlyPool()
        early.fail()
        func may(_ change: (inout PoolFixture) -> Void) -> Bool {
            var pool = early.pool
            change(&pool)
            return Evidence(liveset: pool.liveset, reports: pool.reports).mayTakeOverEarly(pool.record)
        }
        #expect(may { _ in })
        #expect(!may { $0.reports[1]?.epoch -= 1 })
        #expect(!may { $0.liveset.members[1] = nil })
        #expect(!may { $0.liveset.failed[0].isPartitioned = true })
        #expect(!may { $0.record.update("db") { $0.spec.policy = nil } })
    }

    @Test("after an early takeover only early starts are made, until all failed hosts are certified")
    func awaitedLives() {
        var early = EarlyPool(hostCount: 4) { $0.register("web", host: 1, with: &$1) }
        early.fail()
        early.pool.remove(3)
        early.pool.liveset.failed.append(FailedLife(row: 3, number: 1, removedIn: early.pool.liveset.epoch))
        (early.pool.record.awaitedLives, early.pool.liveset.isActingMaster) = (
            early.pool.liveset.failed, false
        )
        early.pool.end("web")
        early.answer()
        #expect(early.pool.startOrder("db")?.isEarly == true)
        #expect(early.pool.ask(.stop(name: "db", isForced: true), with: &early.decider) == nil)
        early.pool.liveset.isActingMaster = true
        early.certify()
        #expect(early.pool.record.vm("web")?.note.hasPrefix("waits until lab4 is certified dead") == true)
        #expect(early.db?.startOrders.count == 2)
        early.pool.certify(3)
        early.decide()
        #expect(early.db?.startOrders.count == 1 && early.pool.place("web") != nil)
    }
}
