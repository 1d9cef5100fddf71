import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The core of a manager")
struct ManagerStateTests {
    private let now = MonotonicInstant(nanoseconds: 10_000_000_000)

    private func core(_ content: AreaContent = .blank) -> ManagerState {
        ManagerState(host: 0, boot: "boot-0", content: content, budget: RecordBudget(bytes: 1 << 20))
    }

    private func turn(_ core: inout ManagerState, _ guests: [ListedGuest] = []) {
        core.turn(guests, totalMiB: 1000, now: now, wallSeconds: 1)
    }

    /// What lab2 wrote: its report, and the record that it acts on.
    private func other(_ record: PoolRecord?, sequence: UInt64 = 1, epoch: UInt64 = PoolFixture.epoch)
        -> AreaContent
    {
        .payload(
            sequence: sequence,
            RecordPayload(report: PoolFixture.report(1, epoch: epoch), master: record)
        )
    }

    private func order(_ name: String, host: Int, epoch: UInt64 = PoolFixture.epoch) -> PoolRecord {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register(name, host: host, with: &decider)
        var record = pool.record
        record.version.epoch = epoch
        return record
    }

    @Test("a new master takes no reading that was begun before it acted")
    func freshSurvey() {
        var core = core()
        let early = core.beginReading()
        core.learn(PoolFixture().liveset)
        core.learn(AreaReading(number: early, areas: [.blank, .blank, .blank]), now: now)
        #expect(core.role == .surveying(epoch: PoolFixture.epoch, reading: early + 1))
        let late = core.beginReading()
        let found = order("db", host: 1, epoch: PoolFixture.epoch - 1)
        core.learn(AreaReading(number: late, areas: [.blank, other(found), .blank]), now: now)
        #expect(core.role == .takingOver(epoch: PoolFixture.epoch))
        turn(&core)
        let written = core.nextWrite()?.payload.master
        #expect(written?.vm("db") != nil)
        #expect(written?.version == RecordVersion(epoch: PoolFixture.epoch, sequence: 1))
        #expect(written?.master == 0)
    }

    @Test("nothing is decided before the record is written to the host's area and acknowledged")
    func acknowledged() {
        var core = core()
        core.learn(PoolFixture().liveset)
        let request = HostRequest(
            id: "a",
            by: "me",
            kind: Registration.sample(name: "db", memoryMiB: 1, definition: "x")
        )
        _ = core.ask(request)
        let number = core.beginReading()
        core.learn(AreaReading(number: number, areas: [.blank, .blank, .blank]), now: now)
        turn(&core)
        let first = core.nextWrite()
        #expect(first?.payload.master?.vms.isEmpty == true)
        turn(&core)
        #expect(core.consumeJournal().isEmpty)
        core.writeEnded(succeeded: false)
        turn(&core)
        #expect(core.consumeJournal().isEmpty)
        #expect(core.nextWrite()?.payload.master == first?.payload.master)
        core.writeEnded(succeeded: true)
        #expect(core.role == .acting(epoch: PoolFixture.epoch))
        turn(&core)
        #expect(!core.consumeJournal().isEmpty)
        #expect(core.nextWrite()?.payload.master?.vm("db") != nil)
    }

    @Test("what was composed for a write is never taken back, whatever became of the write")
    func neverTakenBack() throws {
        var core = core()
        core.learn(PoolFixture().liveset)
        var found = order("db", host: 0, epoch: PoolFixture.epoch - 1)
        found.update("db") { ($0.startOrders, $0.preconditions.search) = ([], nil) }
        core.learn(AreaReading(number: core.beginReading(), areas: [.blank, other(found), .blank]), now: now)
        turn(&core)
        #expect(core.nextWrite()?.payload.master?.vm("db")?.startOrders == [])
        core.writeEnded(succeeded: true)
        turn(&core)
        let lost = try #require(core.nextWrite()?.payload.master)
        core.writeEnded(succeeded: false)
        turn(&core)
        let again = try #require(core.nextWrite()?.payload.master)
        #expect(again == lost)
        #expect(again.vm("db")?.startOrders.count == 1)
    }

    @Test("two records of one epoch: the higher sequence wins, and an older one is never adopted again")
    func higherSequence() {
        var core = core()
        var liveset = PoolFixture().liveset
        (liveset.isActingMaster, liveset.master) = (false, 1)
        core.learn(liveset)
        var older = order("db", host: 0)
        var newer = older
        older.version.sequence = 5
        newer.version.sequence = 6
        newer.apply(stop: "db")
        core.learn(
            AreaReading(number: core.beginReading(), areas: [.blank, other(newer), other3(older)]),
            now: now
        )
        #expect(core.orders.seen == newer.version)
        let isIdle = core.actions([]).isEmpty
        #expect(isIdle)
        core.learn(
            AreaReading(number: core.beginReading(), areas: [.blank, .blank, other3(older)]),
            now: now
        )
        #expect(core.orders.seen == newer.version)
    }

    private func other3(_ record: PoolRecord) -> AreaContent {
        .payload(sequence: 1, RecordPayload(report: PoolFixture.report(2), master: record))
    }

    @Test(
        "an order of an old epoch is not carried out once the new one was shown, nor one for another incarnation"
    )
    func oldOrders() {
        var orders = OrderFollower(host: 1, boot: "boot-1", previous: nil)
        var liveset = PoolFixture().liveset
        liveset.own = 1
        orders.learn(liveset)
        orders.learn(order("db", host: 1))
        let count = orders.actions([]).count
        #expect(count == 1)
        liveset.epoch += 1
        orders.learn(liveset)
        let isIdle = orders.actions([]).isEmpty
        #expect(isIdle)
        liveset.epoch -= 1
        orders.learn(liveset)
        let isStillIdle = orders.actions([]).isEmpty
        #expect(isStillIdle, "a late answer of the daemon takes nothing back")

        var reborn = OrderFollower(host: 1, boot: "boot-2", previous: nil)
        liveset.members[1] = 2
        reborn.learn(liveset)
        reborn.learn(order("db", host: 1))
        let isIdleReborn = reborn.actions([]).isEmpty
        #expect(isIdleReborn)
    }

    @Test("a start that has begun goes on in a new view, unless that view disables the pool [ACT-1]")
    func begunStart() throws {
        var orders = OrderFollower(host: 1, boot: "boot-1", previous: nil)
        var liveset = PoolFixture().liveset
        liveset.own = 1
        orders.learn(liveset)
        let record = order("db", host: 1)
        orders.learn(record)
        let orderID = try #require(record.vms.first?.startOrders.first?.orderID)
        let guest = RunningGuest(name: "db", orderID: orderID, state: .starting, memoryMiB: 1, detail: "")
        let listed = [ListedGuest(guest: guest, number: 1)]
        let (first, continued) = (orders.actions([]), orders.actions(listed))
        #expect(continued == first && first.count == 1)
        liveset.epoch += 1
        orders.learn(liveset)
        let (later, unbegun) = (orders.actions(listed), orders.actions([]))
        #expect(later == first && unbegun.isEmpty)
        (liveset.epoch, liveset.poolState) = (liveset.epoch + 1, .disabled)
        orders.learn(liveset)
        let disabled = orders.actions(listed)
        #expect(disabled == [.withdrawStart(vm: guest.id)])
    }

    @Test("a manager that restarts is bound by its own report: finished orders are not carried out again")
    func boundByReport() {
        let record = order("db", host: 1)
        var liveset = PoolFixture().liveset
        liveset.own = 1
        var orders = OrderFollower(host: 1, boot: "boot-1", previous: nil)
        orders.learn(liveset)
        orders.learn(record)
        guard case .start(let guest, let order)? = orders.actions([]).first else {
            Issue.record("no start")
            return
        }
        orders.failed(guest.name, order.orderID, .reported(error: "no"))
        let report = orders.report([], totalMiB: 1, requests: [], beat: 1)
        for (boot, isBound) in [("boot-1", true), ("boot-2", false)] {
            var next = OrderFollower(host: 1, boot: boot, previous: report)
            next.learn(liveset)
            next.learn(record)
            let isIdle = next.actions([]).isEmpty
            #expect(isIdle == isBound)
            #expect(next.seen == record.version)
        }
    }

    @Test("a manager whose own area was lost carries out none of the orders that it finds, and says so")
    func lostArea() {
        let record = order("db", host: 1)
        var liveset = PoolFixture().liveset
        liveset.own = 1
        var orders = OrderFollower(host: 1, boot: "boot-1", previous: nil, hasForgotten: true)
        orders.learn(liveset)
        orders.learn(record)
        let isIdle = orders.actions([]).isEmpty
        #expect(isIdle)
        #expect(orders.results.map(\.outcome) == [.failed])
    }

    @Test("guests of an earlier incarnation are killed, all of them when the host fences itself")
    func leftovers() {
        var liveset = PoolFixture().liveset
        liveset.own = 1
        liveset.members[1] = 3
        var orders = OrderFollower(host: 1, boot: "boot-1", previous: nil)
        orders.learn(liveset)
        let guest = RunningGuest(name: "a", orderID: nil, state: .running, memoryMiB: 1, detail: "")
        let mine = RunningGuest(name: "b", orderID: nil, state: .running, memoryMiB: 1, detail: "")
        let listed = [ListedGuest(guest: guest, number: 2), ListedGuest(guest: mine, number: 3)]
        guard case .kill("a", let why)? = orders.actions(listed).first else {
            Issue.record("not killed")
            return
        }
        #expect(why.contains("last dropped out"))
        let leftoverCount = orders.actions(listed).count
        #expect(leftoverCount == 1)
        liveset.isFencing = true
        orders.learn(liveset)
        let fencedCount = orders.actions(listed).count
        #expect(fencedCount == 2)
    }

    @Test("before the host is a member nothing is started")
    func notMember() {
        var liveset = PoolFixture().liveset
        (liveset.own, liveset.isMember, liveset.phase) = (1, false, .joining)
        var orders = OrderFollower(host: 1, boot: "boot-1", previous: nil)
        orders.learn(liveset)
        orders.learn(order("db", host: 1))
        let isIdle = orders.actions([]).isEmpty
        #expect(isIdle)
    }

    @Test("a manager is silent if its area does not change while this host keeps reading")
    func silence() {
        var core = core()
        func read(at seconds: Double, sequence: UInt64 = 1) -> Set<Int> {
            let reading = AreaReading(
                number: core.beginReading(),
                areas: [.blank, other(nil, sequence: sequence), .blank]
            )
            core.learn(reading, now: now + .seconds(seconds))
            return core.silentHosts
        }
        #expect([0, 10, 20, 21].map { read(at: $0) } == [[], [], [], [1, 2]])
        #expect(read(at: 22, sequence: 2) == [2])
        // The storage was away for all.
        #expect(read(at: 90, sequence: 2) == [2])
    }

    @Test("a host rejoins when its maintenance was ended and forgotten while it was leaving")
    func maintenanceEndsWhileLeaving() {
        var pool = PoolFixture()
        var orders = OrderFollower(host: 0, boot: "b", previous: nil)
        func actions(_ phase: PhaseWord) -> [GuestAction] {
            pool.liveset.phase = phase
            orders.learn(pool.liveset)
            orders.learn(pool.record)
            return orders.actions([])
        }
        pool.record.maintenance = [Maintenance(host: 0, by: "anna", wallSeconds: 0)]
        #expect(actions(.member) == [.leave(by: "anna")])
        pool.record.maintenance = nil
        #expect(actions(.leaving).isEmpty)
        #expect(actions(.left) == [.rejoin])
        // A later leave is the operator's own.
        #expect(actions(.member).isEmpty)
        #expect(actions(.left).isEmpty)
    }
}

extension PoolRecord {
    /// The record with the VM stopped, as the operator's request makes it.
    fileprivate mutating func apply(stop name: String) {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.record = self
        pool.record.version.epoch = PoolFixture.epoch
        pool.ask(.stop(name: name, isForced: false), with: &decider)
        let version = self.version
        self = pool.record
        self.version = version
    }

}
