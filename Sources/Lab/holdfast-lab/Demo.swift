import ArgumentParser
import LabPlatform
import LabWorld

struct Demo: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract:
            "Pull a host's power plug, storage cable and network cable, in pools of three and two hosts.",
        discussion: """
            Each scenario prints a timeline, in seconds since the fault, and the verdict of an independent \
            checker. The demo takes under 3 minutes with the fast profile. The exit status is 1 if a VM ran twice, \
            and 2 if the pool did not recover in time.

            Examples:
              sudo holdfast-lab demo
              sudo holdfast-lab demo --only 2 --scenario network
              holdfast-lab demo --mode loopback        without root; the network cables are simulated
            """
    )

    @OptionGroup var options: LabOptions

    @Option(help: "Run only the pool with this many hosts.")
    var only: Int?

    @Option(help: "Run only this scenario: power, storage, network, freeze, all-storage or all-network.")
    var scenario: LabScenario.Kind?

    @Flag(help: "Also freeze a host, cut all storage and cut the whole network.")
    var more = false

    @Flag(help: "Keep the lab's folder with logs and disks.")
    var keep = false

    @Flag(help: "Print each line of the timeline, and each verdict, as one JSON line.")
    var json = false

    func run() throws {
        let started = LabClock.now
        var failures: [String] = []
        var isInDoubt = false
        try LabRun.guarded { interrupt throws(LabError) in
            for count in only.map({ [$0] }) ?? [options.hosts, 2] {
                let drill = try play(hosts: count, interrupt)
                failures += drill.failures
                isInDoubt = isInDoubt || drill.isInDoubt
            }
        }
        let took = Double(LabClock.now - started) / 1e9
        say("")
        guard failures.isEmpty else {
            say(
                "\(failures.count) of the checks FAILED (total time: \(Timeline.short(took))):"
            )
            for failure in failures { say("  ✗ \(failure)") }
            throw BadEnd.code(isInDoubt: isInDoubt)
        }
        say(
            "All checks passed: no VM ran twice and the pool always recovered. Total time: \(Timeline.short(took))."
        )
    }

    /// Prints text that is not part of a timeline.
    ///
    /// With `--json` it goes to standard error.
    private func say(_ text: String) {
        if json { Terminal.complain(text) } else { Terminal.say(text) }
    }

    private func play(hosts: Int, _ interrupt: Interrupt) throws(LabError) -> LabDrill {
        let plan = try options.plan(hosts: hosts, id: options.choice.id + "\(hosts)")
        say(
            "\n══ A pool of \(hosts) hosts (\(plan.mode.rawValue), profile \(plan.profile)) "
                + String(repeating: "═", count: 60)
        )
        let session = try LabSession.up(plan, isLeashed: true)
        defer { session.down(keepsFolder: keep) }
        say("  " + LabWords.limits(plan))
        let drill = LabDrill(session, interrupt: interrupt, style: json ? .json : .text)
        try drill.judged { () throws(LabError) in
            try drill.form(home: ["vm-db": "lab1", "vm-web": "lab1", "vm-batch": "lab2"])
            try drill.askVMs()
            let usual = more ? LabScenario.Kind.allCases : LabScenario.Kind.usual
            let kinds = scenario.map { [$0] } ?? usual
            for (index, kind) in kinds.enumerated() {
                let title = "\(hosts) hosts, \(index + 1) of \(kinds.count): \(kind.words)"
                try LabScenario(kind: kind, drill: drill).play(title)
            }
        }
        return drill
    }
}

extension LabDrill {
    /// Prints which VM runs on which host.
    func askVMs() throws(LabError) {
        timeline.flush()
        let list = watch.running.sorted { $0.key < $1.key }.map { "\($0.key) on \($0.value)" }
        timeline.note(
            "✓",
            "the pool is ready after \(Timeline.short(timeline.elapsed)): \(list.joined(separator: ", "))"
        )
    }
}

/// Runs a lab command so that Ctrl-C removes the lab and exits with 130, and a lab error exits with 2.
enum LabRun {
    static func guarded(_ body: (Interrupt) throws(LabError) -> Void) throws {
        do {
            try body(Interrupt())
        } catch {
            Terminal.complain("holdfast-lab: \(error)")
            throw ExitCode(error.description == Interrupt.sentence ? 130 : 2)
        }
    }
}
