import ArgumentParser
import FoundationEssentials
import SimulatorScenarios
import SlowSuites
import Testing

@testable import holdfast_sim

@Suite(
    "Commands end with the exit status that their manual states",
    .enabled(if: Slow.runs, "\(Slow.reason)")
)
struct CommandTests {
    /// A directory that goes away with the test.
    private final class Directory {
        let path = FileManager.default.temporaryDirectory.path + "/holdfast-sim-\(UUID().uuidString)"
        init() throws {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        deinit { try? FileManager.default.removeItem(atPath: path) }

        func write(_ text: String, _ name: String) throws -> String {
            try ScenarioFile.write(text, to: path + "/" + name)
            return path + "/" + name
        }
    }

    /// 0, 1 or 2, as `Main` would end.
    private func status(_ arguments: [String]) throws -> Int {
        do {
            var command = try HoldfastSim.parseAsRoot(arguments)
            try command.run()
            return 0
        } catch let end as SimExit {
            if case .usage = end { return 2 }
            return 1
        } catch  where HoldfastSim.exitCode(for: error) == .validationFailure {
            return 2
        }
    }

    private static let calm = "hosts 2\nrun 30s\nexpect nobody fences\n"
    private static let broken = "hosts 2\nat 20s cut network of lab1\nrun 40s\nexpect nobody fences\n"

    @Test("run: 0 where all holds, 1 where something does not, 2 where a file makes no sense")
    func run() throws {
        let directory = try Directory()
        let calm = try directory.write(Self.calm, "calm.scenario")
        #expect(try status(["run", calm]) == 0)
        #expect(try status(["run", "--quiet", calm, directory.write(Self.broken, "broken.scenario")]) == 1)
        #expect(try status(["run", directory.write("hosts x", "nonsense.scenario")]) == 2)
        #expect(try status(["run", directory.path + "/none.scenario"]) == 2)
        #expect(try status(["run", directory.path]) == 2)
        #expect(try status(["run", "--json", "--trace", calm]) == 0)
        #expect(try status(["run", "--json", "--quiet", calm]) == 2)
        #expect(try status(["run"]) == 2)
    }

    @Test("run --update-golden writes the golden trace, and run compares it")
    func golden() throws {
        let directory = try Directory()
        let calm = try directory.write(Self.calm, "calm.scenario")
        #expect(try status(["run", "--update-golden", calm]) == 0)
        let golden = try #require(try ScenarioFile(path: calm).golden)
        #expect(golden.contains("acts as master of view 2"))
        #expect(try status(["run", calm]) == 0)
        _ = try directory.write(golden + "  99.9s lab1 is fenced: not-fed\n", "calm.golden")
        #expect(try status(["run", calm]) == 1)
    }

    @Test("a found scenario replays to the same trace, and its shrunk one still fails")
    func replayAndShrink() throws {
        let directory = try Directory()
        var scenario = try ScenarioFile(path: directory.write(Self.broken, "a.scenario")).scenario
        scenario.found = scenario.play().finding
        let path = try directory.write(scenario.text, "found.scenario")
        #expect(try status(["replay", "--tail", "0", path]) == 1)
        #expect(try status(["shrink", "--runs", "40", path]) == 1)
        #expect(try status(["replay", "--tail", "0", directory.path + "/found.small.scenario"]) == 1)
        #expect(try status(["replay", directory.write(Self.calm, "calm.scenario")]) == 0)
        #expect(try status(["shrink", directory.path + "/calm.scenario"]) == 2)
        #expect(try status(["shrink", "--seeds", "0", path]) == 2)
        // These are for recordings.
        #expect(try status(["replay", "--json", path]) == 2)
        #expect(try status(["replay", "--from", "-30s", path]) == 2)
    }

    @Test("matrix: 1 where a bar does not hold, 2 where there is no case")
    func matrix() throws {
        let directory = try Directory()
        #expect(try status(["matrix", "--directory", directory.path]) == 2)
        #expect(try status(["matrix", "--directory", directory.path + "/none"]) == 2)
        _ = try directory.write(Self.calm, "calm.scenario")
        for form in [[], ["--json"], ["--markdown"]] {
            #expect(try status(["matrix", "--directory", directory.path] + form) == 0)
        }
        _ = try directory.write(Self.broken, "broken.scenario")
        #expect(try status(["matrix", "--directory", directory.path]) == 1)
        #expect(try status(["matrix", "--json", "--markdown"]) == 2)
    }

    @Test(
        "swarm refuses what makes no sense",
        arguments: [
            ["--hosts", "0..3"], ["--hosts", "2..65"], ["--hours", "0"], ["--jobs", "0"],
            ["--profile", "slow"], ["--found", "/no/such/folder"],
            ["--seeds", "9..1"], ["--seeds", "0..18446744073709551615"],
        ]
    )
    func swarmUsage(arguments: [String]) throws { #expect(try status(["swarm"] + arguments) == 2) }

    @Test("each command shows an example in its help, and appears in the manual")
    func manual() throws {
        let root = #filePath.split(separator: "/").dropLast(4).reduce("") { $0 + "/" + $1 }
        let manual = try #require(ScenarioFile.text(of: root + "/docs/reference/man/holdfast-sim.1"))
        let commands = HoldfastSim.configuration.subcommands
        try #require(commands.count >= 9)
        for command in commands {
            let name = command.configuration.commandName ?? "\(command)".lowercased()
            #expect(command.configuration.discussion.contains("EXAMPLE"), "\(name)")
            #expect(manual.contains("\n.B \(name)"), "\(name)")
        }
    }

    @Test("swarm of a few seeds holds")
    func swarm() throws {
        #expect(try status(["swarm", "--seeds", "1..3", "--hosts", "2..3", "--jobs", "1", "--json"]) == 0)
    }
}
