import AdminProtocol
import ArgumentParser
import PoolModel
import StatefileMedium

/// `holdfast pool ha-enable` ([JOIN-3]).
struct PoolEnable: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ha-enable",
        abstract: "Turn high availability on: check every host, arm them all, or change nothing.",
        discussion: """
            First every host is looked at: whether it reaches the statefile, hears the others, could arm its \
            watchdog, and whether its times fit. What speaks against it is told for all hosts at once, and nothing \
            is changed. Then all hosts are armed, while their VMs run on; as soon as one says that it cannot, \
            all are disarmed again and its reason is told. A pool that is on already stays as it is.

            EXAMPLE: holdfast pool ha-enable
            EXAMPLE: holdfast pool ha-enable --statefile iscsi://10.0.0.9/iqn.2026-01.org.example:ha/1 --check
            """
    )

    @Option(
        help: ArgumentHelp(
            "Where the statefile has to be; refused when a host is configured otherwise.",
            valueName: "url"
        )
    )
    var statefile: String?

    @Flag(help: "Look at every host, and change nothing.")
    var check = false

    @Option(
        help: ArgumentHelp("Seconds within which every host has to be armed, else all are disarmed again.")
    )
    var within = 180.0

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard within >= 1, within <= 3600 else {
            throw ValidationError("--within \(within) is not between 1 and 3600 seconds")
        }
        _ = try address
    }

    private var address: StatefileAddress? {
        get throws {
            guard let statefile else { return nil }
            do throws(StatefileAddressError) { return try StatefileAddress(statefile) } catch {
                throw ValidationError("--statefile \(error)")
            }
        }
    }

    /// What came of it, for programs.
    struct Outcome: Encodable {
        /// `active` when high availability is on.
        var state: PoolStateWord
        var message: String
        var check: EnableCheck
    }

    func run() throws {
        let address = try address
        let status = try connection.ask(.daemon, StatusCommand())
        let before = try connection.ask(.manager, HostListCommand())
        let found = EnableCheck(before, statefile: address)
        if status.poolState == .active, status.phase == .member, !check {
            if let address, status.statefile.path != "\(address)" {
                let used = status.statefile.path
                return try fail(.active, "high availability is on, with the statefile \(used)", found)
            }
            return try tell(.active, "high availability is on", found)
        }
        // Asked to enable now, it would be watched and, if this host took long, be disabled again.
        if !check, !status.membersElsewhere.isEmpty {
            let names = status.membersElsewhere.joined(separator: ", ")
            let reason = status.joinObstacle?.sentence ?? "'holdfast status' shows when it is"
            return try tell(
                .active,
                "high availability is on (\(names)); this host is not in yet: \(reason)",
                found
            )
        }
        if !output.json, check || !found.isReady { print(EnableCheckText.of(found, output.ink)) }
        guard found.isReady else {
            let names = found.hosts.filter { !$0.obstacles.isEmpty }.map(\.name).joined(separator: ", ")
            return try fail(status.poolState, "nothing was changed: \(names) could not be armed", found)
        }
        if check { return try tell(status.poolState, "every host can be armed; nothing was changed", found) }
        _ = try connection.ask(.daemon, EnableCommand(by: asker.name))
        var arming = Arming(pool: connection, says: !output.json, before: before)
        if try arming.succeeds(within: .seconds(within)) {
            return try tell(.active, "high availability is on: \(arming.members)", found)
        }
        try arming.takeBack(by: asker.name)
        let after = EnableCheck(try connection.ask(.manager, HostListCommand()), statefile: address)
        let reasons = arming.isRefused ? nil : after.reasons(of: arming.missing).map { ": \($0)" }
        let message =
            "\(arming.obstacle)\(reasons ?? ""). All hosts are disarmed again, and their VMs run on; once that "
            + "is mended, run 'holdfast pool ha-enable' again"
        try fail(.disabled, message, after)
    }

    private func tell(_ state: PoolStateWord, _ message: String, _ check: EnableCheck) throws(CommandFailure)
    {
        try output.show(Outcome(state: state, message: message, check: check)) { _ in message }
    }

    private func fail(_ state: PoolStateWord, _ message: String, _ check: EnableCheck) throws(CommandFailure)
    {
        if output.json { print(try Output.json(Outcome(state: state, message: message, check: check))) }
        throw CommandFailure(.refused, message)
    }
}

/// The findings, a host a line.
enum EnableCheckText {
    static func of(_ check: EnableCheck, _ ink: Ink) -> String {
        var lines: [String] = []
        for host in check.hosts {
            let verdict = host.obstacles.isEmpty ? ink.good("can be armed") : ink.bad("cannot be armed")
            lines.append("\(ink.strong(host.name)): \(verdict)")
            for obstacle in host.obstacles { lines.append("  " + ink.bad("! ") + obstacle) }
            for remark in host.remarks { lines.append("  " + ink.warning("~ ") + remark) }
        }
        return lines.joined(separator: "\n")
    }
}
