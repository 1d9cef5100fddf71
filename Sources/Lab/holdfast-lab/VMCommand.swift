import ArgumentParser
import LabPlatform
import LabWorld

/// `holdfast-lab vm`: hosts that are virtual machines, with kernels that really reset.
struct VMCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vm",
        abstract: "Put a pool of virtual machines through resets, hangs and panics of real kernels.",
        discussion: """
            Each host is an emulated machine (QEMU, without KVM) with one of Debian's kernels, the real programs, a \
            statefile on a shared disk or on a real iSCSI or NFS server, and a watchdog: softdog with the cloud \
            kernel, an i6300esb card with the full one. After each trial the pool has to become whole again, and the \
            guests' disks are checked. scripts/install-vm-deps.sh fetches what is needed. Exit status 75: something \
            was late, and this computer is too busy to emulate VMs in time.

            Example: sudo holdfast-lab vm --trial sysrq --trial daemon-killed
            """
    )

    @OptionGroup var choice: LabChoice

    @Option(help: "The kernel, and with it the watchdog: cloud (softdog) or full (i6300esb).")
    var kernel: VMKernel.Kind = .cloud

    @Option(help: "How many hosts, 2 to 4.")
    var hosts = 3

    @Option(help: "The statefile on a block device that all share (file) or on a real server (iscsi, nfs).")
    var statefile: LabStatefile = .file

    @Option(help: "Timing: fast, default or conservative. Emulation is too slow for fast on a busy computer.")
    var profile = "default"

    @Option(
        name: .customLong("trial"),
        help: "Only this trial (may be given more than once; they are played in this order)."
    )
    var trials: [String] = []

    @Flag(help: "Go on without waiting until the pool is whole again; it has to be at the end.")
    var hurry = false

    @Option(help: "The folder with holdfastd, holdfast-manager and the others (usual: this program's own).")
    var binaries: String?

    @Flag(help: "The VMs count time by what they executed: for figures on a busy computer.")
    var steadyClocks = false

    @Flag(help: "The watchdog cannot be stopped once it counts, as drivers do with nowayout=1.")
    var nowayout = false

    @Flag(help: "Print one JSON line a trial.")
    var json = false

    @Flag(help: "Keep the lab's folder also when all went well.")
    var keep = false

    private func plan() throws(LabError) -> VMPlan {
        let folder = if let binaries { binaries } else { try LabOptions.ownFolder() }
        var lab = LabPlan(id: choice.id, binaries: folder, directory: choice.directory)
        lab.hostCount = hosts
        lab.profile = profile
        lab.onStorageLoss = "fence"
        lab.statefile = statefile
        var plan = VMPlan(lab: lab, kernel: kernel)
        plan.cagedHost = hosts > 2 ? hosts : nil
        plan.hasSteadyClocks = steadyClocks
        plan.hasNoWayOut = nowayout
        return plan
    }

    func run() throws {
        var isWell = false
        var isInDoubt = false
        var isSlow = false
        try LabRun.guarded { interrupt throws(LabError) in
            let plan = try plan()
            let drill = try VMDrill(plan, interrupt: interrupt)
            var keepsFolder = true
            defer { drill.pool.down(keepsFolder: keepsFolder) }
            let chosen = try chosenTrials(drill)
            do throws(LabError) {
                isWell = try play(chosen, drill)
            } catch {
                if error.description == Interrupt.sentence { throw error }
                Terminal.complain("holdfast-lab: \(error)")
            }
            // Whatever ended it: a machine that ran twice is never taken for something that was only late.
            isInDoubt = Checker.report(directory: plan.lab.directory).isInDoubt
            isSlow = isTooSlow(drill)
            keepsFolder = keep || !isWell || isInDoubt
            if keepsFolder { say("the lab's folder is kept: \(plan.lab.directory)") }
        }
        if isInDoubt { throw BadEnd.code(isInDoubt: true) }
        if isWell { return }
        guard isSlow else { throw BadEnd.code(isInDoubt: false) }
        Terminal.complain("holdfast-lab: this computer is too slow to emulate VMs in time: no verdict")
        throw ExitCode(75)
    }

    /// Boots the pool and puts it through all of these; whether everything was as it has to be.
    private func play(_ chosen: [VMTrial], _ drill: VMDrill) throws(LabError) -> Bool {
        let began = LabClock.now
        let boots = steadyClocks ? true : try drill.boots(within: VMCommand.longestBoot)
        guard boots else {
            throw LabError("the VMs did not boot within \(Int(VMCommand.longestBoot)) s")
        }
        try drill.form()
        drill.formedAfter = Double(LabClock.now - began) / 1e9
        say("pool of \(hosts) VMs (\(kernel.rawValue) kernel) formed after \(seconds(since: began))")
        var isWell = true
        for (index, trial) in chosen.enumerated() {
            let waits = !hurry || index == chosen.count - 1
            if try !play(trial, drill, waits: waits) { isWell = false }
        }
        return isWell
    }

    /// Whether the VMs boot slowly, or others want more than this computer has, the VMs' own demand
    /// aside.
    ///
    /// Emulated VMs are then late by seconds, and hosts that are late by seconds have to fence
    /// themselves.
    private func isTooSlow(_ drill: VMDrill) -> Bool {
        if drill.formedAfter > VMCommand.longestForming * Double(hosts) { return true }
        let load = FileTree.text("/proc/loadavg")?.split(separator: " ").first.flatMap { Double($0) } ?? 0
        let lines = FileTree.text("/proc/cpuinfo")?.split(separator: "\n") ?? []
        return load - Double(hosts) > 2 * Double(lines.count { $0.hasPrefix("processor") })
    }

    private func chosenTrials(_ drill: VMDrill) throws(LabError) -> [VMTrial] {
        let known = VMTrials.all(drill)
        if let unknown = trials.first(where: { name in !known.contains { $0.name == name } }) {
            throw LabError("no trial '\(unknown)': \(known.map(\.name).joined(separator: ", "))")
        }
        return trials.isEmpty ? known : trials.compactMap { name in known.first { $0.name == name } }
    }

    /// Three VMs on two idle cores boot in less than 15 s.
    private static let longestBoot = 75.0
    /// For each machine; one that needs more also needs seconds to start a program.
    private static let longestForming = 15.0

    private struct Line: Encodable {
        var trial: String
        var kernel: String
        var expected: String
        var seen: String
        var seconds: Double
        var isAsExpected: Bool
        var writes: Int
    }

    /// One trial, and, where it waits, the way back to a whole pool; whether both went as they should.
    private func play(_ trial: VMTrial, _ drill: VMDrill, waits: Bool) throws(LabError) -> Bool {
        var outcome = try trial.run(drill)
        let obstacle = waits ? try drill.obstacleAfterWaiting(seconds: 300) : nil
        if let obstacle {
            outcome.seen += "; the pool is not whole after 300 s: \(obstacle)"
            outcome.isAsExpected = false
        }
        let report = Checker.report(directory: drill.pool.plan.lab.directory)
        if !report.isClean {
            outcome.seen += "; checker: \(report.findings.first?.sentence ?? "nothing to judge")"
            outcome.isAsExpected = false
        }
        let line = Line(
            trial: trial.name,
            kernel: kernel.rawValue,
            expected: trial.expected,
            seen: outcome.seen,
            seconds: outcome.seconds,
            isAsExpected: outcome.isAsExpected,
            writes: report.writeCount
        )
        tell(line)
        if obstacle != nil { try drill.powerCycle() }
        return outcome.isAsExpected
    }

    private func tell(_ line: Line) {
        if json { return Terminal.say(LabJSON.line(line)) }
        let name = line.trial + String(repeating: " ", count: max(1, 18 - line.trial.count))
        Terminal.say("\(line.isAsExpected ? "✓" : "✗") \(name)\(line.expected)")
        Terminal.say(
            "                    \(line.seen), \(Timeline.short(line.seconds)); \(line.writes) writes checked"
        )
    }

    private func say(_ text: String) { if !json { Terminal.say(text) } }

    private func seconds(since: Int64) -> String { Timeline.short(Double(LabClock.now - since) / 1e9) }
}
