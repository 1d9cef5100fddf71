import DaemonAPI
import FailoverPlanner
import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("Protection rests on standby checks that have passed")
struct StandbyTests {
    /// A VM on lab1 and on the bridge br0; every host has passed its checks, and hears the others.
    private func healthy(hosts: Int = 3) -> RunningPool {
        var lab = RunningPool(hosts: hosts, ["db": (0, 100)])
        lab.needs("db") { $0.networks = ["br0"] }
        for host in 0..<hosts {
            lab.pool.check(on: host)
            probe(&lab, from: host, full: Array(0..<hosts))
        }
        return lab
    }

    private func probe(
        _ lab: inout RunningPool,
        from host: Int,
        full: [Int],
        small: [Int] = [],
        isSettled: Bool = true
    ) {
        func mask(_ rows: [Int]) -> UInt64 { rows.reduce(0) { $0 | 1 << UInt64($1) } }
        lab.pool.reports[host]?.hypervisor?.standby.segments["br0"] = .probed(
            full: mask(full),
            small: mask(full + small),
            isSettled: isSettled
        )
    }

    /// The verdict on the VM, the code of its condition, and the codes of the first standby's reasons.
    private func verdict(_ lab: RunningPool) throws -> (Protection?, Condition.Code?, [String]) {
        let (judge, vm) = (ProtectionJudge(lab.pool.transaction), try #require(lab.pool.record.vm("db")))
        let row = try #require(judge.row(of: 1, for: vm))
        let reasons = ([row.ineligible] + row.checks.map(\.reason)).compactMap { $0?.code }
        return (judge.verdict(on: vm)?.protection, judge.condition(of: vm)?.code, reasons)
    }

    @Test("a host that has said nothing about its checks has passed none")
    func silence() throws {
        let lab = RunningPool(hosts: 2, ["db": (0, 100)])
        #expect(try verdict(lab) == (.unverified, .vmUnverified, ["pending", "pending", "pending"]))
        #expect(try verdict(healthy(hosts: 2)) == (.protected, nil, []))
    }

    @Test("a pass ends with the host's incarnation, with its manager, and does not cover a later VM")
    func expiry() throws {
        var lab = healthy(hosts: 2)
        lab.pool.liveset.members[1] = 2
        #expect(try verdict(lab).0 == .unverified)
        lab = healthy(hosts: 2)
        lab.pool.silent = [1]
        #expect(try verdict(lab).0 == .unverified)
        lab = healthy(hosts: 2)
        lab.pool.record.update("db") { [next = lab.pool.record.version.next] in $0.desired.since = next }
        #expect(try verdict(lab).0 == .unverified)
    }

    @Test("one host must pass all four checks; passes on different hosts do not add up")
    func allFour() throws {
        var lab = healthy()
        lab.pool.reports[1]?.hypervisor?.standby.testDomain = .failed(.cannotStartDomains(error: "no log"))
        #expect(try verdict(lab) == (.protected, nil, ["cannot-start-domains"]))
        lab.pool.reports[2]?.hypervisor?.standby.segments["br0"] = .overdue
        #expect(try verdict(lab).0 == .unverified)
        probe(&lab, from: 2, full: [1])
        #expect(try verdict(lab) == (.atRisk, .vmAtRisk, ["cannot-start-domains"]))
    }

    @Test("a VM without memory elsewhere is at risk, and the pool's own condition reports that")
    func capacity() throws {
        var lab = healthy(hosts: 2)
        lab.pool.reports[1]?.totalMiB = 99
        #expect(try verdict(lab) == (.atRisk, nil, ["memory"]))
    }

    @Test("the network check needs frames of the full size in both directions, and time before it fails")
    func network() throws {
        var lab = healthy(hosts: 2)
        probe(&lab, from: 0, full: [], small: [1])
        #expect(try verdict(lab).2 == ["smaller-mtu"])
        probe(&lab, from: 0, full: [1])
        probe(&lab, from: 1, full: [])
        #expect(try verdict(lab).2 == ["other-segment"])
        probe(&lab, from: 1, full: [], isSettled: false)
        #expect(try verdict(lab).2 == ["pending"])
        lab.pool.reports[1]?.hypervisor?.standby.segments["br0"] = .off
        #expect(try verdict(lab).0 == .protected)
    }

    @Test("a host with a failed check gets the VM if the host that has passed is full")
    func lastChoice() {
        var lab = healthy()
        lab.pool.reports[1]?.hypervisor?.standby.testDomain = .failed(.cannotStartDomains(error: "no log"))
        var full = lab
        lab.lose(0)
        #expect(lab.pool.place("db") == 2)
        full.pool.reports[2]?.totalMiB = 99
        full.lose(0)
        #expect(full.pool.place("db") == 1)
    }

    @Test("a host with a failed check does not get the VM only because it reports first")
    func firstToReport() {
        var lab = healthy()
        lab.pool.reports[1]?.hypervisor?.standby.testDomain = .failed(.cannotStartDomains(error: "no log"))
        let late = lab.pool.reports[2]
        lab.pool.remove(0)
        lab.pool.certify(0)
        (lab.pool.reports[2], lab.decider) = (late, lab.decider.inNextView)
        lab.wait(1)
        #expect(lab.pool.place("db") == nil)
        lab.pool.reports[2]?.epoch = lab.pool.liveset.epoch
        lab.wait(1)
        #expect(lab.pool.place("db") == 2)
    }

    @Test("VMs that must run together are at risk, and are tried, if each has failed on another host")
    func group() throws {
        var lab = RunningPool(["db": (0, 100), "web": (0, 100)])
        lab.require(.together, "db", "web")
        lab.pool.check(on: 1, "db") { $0.network = .failed(.missingFilter(filter: "a")) }
        lab.pool.check(on: 2, "web") { $0.network = .failed(.missingFilter(filter: "b")) }
        #expect(try verdict(lab).0 == .atRisk)
        lab.lose(0)
        #expect(lab.pool.place("db") != nil && lab.pool.place("db") == lab.pool.place("web"))
    }

    @Test("a failed probe forbids no migration")
    func migration() {
        var lab = healthy(hosts: 2)
        probe(&lab, from: 1, full: [])
        #expect(lab.ask(MigrateRequest(name: "db", host: 1)) == nil)
    }

    @Test("a wrong disk forbids the migration and the start, until the operator forces the start")
    func wrongDisk() {
        var lab = healthy(hosts: 2)
        lab.pool.check(on: 1, "db") { $0.disks = .failed(.otherFile(disk: "/srv/db", kind: "file")) }
        #expect(lab.ask(MigrateRequest(name: "db", host: 1))?.contains("/srv/db") == true)
        lab.lose(0)
        #expect(lab.pool.status("db")?.reason.details["host.lab2"] == "other-file")
        lab.pool.record.update("db") { $0.preconditions.overrides = StartOverrides(trustsRecord: true) }
        lab.wait(1)
        #expect(lab.pool.place("db") == 1)
    }

    @Test("an image that changes delays the VM, and does not steer it to a host that has not noticed")
    func restore() throws {
        var lab = healthy()
        let uuid = lab.pool.record.vm("db")?.uuid ?? ""
        lab.inspect(1) { $0.changingImages = [uuid: "/srv/db"] }
        #expect(try verdict(lab).0 == .protected)
        lab.lose(0)
        #expect(lab.pool.record.vm("db")?.wait == .imageChanging(disk: "/srv/db"))
        lab.inspect(1) { $0.changingImages = nil }
        lab.wait(1)
        #expect(lab.pool.place("db") != nil)
    }

    @Test("a reason has a code, its values by name, and a message")
    func reasons() {
        let reason = WaitReason.cannotMigrate(cause: .unlistedDisk(disk: "a", images: ["b", "c"])).reason
        #expect(reason.code == "cannot-migrate" && reason.message.hasPrefix("its emulator writes to b, c"))
        #expect(reason.details == ["cause": "unlisted-disk", "disk": "a", "images": "b,c"])
        #expect(HostObstacle.staleFirmware(path: "p", directory: nil).details == ["path": "p"])
        #expect(VMStatus.off.details.isEmpty)
    }

    @Test("an error becomes one line, and a long one keeps its end")
    func errors() {
        #expect("failed:\r\n\tno ROM\n".singleLine() == "failed: no ROM")
        let line = (String(repeating: "noise\n", count: 200) + "the cause").singleLine()
        #expect(line.count <= 400 && line.hasSuffix("the cause"))
    }
}
