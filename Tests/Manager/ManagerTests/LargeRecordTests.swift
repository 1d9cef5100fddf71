import FailoverPlanner
import FoundationEssentials
import ManagerAPI
import PoolModel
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
            var request = Registration(name: "vm\(index)", memoryMiB: 1, definition: definition(index))
            (request.spec.priority, request.spec.order) = (.restart, index % 7)
            backup.vms.append(request)
        }
        pool.budget = RecordBudget(bytes: 768 << 10) { LZ4Block.compress($0).count }
        #expect(pool.ask(.restore(backup), with: &decider)?.isAccepted == true)
        pool.record.settings.parallelStarts = 1000
        for _ in 0..<16 {
            for host in 0..<3 { pool.reports[host]?.seen = pool.record.version }
            pool.decide(&decider)
            pool.obey()
        }
        #expect(pool.record.vms.filter { $0.startOrders.first?.isRunning == true }.count == 1001)
        let payload = RecordPayload(report: pool.reports[0] ?? PoolFixture.report(0), master: pool.record)
        let bytes = try payload.encoded()
        #expect(bytes.count < 1 << 20, "\(bytes.count) bytes")
        #expect(try RecordPayload(decoding: bytes, of: 0, hostCount: 3) == payload)
        #expect(throws: RecordPayloadError.self) {
            try RecordPayload(decoding: Array(bytes.dropLast(7)), of: 0, hostCount: 3)
        }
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
        fresh.ask(.restore(backup), with: &next)
        fresh.reports[0]?.seen = fresh.record.version
        fresh.reports[2]?.seen = fresh.record.version
        fresh.decide(&next)
        #expect(fresh.place("db") == nil)
        #expect(fresh.record.vm("db")?.note.contains("waiting for lab2") == true)
        fresh.run("db", on: 1, by: StartOrderID(epoch: 3, number: 9))
        fresh.decide(&next)
        #expect(fresh.place("db") == 1)
        #expect(fresh.startOrder("db")?.cause == .found)
        #expect(fresh.record.restoredIn == nil)
    }
}
