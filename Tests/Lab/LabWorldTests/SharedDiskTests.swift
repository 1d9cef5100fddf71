import LabPlatform
import Testing

@testable import LabWorld

/// The lab's own programs, which lie beside the tests.
enum Programs {
    static var directory: String {
        let program = FileTree.link("/proc/self/exe") ?? ""
        for argument in CommandLine.arguments + [program] {
            guard let slash = argument.lastIndex(of: "/") else { continue }
            let directory = String(argument[..<slash])
            for candidate in [directory, directory + "/../../..", directory + "/.."]
            where FileTree.isExecutable(candidate + "/holdfast-lab-host") {
                return candidate
            }
        }
        return ""
    }

    static var canServe: Bool {
        Processes.isRoot && FileTree.exists("/dev/fuse")
            && FileTree.isExecutable(directory + "/holdfast-lab-host")
    }
}

/// A lab without daemons: disks and hardware only.
final class DiskLab {
    let plan: LabPlan
    var benches: [BenchProcess] = []

    init(_ id: String) throws {
        var plan = LabPlan(
            id: id,
            binaries: Programs.directory,
            directory: "/tmp/holdfast-lab-test-\(Processes.ownPid)-\(id)"
        )
        plan.hostCount = 2
        // A plain directory stands in for it.
        plan.cgroup = plan.directory
        self.plan = plan
        try LabDirectory.make(plan)
        for name in plan.hostNames {
            try FileTree.write("boot-of-\(name)\n", to: plan.directory + "/\(name)/boot_id")
        }
    }

    func bench(_ role: String, _ host: String) throws -> BenchProcess {
        let bench = try BenchProcess(
            "\(role) of \(host)",
            program: plan.binaries + "/holdfast-lab-host",
            arguments: [role, plan.directory, host],
            cgroup: nil,
            log: plan.directory + "/bench.log"
        )
        benches.append(bench)
        return bench
    }

    /// Waits for an event, for up to a minute.
    func wait(until isSo: () -> Bool) {
        for _ in 0..<1200 {
            if isSo() { return }
            LabPoller.wait(for: 50)
        }
        Issue.record("the disk service has not done it within a minute")
    }

    func waitForWrite(through host: String) {
        let log = LabPaths(root: plan.directory).writeLog(host)
        let before = FileTree.text(log)
        wait { FileTree.text(log) != before }
    }

    func guest(_ host: String) throws -> Int32 {
        try Processes.start(
            ProgramStart(plan.binaries + "/holdfast-lab-guest", ["vm-web", plan.directory + "/" + host])
        )
    }

    func end(_ guest: Int32) {
        Processes.askToEnd(guest)
        _ = Processes.waitForEnd(of: guest)
    }

    deinit {
        for bench in benches {
            bench.finish()
            _ = Processes.waitForEnd(of: bench.pid)
        }
        LabCleanup.sweep(directory: plan.directory, keepsDirectory: false)
    }
}

@Suite(
    "The shared disk and the guests of the lab, as processes",
    .enabled(if: Programs.canServe),
    .serialized
)
struct SharedDiskTests {
    @Test("two writers that run at once are caught, by the services' logs alone")
    func concurrentWritersAreCaught() throws {
        let lab = try DiskLab("two")
        _ = try lab.bench("disk", "lab1")
        _ = try lab.bench("disk", "lab2")
        let guests = [try lab.guest("lab1"), try lab.guest("lab2")]
        for host in ["lab1", "lab2", "lab1", "lab2"] { lab.waitForWrite(through: host) }
        for guest in guests { lab.end(guest) }
        let report = Checker.report(directory: lab.plan.directory)
        #expect(!report.isClean)
        #expect(report.findings.contains { $0.kind == .twoWriters })
    }

    @Test("one writer after the other is clean, and goes on counting where the first ended")
    func handover() throws {
        let lab = try DiskLab("one")
        _ = try lab.bench("disk", "lab1")
        _ = try lab.bench("disk", "lab2")
        for host in ["lab1", "lab2"] {
            let guest = try lab.guest(host)
            lab.waitForWrite(through: host)
            lab.end(guest)
        }
        let report = Checker.report(directory: lab.plan.directory)
        #expect(report.isClean, "\(report.findings)")
        #expect(report.runs.map(\.host) == ["lab1", "lab2"])
        #expect(report.runs.count == 2 && report.runs[1].firstCounter == report.runs[0].lastCounter + 1)
    }

    @Test("a stalled path holds every write back and lands it when it is healed; a dropped one never lands")
    func stall() throws {
        let lab = try DiskLab("stall")
        let disk = try lab.bench("disk", "lab1")
        #expect(disk.command("stalled") == "ok 0")
        let guest = try lab.guest("lab1")
        lab.wait { disk.command("stalled") == "ok 1" }
        #expect(Checker.report(directory: lab.plan.directory).writeCount == 0)
        #expect(disk.command("heal in-order")?.hasPrefix("ok") == true)
        lab.waitForWrite(through: "lab1")
        #expect(Checker.report(directory: lab.plan.directory).writeCount > 0)
        lab.wait { disk.command("stalled") == "ok 1" }
        let before = Checker.report(directory: lab.plan.directory).writeCount
        Processes.end(guest)
        #expect(disk.command("drop") == "ok 0")
        _ = Processes.waitForEnd(of: guest)
        #expect(disk.command("healthy") == "ok 0")
        #expect(Checker.report(directory: lab.plan.directory).writeCount == before)
    }
}
