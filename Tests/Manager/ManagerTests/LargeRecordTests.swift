import FailoverPlanner
import FoundationEssentials
import ManagerAPI
import PoolModel
import RecordStorage
import RuntimeFakes
import SlowSuites
import Testing

@testable import ManagerCore
@testable import ManagerRuntime

@Suite("The record of a large pool", .enabled(if: Slow.runs, "\(Slow.reason)"))
struct LargeRecordTests {
    /// A definition as long as a small libvirt domain, much like the others and never the same.
    private func definition(_ index: Int) -> String {
        let id = ContentHash.of("\(index)")
        return "<domain type='kvm'><name>vm\(index)</name><uuid>\(id)</uuid>"
            + String(repeating: "<feature policy='require' name='flag'/>", count: 50)
            + "<mac address='\(id.prefix(12))'/><source file='/srv/\(id).qcow2'/></domain>"
    }

    @Test("a thousand VMs with definitions come in from a backup and fit into one copy of an area")
    func thousand() throws {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("first", with: &decider)
        var backup = PoolBackup(pool.record)
        for index in 0..<1000 {
            var request = Registration.sample(name: "vm\(index)", memoryMiB: 1, definition: definition(index))
            (request.spec.priority, request.spec.order) = (.restart, index % 7)
            backup.vms.append(request)
        }
        pool.budget = RecordBudget(bytes: 768 << 10) { LibraryCoding().compress($0).count }
        #expect(pool.ask(backup, with: &decider)?.isAccepted == true)

        for _ in 0..<16 {
            for host in 0..<3 { pool.reports[host]?.seen = pool.record.version }
            pool.decide(&decider)
            pool.obey()
        }
        #expect(pool.record.vms.filter { $0.startOrders.first?.isRunning == true }.count == 1001)
        let payload = RecordPayload(report: pool.reports[0] ?? PoolFixture.report(0), master: pool.record)
        let statefile = try TemporaryStatefile(copyKiB: 256)
        try statefile.medium("lab1").write(payload)
        #expect(try statefile.medium("lab2").readAreas()[0].payload?.master == pool.record)
    }

    @Test(
        "10,000 libvirt VMs of 64 hosts fit on 256 MiB; one change costs a few pages, and all can change at once"
    )
    func tenThousand() throws {
        let bench = try AreaBench(mebibytes: 256)
        var pool = SamplePool(vms: 10_000, hosts: 64)
        let times = pool.record.vms.map { ($0.uuid, 1_790_000_000 + Int64(pool.below(900_000))) }
        pool.report.hypervisor?.inspection.proofs = TestFailoverTimes(Dictionary(uniqueKeysWithValues: times))
        let (writer, reader) = (bench.areas(of: 0), bench.areas(of: 1))
        _ = try writer.write(pool.payload())
        let room = writer.budget.capacity(for: pool.record)
        print(
            "10,000 VMs: \(bench.writtenBytes) bytes, \(writer.budget.stored.bytes) for definitions; \(room)"
        )
        #expect(room.vmLimit > 10_000 && room.warning?.contains("holdfast statefile move") == true)
        #expect(writer.budget.stored.bytes <= 10_000 * RecordCapacity.usualDefinitionBytes)
        _ = try reader.read(ReadingScope(), rowCount: 1)
        (bench.writtenBytes, bench.readBytes) = (0, 0)
        for index in 0..<10 {
            pool.restart(pool.record.vms[index * 999].name)
            _ = try (writer.write(pool.payload()), reader.read(ReadingScope(), rowCount: 1))
        }
        #expect(bench.writtenBytes <= 10 * 8192 && bench.readBytes <= 10 * 65536)
        while pool.record.vms.count < room.vmLimit { pool.add() }
        for _ in 0..<2 {
            for vm in pool.record.vms { pool.restart(vm.name) }
            _ = try writer.write(pool.payload())
        }
        let isSame = try reader.read(ReadingScope(), rowCount: 1)[0].payload?.master == pool.record
        #expect(isSame)
    }

    @Test("a full record takes no further VM, and still takes a VM's larger definition")
    func full() {
        var (pool, decider) = (PoolFixture(), RestartDecider())
        pool.budget = RecordBudget(bytes: 8000)
        let answers = (0..<40).map {
            pool.ask(
                Registration.sample(name: "vm\($0)", memoryMiB: 1, definition: "\($0)"),
                with: &decider
            )
        }
        #expect(answers[39]?.isAccepted == false && answers[39]?.text.contains("--record-size") == true)
        let text = String(repeating: "x", count: 900)
        var home = HypervisorReport()
        home.edits = [NewDefinition(text: text, basedOn: ContentHash.of("0"), needs: GuestNeeds(uuid: "vm0"))]
        pool.record.update("vm0") { $0.ownership.home = Home(host: 0, token: Home.found) }
        pool.reports[0]?.hypervisor = home
        pool.decide(&decider)
        #expect(pool.record.vm("vm0").flatMap(pool.record.definition) == text)
    }

    @Test("VMs of a backup are not started before every live host has said what it runs")
    func restoredCarefully() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", host: 1, with: &decider)
        let backup = PoolBackup(pool.record)
        var fresh = PoolFixture()
        var next = RestartDecider()
        // lab2 runs it still, and its manager is slow to say so.
        fresh.reports[1]?.seen = .zero
        fresh.ask(backup, with: &next)
        fresh.reports[0]?.seen = fresh.record.version
        fresh.reports[2]?.seen = fresh.record.version
        fresh.decide(&next)
        #expect(fresh.place("db") == nil)
        #expect(fresh.record.vm("db")?.wait?.details["hosts"] == "lab2")
        fresh.run("db", on: 1, by: StartOrderID(epoch: 3, number: 9))
        fresh.decide(&next)
        #expect(fresh.place("db") == 1)
        #expect(fresh.startOrder("db")?.cause == .found)
        #expect(fresh.record.restoredIn == nil)
    }
}
