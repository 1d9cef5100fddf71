import ArgumentParser
import Glibc
import PoolModel
import SimulatorProof
import SimulatorScenarios

/// Draws scenarios from seeds and plays them, on several threads.
struct SwarmSeeds: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "swarm",
        abstract: "Play random faults by seed; write a scenario file for each seed that breaks a promise.",
        discussion: """
            A seed decides everything: the host count within the range, the timing if the profile is 'mixed', \
            the world's settings, and every fault with its time. After each phase of faults, the pool is \
            repaired and must recover completely, with every VM running (LIVE-1).

            EXAMPLES:
              holdfast-sim swarm --seeds 1..200 --hosts 2..5
              holdfast-sim swarm --seeds 1..1000 --hosts 2..5 --hours 2 --jobs 2
              holdfast-sim swarm --seeds 42 --hosts 3 --profile default --json
              holdfast-sim swarm --seeds 1..200 --hosts 1..5 --coverage
            """
    )

    @Option(help: "The seeds, as A..B or a single number.")
    var seeds = NumberRange(1...100)

    @Option(help: "The number of hosts, or a range from which the seed chooses.")
    var hosts = NumberRange(2...5)

    @Option(help: "Simulated hours per seed. The default is one phase of faults, 90 s with fast timing.")
    var hours: Double?

    @Flag(help: "Play every feature together: managers, VMs, changes of the pool, portals.")
    var managers = false

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Draw only these kinds of faults.", valueName: "kind")
    )
    var faults: [SwarmFault] = []

    @Option(help: "How many seeds are played at the same time.")
    var jobs = min(64, max(1, Int(sysconf(Int32(_SC_NPROCESSORS_ONLN)))))

    @Option(help: "The timing profile: fast, default, conservative, or mixed (chosen by the seed).")
    var profile = SwarmSeeds.mixed

    @Option(help: "The directory for the scenarios of seeds that break a promise.", completion: .directory)
    var found = "."

    @Flag(help: "Continue after a seed that breaks a promise.")
    var keepGoing = false

    @Flag(
        help:
            "Report which clauses of docs/internals/protocol.md the seeds and templates reach; fail if any is missed."
    )
    var coverage = false

    @Option(
        help:
            "Print a hash of each seed's trace, to compare two builds: of its events, or of chatter as well."
    )
    var hashes: HashedTrace?

    @Flag(help: "Print JSON for programs instead of text for people.")
    var json = false

    /// The profile chosen by seed: half of the seeds use `fast`, and a quarter use each other profile.
    static let mixed = "mixed"

    func validate() throws {
        let range = hosts.numbers
        guard range.lowerBound >= 1, range.upperBound <= UInt64(HostIndex.limit) else {
            throw ValidationError("--hosts \(hosts.defaultValueDescription): a pool has 1 to 64 hosts")
        }
        guard hours.map({ $0 > 0 && $0 <= 168 }) ?? true else {
            throw ValidationError("--hours: more than 0, at most 168")
        }
        guard (1...64).contains(jobs) else { throw ValidationError("--jobs \(jobs): 1 to 64") }
        guard profile == Self.mixed || Swarm.Plan.profiles[profile] != nil else {
            let profiles = (Swarm.Plan.profiles.keys.sorted() + [Self.mixed]).joined(separator: ", ")
            throw ValidationError("--profile \(profile): one of \(profiles)")
        }
    }

    func run() throws {
        try ScenarioFile.mustBeDirectory(found, option: "--found")
        if !json {
            print(
                "seeds \(seeds.defaultValueDescription), hosts \(hosts.defaultValueDescription), profile \(profile)"
            )
            fflush(nil)
        }
        let sizes = Int(hosts.numbers.lowerBound)...Int(hosts.numbers.upperBound)
        let timing = Swarm.Plan.profiles[profile]
        let length = TimeSpan.seconds((hours ?? 0) * 3600)
        let shared = SwarmSharedState(
            seeds.numbers,
            stopsAtFailure: !keepGoing,
            showsProgress: !json,
            hashed: hashes
        )
        shared.work(jobs: jobs) { seed in
            var plan = Swarm.Plan(seed: seed, hosts: sizes, timing: timing)
            (plan.length, plan.hasManagers) = (length, managers)
            if !faults.isEmpty { plan.without = Set(SwarmFault.allCases).subtracting(faults) }
            return Swarm.scenario(of: plan)
        }
        var report = shared.report
        for failure in report.failures {
            let path = "\(found)/swarm-\(failure.seed).scenario"
            try ScenarioFile.write(failure.scenario.text, to: path)
            if !json {
                Screen.show(
                    "FAILED seed \(failure.seed): \(failure.reason)\n       replay: holdfast-sim replay \(path)"
                )
            }
        }
        for (seed, hash) in report.hashes where !json { print("trace \(seed) \(String(hash, radix: 16))") }
        if !json { print(report.text, terminator: "") }
        if coverage {
            var table = CoverageTable(seeds: report.tally.coverage)
            table.playTemplates(seedsEach: 1, limit: 12)
            report.coverage = table
            if !json { show(table) }
        }
        if json { print(try report.json, terminator: "") }
        if !report.holds { throw SimExit.broken }
    }

    private func show(_ table: CoverageTable) {
        print(table.text, terminator: "")
        for failure in table.failures { Screen.show("FAILED template \(failure)") }
        for clause in table.unreached { print("UNREACHED \(clause.words)") }
    }
}

extension SwarmFault: ExpressibleByArgument {}
