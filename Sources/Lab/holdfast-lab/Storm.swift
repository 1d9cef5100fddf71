import ArgumentParser
import LabPlatform
import LabWorld

struct Storm: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Inject random faults into a pool, repair each one, and wait for the pool to recover.",
        discussion: """
            The seed is printed first. The same seed gives the same faults. An independent checker runs after each \
            fault. Two in five faults test the state that a host inherits across restarts: a clone, a lost state \
            directory, changed timing or a paused program. One in six strikes while the pool is being changed. \
            If a VM runs twice or the pool does not recover, the \
            storm stops and keeps the lab's folder.

            Example: sudo holdfast-lab storm --faults 50 --seed 7 --hosts 3 --profile fast
            """
    )

    @OptionGroup var options: LabOptions

    @Option(help: "How many faults.")
    var faults = 50

    @Option(help: "The random seed. If omitted, one is chosen and printed.")
    var seed: UInt64?

    @Option(help: "Seconds that the pool may take to recover after each repair, plus Tm where it must wait.")
    var timeout = 90.0

    @Option(
        help: "Run this many VMs, with mixed priorities and orders, instead of the demo's three."
    )
    var vms: Int?

    @Flag(help: "Change the pool during every fault: its hosts, addresses, key or settings.")
    var changes = false

    @Flag(help: "Move VMs and put hosts into maintenance during the faults.")
    var moves = false

    @Flag(
        name: .customLong("without-vms"),
        help: "Run without VMs. The checker then has nothing to check."
    )
    var withoutVMs = false

    @Flag(help: "Print every event of the hosts as well.")
    var verbose = false

    @Flag(help: "Print one JSON line per fault.")
    var json = false

    @Flag(help: "Keep the lab's folder even if all checks pass.")
    var keep = false

    @Option(
        parsing: .upToNextOption,
        help:
            "Use the running lab, and let the calling test play these faults over a pipe (docs/internals/lab.md)."
    )
    var callerFaults: [String] = []

    func run() throws {
        let seed = seed ?? UInt64.random(in: 1...999_999)
        var failures: [String] = []
        var isInDoubt = false
        try LabRun.guarded { interrupt throws(LabError) in
            guard callerFaults.isEmpty else {
                (failures, isInDoubt) = try playWithCaller(seed: seed, interrupt: interrupt)
                return
            }
            var plan = try options.plan()
            if withoutVMs { plan.guests = [] }
            if let vms { plan.guests = StormMoves.guests(vms) }
            Terminal.say("seed \(seed): \(command(seed))")
            Terminal.say(LabWords.limits(plan))
            let session = try LabSession.up(plan, isLeashed: true)
            var keepsFolder = true
            defer { session.down(keepsFolder: keepsFolder) }
            let drill = LabDrill(session, interrupt: interrupt, style: verbose ? .text : .quiet)
            let usual = ["vm-db": "lab1", "vm-web": "lab2", "vm-batch": "lab\(plan.hostCount)"]
            try drill.judged { () throws(LabError) in
                try drill.form(home: vms == nil ? usual : [:])
                try play(drill, StormFaults(seed: seed, plan: plan, onlyChanges: changes), seed: seed)
            }
            (failures, isInDoubt) = (drill.failures, drill.isInDoubt)
            keepsFolder = keep || !failures.isEmpty
            if !failures.isEmpty { Terminal.say("the lab's folder is kept: \(plan.directory)") }
        }
        guard failures.isEmpty else {
            for failure in failures { Terminal.say("  ✗ \(failure)") }
            Terminal.say("to reproduce: \(callerFaults.isEmpty ? command(seed) : "seed \(seed)")")
            throw BadEnd.code(isInDoubt: isInDoubt)
        }
        Terminal.say("\(faults) faults, 0 double writers, the pool recovered after each (seed \(seed))")
    }

    /// Plays the storm on a lab that is up, and leaves it up.
    private func playWithCaller(seed: UInt64, interrupt: Interrupt) throws(LabError) -> ([String], Bool) {
        Terminal.say("seed \(seed)")
        let drill = LabDrill(try options.choice.session(), interrupt: interrupt, style: .quiet)
        // The caller's libvirt guests have disks of their own.
        drill.expectsWrites = drill.plan.driver == .process
        let caller = StormCaller(faults: callerFaults, seed: seed)
        try drill.judged { () throws(LabError) in
            try caller.check(drill)
            try play(
                drill,
                StormFaults(seed: seed, plan: drill.plan, onlyChanges: false),
                seed: seed,
                caller: caller
            )
        }
        return (drill.failures, drill.isInDoubt)
    }

    /// The command line that reproduces this storm.
    private func command(_ seed: UInt64) -> String {
        "holdfast-lab storm --faults \(faults) --seed \(seed) \(options.words)"
            + (withoutVMs ? " --without-vms" : "") + (vms.map { " --vms \($0)" } ?? "")
            + (moves ? " --moves" : "") + (changes ? " --changes" : "")
    }

    private struct Line: Encodable {
        var number: Int
        var fault: String
        var isWhole: Bool
        var wholeAfterSeconds: Double
        var writes: Int
        var failures: [String]
    }

    private func play(_ drill: LabDrill, _ drawn: StormFaults, seed: UInt64, caller: StormCaller? = nil)
        throws(LabError)
    {
        var drawn = drawn
        for fault in drawn.clockRates() where caller == nil {
            try drill.session.apply(fault)
            Terminal.say(fault.sentence)
        }
        var stirring = StormMoves(seed: seed, plan: drill.plan)
        for number in 1...max(1, faults) {
            let before = bootCounts(drill)
            let blow = try caller?.strike(drill) ?? drawn.next()
            // Maintenance of a host could not be ended while a change has taken that host away.
            if moves, blow.change == nil { try stirring.begin(drill) }
            drill.timeline.begin("fault \(number) of \(faults): \(blow.sentence)")
            let waits = blow.mayWaitForMajorityLease(hostCount: drill.plan.hostCount)
            let timeout = timeout + (waits ? drill.watch.majorityLeaseSeconds : 0) + blow.changeSeconds
            let runs = runsToKeep(during: blow, drill)
            try blow.change?.begin(drill)
            for fault in blow.faults { strike(fault, drill) }
            try drill.watch(seconds: blow.seconds)
            let mended = drill.timeline.elapsed
            try drill.session.apply(.heal)
            try stirring.end(drill)
            try caller?.check(drill)
            // The caller checks its own VMs. Only it can ask a stand-in for XAPI whether the pool is whole.
            let vms = caller == nil ? drill.plan.guests : []
            var isWhole = true
            if drill.plan.xapiStandIn == nil {
                isWhole = try drill.waitUntilWhole(seconds: timeout, vms: vms)
            }
            let took = drill.timeline.elapsed - mended
            if !isWhole {
                let missing = drill.watch.obstacles(vms: vms).joined(separator: "; ")
                drill.fail(
                    "fault \(number) (\(blow.sentence)): not healthy \(Timeline.short(timeout)) after "
                        + "the repair: \(missing)"
                )
            }
            judgeEnds(of: blow, number, before: before, drill)
            for (vm, run) in runs where drill.watch.lastRun[vm] != run {
                drill.fail("fault \(number) (\(blow.sentence)): \(vm) was restarted without need")
            }
            if isWhole, !vms.isEmpty { try judgeLedger(number, drill) }
            let report = drill.askChecker(says: false)
            show(
                Line(
                    number: number,
                    fault: blow.sentence,
                    isWhole: isWhole,
                    wholeAfterSeconds: took,
                    writes: report.writeCount,
                    failures: drill.failures
                )
            )
            if !drill.failures.isEmpty { return }
        }
    }

    /// The runs of the VMs that neither a change of the pool nor its fault may restart.
    private func runsToKeep(during blow: Blow, _ drill: LabDrill) -> [String: String] {
        guard blow.change != nil, !moves, let mayEnd = blow.mayEndOnly else { return [:] }
        return drill.watch.lastRun.filter { vm, _ in
            !mayEnd.contains { "lab\($0)" == drill.watch.writer(of: vm)?.host }
        }
    }

    /// Checks that the ledger explains where each VM runs.
    private func judgeLedger(_ number: Int, _ drill: LabDrill) throws(LabError) {
        var problems = ["no master returned the ledger"]
        // A moving VM appears in the ledger a moment before it writes on its new host.
        _ = try drill.wait(seconds: 10) {
            guard let ledger = drill.watch.actingMaster?.ledger(since: 0) else { return false }
            problems = LedgerCheck.unexplained(drill.watch.running, ledger)
            return problems.isEmpty
        }
        for problem in problems { drill.fail("fault \(number): \(problem)") }
    }

    private func bootCounts(_ drill: LabDrill) -> [Int] {
        // Clones come after the hosts.
        drill.watch.hardware?.hosts.prefix(drill.plan.hostCount).map(\.bootCount) ?? []
    }

    /// Checks that a single fault reset only the hosts that it hit.
    private func judgeEnds(of blow: Blow, _ number: Int, before: [Int], _ drill: LabDrill) {
        guard let mayEnd = blow.mayEnd(hostCount: drill.plan.hostCount) else { return }
        let ended = zip(before, bootCounts(drill)).enumerated().filter { $0.element.1 > $0.element.0 }.map {
            $0.offset + 1
        }
        let isMeant = if case .powerOff? = blow.faults.first { true } else { blow.mayEndOnly != nil }
        guard !Set(ended).isSubset(of: mayEnd) || (ended.count > 1 && !isMeant) else { return }
        let names = ended.map { "lab\($0)" }.joined(separator: ", ")
        drill.fail(
            "fault \(number) (\(blow.sentence)): it reset \(names), which a single fault must not do"
        )
    }

    /// Applies the fault, or skips it if it is impossible (for example, its target is not running).
    private func strike(_ fault: LabFault, _ drill: LabDrill) {
        do {
            try drill.session.apply(fault)
        } catch {
            if verbose { Terminal.say("  (\(fault.sentence): \(error))") }
        }
    }

    private func show(_ line: Line) {
        if json { return Terminal.say(LabJSON.line(line)) }
        let mark = line.failures.isEmpty ? "✓" : "✗"
        let number = String(repeating: " ", count: line.number < 10 ? 1 : 0) + "\(line.number)"
        Terminal.say(
            "\(mark) \(number)  \(line.fault); recovered after \(Timeline.short(line.wholeAfterSeconds)), "
                + "\(line.writes) writes checked"
        )
    }
}
