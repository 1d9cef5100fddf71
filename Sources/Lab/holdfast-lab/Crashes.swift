import ArgumentParser
import DaemonAPI
import LabPlatform
import LabWorld

struct Crashes: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract:
            "Kill daemons at random. Check that no host is reset, no view changes and no VM runs twice.",
        discussion: """
            Repeatedly kills holdfastd on a random host and lets it restart. It uses SIGKILL, or a graceful \
            restart with --upgrade. After each restart the view and the incarnation numbers must be unchanged, and \
            no host may have been reset. The checker runs at the end.

            Example: sudo holdfast-lab crashes --count 100 --seed 7
            """
    )

    @OptionGroup var options: LabOptions

    @Option(help: "How many crashes.")
    var count = 100

    @Option(help: "The random seed. If omitted, one is chosen and printed.")
    var seed: UInt64?

    @Option(help: "Milliseconds between two crashes, at most.")
    var pause = 3000

    @Flag(help: "Send SIGHUP, as 'systemctl restart' does, instead of SIGKILL.")
    var upgrade = false

    func run() throws {
        let seed = seed ?? UInt64.random(in: 1...999_999)
        var failures: [String] = []
        var isInDoubt = false
        try LabRun.guarded { interrupt throws(LabError) in
            let plan = try options.plan()
            Terminal.say(
                "seed \(seed): holdfast-lab crashes --count \(count) --seed \(seed) \(options.words)"
            )
            let session = try LabSession.up(plan, isLeashed: true)
            var keepsFolder = true
            defer { session.down(keepsFolder: keepsFolder) }
            let drill = LabDrill(session, interrupt: interrupt, style: .quiet)
            try drill.judged { () throws(LabError) in
                try drill.form(home: ["vm-db": "lab1", "vm-web": "lab2", "vm-batch": "lab\(plan.hostCount)"])
                if let failure = try play(drill, seed: seed) { drill.fail(failure) }
                Terminal.say("\(drill.askChecker(says: false).writeCount) writes checked")
            }
            (failures, isInDoubt) = (drill.failures, drill.isInDoubt)
            keepsFolder = !failures.isEmpty
        }
        guard failures.isEmpty else {
            for failure in failures { Terminal.say("  ✗ \(failure)") }
            throw BadEnd.code(isInDoubt: isInDoubt)
        }
        let what = upgrade ? "graceful restarts" : "crashes"
        Terminal.say("\(count) \(what): no reset, no view change, no double writer (seed \(seed))")
    }

    /// The state that a crash must not change.
    private struct Standing: Equatable {
        var epochs: [UInt64]
        var numbers: [UInt32]
        var boots: [Int]
    }

    private func standing(_ drill: LabDrill) -> Standing {
        let statuses = drill.watch.hosts.map(\.status)
        return Standing(
            epochs: statuses.map { $0?.epoch ?? 0 },
            numbers: statuses.map { $0?.incarnation.number ?? 0 },
            boots: drill.watch.hardware?.hosts.map(\.bootCount) ?? []
        )
    }

    /// Sends SIGHUP, as 'systemctl restart' does, to the daemon that uses this host's configuration.
    private func handOver(_ host: Int, _ plan: LabPlan) throws(LabError) {
        let configuration = LabPaths(root: plan.directory).host("lab\(host)").configuration
        // The previous graceful restart may still be in progress.
        for _ in 0..<100 {
            let daemon = FileTree.names(in: "/proc").compactMap { Int32($0) }.first { process in
                let words =
                    FileTree.text("/proc/\(process)/cmdline")?.split(separator: "\0").map(String.init) ?? []
                return words.first?.hasSuffix("/holdfastd") == true && words.contains(configuration)
                    && !words.contains("--check-config")
            }
            if let daemon {
                Processes.hangUp(daemon)
                return
            }
            LabPoller.wait(for: 50)
        }
        throw LabError("cannot find holdfastd on lab\(host)")
    }

    /// What went wrong; nil when nothing did.
    private func play(_ drill: LabDrill, seed: UInt64) throws(LabError) -> String? {
        var random = StormGenerator(seed: seed)
        let before = standing(drill)
        for number in 1...max(1, count) {
            let host = Int.random(in: 1...drill.plan.hostCount, using: &random)
            let rest = Int.random(in: 0...max(1, pause), using: &random)
            try drill.watch(seconds: Double(rest) / 1000)
            if upgrade {
                try handOver(host, drill.plan)
            } else {
                try drill.session.apply(.kill(hosts: [host], program: "holdfastd"))
            }
            guard try drill.waitUntilWhole(seconds: 30, vms: drill.plan.guests) else {
                let missing = drill.watch.obstacles(vms: drill.plan.guests).joined(separator: "; ")
                return "crash \(number) (lab\(host)): not healthy after 30 s: \(missing)"
            }
            let after = standing(drill)
            guard after == before else {
                return "crash \(number) (lab\(host)): \(before) became \(after)"
            }
            if number % 10 == 0 { Terminal.say("✓ \(number) of \(count)") }
        }
        return nil
    }
}
