import ArgumentParser
import DaemonAPI
import ManagerAPI

/// `holdfast fence`: the fence agents ([DEAD-4]).
struct FenceCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence",
        abstract: "List, test and verify the fence agents, which switch a failed host off.",
        discussion: """
            To have the pool stop a host, use 'holdfast host fence'.

            EXAMPLE: holdfast fence list
            """,
        subcommands: [FenceList.self, FenceTest.self, FenceVerify.self]
    )
}

struct FenceList: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List each host's fence agents and the result of their last check.",
        discussion: """
            Each host checks the agents of the other hosts; this list shows what this host found. The exit status \
            is 3 if an agent fails or is distrusted.

            EXAMPLE: holdfast fence list
            """
    )

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws { try connection.ask(.manager, FenceListCommand()).show(output) }
}

struct FenceTest: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract: "Check a host's fence agents now, without switching anything.",
        discussion: """
            A manager runs each agent with the actions metadata, monitor and status: this host's, or for this host \
            that of another. The test finds \
            unknown options, wrong secrets, unreachable devices and agents that call a running host off. It cannot \
            tell two running hosts apart; 'holdfast fence verify' can. The exit status is 3 if an \
            agent fails or is distrusted.

            EXAMPLE: holdfast fence test lab2
            """
    )

    @Argument(help: "The host, by its name in the pool.")
    var host: String

    @Flag(help: "Use distrusted agents again, if the host is a member and they say that it is on.")
    var trust = false

    @Option(help: ArgumentHelp("How many seconds to wait for the result.", valueName: "seconds"))
    var wait: UInt16 = 120

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        _ = try connection.levels(of: host)
        let tester = try connection.tester(of: host)
        let test = TestAgentsRequest(host: host, trustsAgain: trust, tester: tester)
        let answer = try connection.ask(tester, test, by: nil, wait: Double(wait))
        try FenceListReport(levels: answer.levels ?? []).show(output)
    }
}

extension Connection {
    /// Throws if the host has no fence agent.
    func levels(of host: String) throws(CommandFailure) -> [FenceListReport.Level] {
        let levels = try ask(.manager, FenceListCommand()).levels.filter { $0.host == host }
        guard levels.isEmpty else { return levels }
        throw CommandFailure(
            .missing,
            "no [[fencing.agent]] has host = \"\(host)\"; 'holdfast fence list' shows the agents",
            code: AdminErrorCode.unknownHost.rawValue
        )
    }

    /// The host that runs the agents of `host`; no host runs its own agents.
    func tester(of host: String) throws(CommandFailure) -> String {
        let own = try ask(.manager, ManagerStatusCommand()).host
        guard own == host else { return own }
        let others = try ask(.manager, HostListCommand()).hosts.filter { $0.name != host && $0.facts != nil }
        guard let tester = others.first(where: { $0.state == .member }) ?? others.first else {
            throw CommandFailure(
                .refused,
                "a host never runs its own fence agents, and no other host answers"
            )
        }
        return tester.name
    }
}

extension FenceListReport {
    func show(_ output: Output) throws {
        try output.show(self) { text($0) }
        guard levels.contains(where: { $0.state == .failing || $0.state == .distrusted }) else { return }
        throw ExitCode(ExitStatus.reduced.rawValue)
    }

    /// The agents as a table, then their troubles.
    func text(_ ink: Ink) -> String {
        guard !levels.isEmpty else {
            return
                "no fence agents are configured, so only time proves a silent host dead; see holdfast.toml(5)"
        }
        var table = TextTable([
            "HOST", "LEVEL", "AGENTS", "STATE", "VERIFIED", "POWER", "ANSWERS IN", "CHECKED",
        ])
        var notes: [String] = []
        for level in levels {
            let state = TextTable.Cell(level.state.rawValue) { ink in
                switch level.state {
                case .working: ink.good
                case .untested: ink.faint
                case .failing, .distrusted: ink.bad
                }
            }
            let (answer, age) = (level.answerMilliseconds, level.checkAgeMilliseconds)
            let before: [String] = [level.host, "\(level.level)", level.agents.joined(separator: " + ")]
            let after: [String] = [
                level.isVerified ? "yes" : "no", level.power ?? "-",
                answer == nil ? "-" : TimeText.span(answer),
                age == nil ? "-" : "\(TimeText.span(age)) ago",
            ]
            table.add(before.map { TextTable.Cell($0) } + [state] + after.map { TextTable.Cell($0) })
            let distrust =
                "they said off while the host ran, and are not used. Correct their settings, or repair the device"
                + " and run 'holdfast fence test \(level.host) --trust' while the host is a member"
            let unproved =
                level.verificationStep.map { "being verified: \($0)" }
                ?? "not verified, so no restart comes sooner; run 'holdfast fence verify \(level.host)'"
            notes += [level.error, level.state == .distrusted ? distrust : level.isVerified ? nil : unproved]
                .compactMap { $0 }.map {
                    ink.warning("! ") + "\(level.host), level \(level.level): \($0)"
                }
        }
        return ([table.text(ink)] + notes).joined(separator: "\n")
    }
}
