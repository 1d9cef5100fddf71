import LabPlatform
import SlowSuites
import Testing

@testable import LabWorld

/// Logs and disks as the disk services leave them, without a lab.
private final class WrittenLab {
    let directory: String
    let paths: LabPaths
    private var logs: [String: LabDescriptor] = [:]

    init(_ name: String, guestsAreEmulated: Bool = false) throws {
        directory = "/tmp/holdfast-checker-\(Processes.ownPid)-\(name)"
        paths = LabPaths(root: directory)
        FileTree.removeAll(directory)
        try FileTree.makeDirectory(paths.writeLogs)
        try FileTree.makeDirectory(paths.guestDisks)
        var plan = LabPlan(id: "checker", binaries: "/nowhere", directory: directory)
        plan.guestsAreEmulated = guestsAreEmulated
        try FileTree.write(LabJSON.line(plan), to: paths.plan)
    }

    deinit { FileTree.removeAll(directory) }

    func append(_ text: String, to host: String) throws {
        let log = try logs[host] ?? LabDescriptor(path: paths.writeLog(host), flags: OpenFlags.appendToLog)
        logs[host] = log
        #expect(log.write(text: text))
    }
}

/// VMs that write, move, and now and then do what the checker has to find.
private struct Writers {
    private var random: SeededRandom
    private var clock: Int64 = 1_000_000
    private var vms: [(name: String, host: Int, run: Int, counter: UInt64)]
    private var runCount = 0
    private let guestsAreEmulated: Bool

    struct SeededRandom: RandomNumberGenerator {
        var state: UInt64
        mutating func next() -> UInt64 {
            // xorshift64* (Vigna 2016).
            state ^= state >> 12
            state ^= state << 25
            state ^= state >> 27
            return state &* 0x2545_F491_4F6C_DD1D
        }
    }

    init(seed: UInt64, guestsAreEmulated: Bool) {
        random = SeededRandom(state: seed &* 0x9E37_79B9_7F4A_7C15 | 1)
        self.guestsAreEmulated = guestsAreEmulated
        vms = (0..<3).map { ("vm\($0)", $0, $0, 0) }
        runCount = 3
    }

    /// One line and the host whose log it goes to.
    mutating func next() -> (host: String, line: String) {
        let index = Int.random(in: 0..<vms.count, using: &random)
        if Int.random(in: 0..<40, using: &random) == 0 {
            vms[index].host = Int.random(in: 0..<3, using: &random)
            if !guestsAreEmulated {
                vms[index].run = runCount
                runCount += 1
            }
        }
        let vm = vms[index]
        var (host, run) = (vm.host, vm.run)
        // A second copy, a number left out, a foreign name: seldom, so that most stretches are clean.
        let error = Int.random(in: 0..<300, using: &random)
        if error == 0 { (host, run) = ((host + 1) % 3, guestsAreEmulated ? run : 1000 + run) }
        vms[index].counter += error == 1 ? 2 : 1
        clock += Int64.random(in: 10...2000, using: &random)
        let record = GuestRecord(
            vm: error == 2 ? "stranger" : vm.name,
            host: "lab\(host)",
            boot: "b\(host)",
            run: "r\(run)",
            pid: 1,
            counter: vms[index].counter,
            issued: clock - Int64.random(in: 2...3000, using: &random)
        )
        let line = "\(clock - 1) \(clock) lab\(host) \(vm.name).disk \(record.offset) \(record.text)\n"
        return ("lab\(host)", line)
    }
}

@Suite(
    "A checker that reads on finds exactly what one finds that reads everything",
    .enabled(if: Slow.runs, "\(Slow.reason)")
)
struct CheckerTests {
    /// What does not depend on when it was asked.
    private func verdict(_ report: CheckReport) -> [String] {
        report.findings.map { "\($0.kind) \($0.message)" } + report.runs.map { "\($0)" }
            + ["\(report.writeCount) \(report.unreadableLineCount)"]
    }

    @Test("in pieces of any size, over logs of several hosts, with and without trouble", arguments: 1...12)
    func pieces(seed: UInt64) throws {
        let guestsAreEmulated = seed % 2 == 0
        let lab = try WrittenLab("\(seed)", guestsAreEmulated: guestsAreEmulated)
        var writers = Writers(seed: seed, guestsAreEmulated: guestsAreEmulated)
        let checker = Checker(directory: lab.directory)
        var findingCount = 0
        for piece in 1...25 {
            for _ in 0..<(piece * 7 % 60) {
                let (host, line) = writers.next()
                try lab.append(line, to: host)
            }
            let (partial, whole) = (checker.report(), Checker.report(directory: lab.directory))
            #expect(verdict(partial) == verdict(whole))
            findingCount = whole.findings.count
        }
        #expect(checker.rereadingCount == 0)
        #expect(seed > 4 || findingCount > 0, "this seed was to have trouble, or nothing is compared")
    }

    @Test("a late log line from a VM that has moved makes the checker reread everything")
    func lateLine() throws {
        let lab = try WrittenLab("late")
        func line(_ host: String, _ counter: UInt64, at instant: Int64) -> String {
            let record = GuestRecord(
                vm: "vm",
                host: host,
                boot: "b",
                run: "r-" + host,
                pid: 1,
                counter: counter,
                issued: instant - 2
            )
            return "\(instant - 1) \(instant) \(host) vm.disk \(record.offset) \(record.text)\n"
        }
        let checker = Checker(directory: lab.directory)
        try lab.append(line("lab1", 1, at: 100), to: "lab1")
        try lab.append(line("lab2", 3, at: 300), to: "lab2")
        #expect(checker.report().findings.isEmpty)
        try lab.append(line("lab1", 2, at: 200), to: "lab1")
        #expect(checker.report().findings.isEmpty)
        #expect(checker.rereadingCount == 1)
        try lab.append(line("lab1", 3, at: 400), to: "lab1")
        #expect(checker.report().findings.map(\.kind).contains(.twoWriters))
        #expect(verdict(checker.report()) == verdict(Checker.report(directory: lab.directory)))
    }

    @Test("half a line counts once it is whole, and what is no write is counted")
    func lines() throws {
        let lab = try WrittenLab("lines")
        let checker = Checker(directory: lab.directory)
        let record = GuestRecord(
            vm: "vm",
            host: "lab1",
            boot: "b",
            run: "r",
            pid: 1,
            counter: 1,
            issued: 8
        )
        try lab.append("9 10 lab1 vm.disk 512 ", to: "lab1")
        #expect(checker.report().writeCount == 0)
        try lab.append(record.text + "\n", to: "lab1")
        #expect(checker.report().writeCount == 1)
        #expect(checker.report().isClean)
        try lab.append("nonsense\n\n", to: "lab1")
        #expect(checker.report().unreadableLineCount == 2)
        #expect(checker.report().isInDoubt)
    }
}
