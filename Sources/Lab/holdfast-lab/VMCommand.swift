import ArgumentParser
import LabPlatform
import LabWorld

/// `holdfast-lab vm`: hosts that are virtual machines, with kernels that really reset.
struct VMCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vm",
        abstract: "Test a pool of emulated hosts with resets, hangs and panics of real kernels.",
        discussion: """
            Each host is emulated by QEMU, without KVM, and runs a Debian kernel and the real Holdfast programs. \
            The statefile is on a shared disk or on a real iSCSI or NFS server. The watchdog is softdog with the \
            cloud kernel and an i6300esb card with the full kernel. After each trial the pool must recover, and \
            the guests' disks are checked. scripts/install-vm-deps.sh installs the dependencies. Exit status 75 \
            means that a step timed out and this computer is too busy to emulate the hosts.

            Example: sudo holdfast-lab vm --trial sysrq --trial daemon-killed
            """
    )

    @OptionGroup var choice: LabChoice

    @Option(help: "The kernel, and with it the watchdog: cloud (softdog) or full (i6300esb).")
    var kernel: VMKernel.Kind = .cloud

    @Option(help: "How many hosts, 2 to 4.")
    var hosts = 3

    @Option(help: "Where the statefile is: a shared block device (file) or a real server (iscsi, nfs).")
    var statefile: LabStatefile = .file

    @Option(help: "Timing: fast, default or conservative. Emulation is too slow for fast on a busy computer.")
    var profile = "default"

    @Option(
        name: .customLong("trial"),
        help: "Run only this trial. Repeat the option to run several in the given order."
    )
    var trials: [String] = []

    @Flag(help: "Wait for the pool to recover only after the last trial.")
    var hurry = false

    @Option(help: "The folder with the Holdfast programs (default: this program's folder).")
    var binaries: String?

    @Flag(help: "Derive the hosts' clocks from executed instructions, to measure on a busy computer.")
    var steadyClocks = false

    @Flag(help: "Make the watchdog unstoppable once it is armed (nowayout=1).")
    var nowayout = false

    @Flag(help: "Print one JSON line per trial.")
    var json = false

    @Flag(help: "Keep the lab's folder even if all checks pass.")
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
            // Always run the checker, so that a VM that ran twice is never reported as a mere timeout.
            isInDoubt = Checker.report(directory: plan.lab.directory).isInDoubt
            isSlow = isTooSlow(drill)
            keepsFolder = keep || !isWell || isInDoubt
            if keepsFolder { say("the lab's folder is kept: \(plan.lab.directory)") }
        }
        if isInDoubt { throw BadEnd.code(isInDoubt: true) }
        if isWell { return }
        guard isSlow else { throw BadEnd.code(isInDoubt: false) }
        Terminal.complain("holdfast-lab: this computer is too slow to emulate the hosts: no verdict")
        throw ExitCode(75)
    }

    /// Boots the pool, runs the trials and returns whether all of them passed.
    private func play(_ chosen: [VMCase], _ drill: VMDrill) throws(LabError) -> Bool {
        let began = LabClock.now
        let boots = steadyClocks ? true : try drill.boots(within: VMCommand.longestBoot)
        guard boots else {
            throw LabError("the hosts did not boot within \(Int(VMCommand.longestBoot)) s")
        }
        try drill.form()
        drill.formedAfter = Double(LabClock.now - began) / 1e9
        say("pool of \(hosts) hosts (\(kernel.rawValue) kernel) formed after \(seconds(since: began))")
        var isWell = true
        for (index, trial) in chosen.enumerated() {
            let waits = !hurry || index == chosen.count - 1
            if try !play(trial, drill, waits: waits) { isWell = false }
        }
        return isWell
    }

    /// Whether the hosts booted slowly, or other processes overload this computer.
    ///
    /// Emulated hosts then lag by seconds, which forces them to fence themselves.
    private func isTooSlow(_ drill: VMDrill) -> Bool {
        if drill.formedAfter > VMCommand.longestForming * Double(hosts) { return true }
        let load = FileTree.text("/proc/loadavg")?.split(separator: " ").first.flatMap { Double($0) } ?? 0
        let lines = FileTree.text("/proc/cpuinfo")?.split(separator: "\n") ?? []
        return load - Double(hosts) > 2 * Double(lines.count { $0.hasPrefix("processor") })
    }

    private func chosenTrials(_ drill: VMDrill) throws(LabError) -> [VMCase] {
        let known = VMCases.all(drill)
        if let unknown = trials.first(where: { name in !known.contains { $0.name == name } }) {
            throw LabError("no trial '\(unknown)': \(known.map(\.name).joined(separator: ", "))")
        }
        return trials.isEmpty ? known : trials.compactMap { name in known.first { $0.name == name } }
    }

    /// Three hosts on two idle cores boot in less than 15 s.
    private static let longestBoot = 75.0
    /// Seconds per host.
    ///
    /// A host that is slower than this also needs seconds to start a program.
    private static let longestForming = 25.0

    private struct Line: Encodable {
        var trial: String
        var kernel: String
        var expected: String
        var seen: String
        var seconds: Double
        var isAsExpected: Bool
        var writes: Int
    }

    /// Runs one trial and, if `waits` is set, waits for recovery; returns whether both succeeded.
    private func play(_ trial: VMCase, _ drill: VMDrill, waits: Bool) throws(LabError) -> Bool {
        var outcome = try trial.run(drill)
        let obstacle = waits ? try drill.obstacleAfterWaiting(seconds: 300) : nil
        if let obstacle {
            outcome.seen += "; the pool is not healthy after 300 s: \(obstacle)"
            outcome.isAsExpected = false
        }
        let report = Checker.report(directory: drill.pool.plan.lab.directory)
        if !report.isClean {
            outcome.seen += "; checker: \(report.findings.first?.sentence ?? "nothing to check")"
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
        show(line)
        if obstacle != nil { try drill.powerCycle() }
        return outcome.isAsExpected
    }

    private func show(_ line: Line) {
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
