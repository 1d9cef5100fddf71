import ArgumentParser
import DaemonAPI
import LabPlatform
import LabWorld

struct Demo: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract:
            "Pull a host's power plug and cables, in pools of three and two hosts. Then reboot their switch.",
        discussion: """
            Each scenario prints a timeline, in seconds since the fault, and the verdict of an independent \
            checker. The demo takes about 3 minutes with the fast profile. The exit status is 1 if a VM ran twice, \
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

    @Option(
        help: "Run only this scenario: power, storage, network, freeze, all-storage, all-network or switch."
    )
    var scenario: LabScenario.Kind?

    @Flag(help: "Also freeze a host, cut all storage and cut the whole network.")
    var more = false

    @Flag(help: "Show each step of the protocol, with its rules and figures.")
    var verbose = false

    @Flag(help: "Keep the lab's folder with logs and disks.")
    var keep = false

    @Flag(help: "Print each line of the timeline, and each verdict, as one JSON line.")
    var json = false

    func run() throws {
        let started = LabClock.now
        var failures: [String] = []
        var isInDoubt = false
        try LabRun.guarded { interrupt throws(LabError) in
            let kinds =
                scenario.map { [$0] }
                ?? (more ? LabScenario.Kind.allCases.filter { $0 != .switchOutage } : LabScenario.Kind.usual)
            var pools = (only.map { [$0] } ?? [options.hosts, 2]).map { (hosts: $0, kinds: kinds) }
            if scenario == nil, only == nil { pools.append((options.hosts, [.switchOutage, .power])) }
            for (count, kinds) in pools {
                let drill = try play(kinds, hosts: count, interrupt)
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

    private func play(_ kinds: [LabScenario.Kind], hosts: Int, _ interrupt: Interrupt) throws(LabError)
        -> LabDrill
    {
        var plan = try options.plan(hosts: hosts, id: options.choice.id + "\(hosts)")
        if kinds.contains(.switchOutage) { plan.usesGate = true }
        let gate = plan.usesGate == true ? ", with the gate" : ""
        say(
            "\n══ A pool of \(hosts) hosts (\(plan.mode.rawValue), profile \(plan.profile)\(gate)) "
                + String(repeating: "═", count: 60)
        )
        let session = try LabSession.up(plan, isLeashed: true)
        defer { session.down(keepsFolder: keep) }
        say("  " + LabWords.limits(plan))
        let drill = LabDrill(session, interrupt: interrupt, style: json ? .json : verbose ? .text : .plain)
        try drill.judged { () throws(LabError) in
            try drill.form(home: ["vm-db": "lab1", "vm-web": "lab1", "vm-batch": "lab2"])
            try drill.askVMs()
            if plan.usesGate == true, let obstacle = try drill.gateObstacle() {
                return say(
                    "  This part is left out, because the hosts cannot use the gate here: \(obstacle)."
                )
            }
            for (index, kind) in kinds.enumerated() {
                let title = "\(hosts) hosts, \(index + 1) of \(kinds.count): \(kind.words)"
                try LabScenario(kind: kind, drill: drill).play(title)
            }
        }
        return drill
    }
}

extension LabDrill {
    /// Waits until every host is marked as gated; returns why that does not happen.
    func gateObstacle() throws(LabError) -> String? {
        var obstacle: GateObstacle?
        let areGated = try wait(seconds: 20) {
            obstacle = watch.hosts.compactMap { $0.status?.gate?.obstacle }.first { $0.kind != .markUnseen }
            return obstacle != nil
                || watch.actingMaster?.status?.hosts.allSatisfy { $0.isGated == true } == true
        }
        guard areGated else { throw LabError("the hosts neither use the gate nor say why") }
        if obstacle == nil {
            timeline.note(
                "·",
                "the lab's disks do not pass the gate; they stall with the storage cable instead"
            )
        }
        return obstacle?.description
    }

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
