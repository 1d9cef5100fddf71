import ArgumentParser
import DaemonAPI
import Health
import LinuxPlatform
import ManagerAPI
import PoolModel
import Statefile

/// `holdfast pool ha-enable` ([JOIN-3]).
struct PoolEnable: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ha-enable",
        abstract: "Turn high availability on: check every host, arm them all, or change nothing.",
        discussion: """
            The command first checks that every host reaches the statefile, hears the others, can arm its \
            watchdog and has matching timing. If a check fails, it reports the problems of all hosts and \
            changes nothing. Otherwise it arms all hosts while their VMs keep running. If one host cannot arm, \
            it disarms all hosts again and prints the reason. A pool that is already enabled is not changed.

            EXAMPLE: holdfast pool ha-enable
            EXAMPLE: holdfast pool ha-enable --statefile iscsi://10.0.0.9/iqn.2026-01.org.example:ha/1 --check
            """
    )

    @Option(
        help: ArgumentHelp(
            "Refuse unless every host is configured with this statefile.",
            valueName: "url"
        )
    )
    var statefile: String?

    @Flag(help: "Check every host, and change nothing.")
    var check = false

    @Option(
        help: ArgumentHelp("Seconds to wait for every host to arm. After that, all are disarmed again.")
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

    /// The result for `--json`.
    struct Outcome: Codable {
        /// `active` when high availability is on.
        var state: PoolStateWord
        var message: String
        var check: EnableCheck
    }

    func run() throws {
        let address = try address
        let status = try connection.ask(.daemon, StatusCommand())
        if check, !status.membersElsewhere.isEmpty || status.epoch > 0, let blindness = status.blindness {
            throw CommandFailure(.refused, blindness)
        }
        let before = try settledHosts(status)
        let found = EnableCheck(before, statefile: address)
        if status.poolState == .active, status.phase == .member, !check {
            if let address, status.statefile.path != "\(address)" {
                let used = status.statefile.path
                return try fail(.active, "high availability is on, with the statefile \(used)", found)
            }
            connection.record("switch high availability on", by: asker.name)
            return try report(.active, "high availability is on", found)
        }
        // The pool is already enabled elsewhere, so do not enable it from here: if this host joined slowly,
        // that attempt would disable the pool.
        if !check, !status.membersElsewhere.isEmpty {
            let names = status.membersElsewhere.joined(separator: ", ")
            let reason = status.joinObstacle?.message ?? "'holdfast status' shows the progress"
            return try report(
                .active,
                "high availability is on (\(names)); this host has not joined yet: \(reason)",
                found
            )
        }
        if !output.json, check || !found.isReady { print(EnableCheckText.of(found, output.ink)) }
        guard found.isReady else {
            let names = found.hosts.filter { !$0.obstacles.isEmpty }.map(\.name).joined(separator: ", ")
            return try fail(status.poolState, "nothing was changed: \(names) could not be armed", found)
        }
        if check {
            return try report(status.poolState, "every host can be armed; nothing was changed", found)
        }
        _ = try connection.ask(.daemon, EnableCommand(by: asker.name))
        var arming = Arming(pool: connection, says: !output.json, before: before)
        if try arming.succeeds(within: .seconds(within)) {
            connection.record("switch high availability on", by: asker.name)
            return try report(.active, "high availability is on: \(arming.members)", found)
        }
        try arming.cancel(by: asker.name)
        let after = EnableCheck(try connection.ask(.manager, HostListCommand()), statefile: address)
        let reasons = arming.isRefused ? nil : after.reasons(of: arming.missing).map { ": \($0)" }
        let message =
            "\(arming.obstacle)\(reasons ?? ""). All hosts are disarmed again, and their VMs keep running;"
            + " once that is fixed, run 'holdfast pool ha-enable' again"
        try fail(.disabled, message, after)
    }

    /// The hosts' reports, once those from the first moments of a daemon have had time to be replaced.
    private func settledHosts(_ status: StatusReport) throws(CommandFailure) -> HostListReport {
        let clock = BootClock()
        let deadline = clock.now() + (status.poolState == .active ? .zero : EnableCheck.settling)
        while true {
            let report = try connection.ask(.manager, HostListCommand())
            if !EnableCheck.mayPassSoon(report) || clock.now() >= deadline { return report }
            clock.sleep(until: clock.now() + .milliseconds(500))
        }
    }

    private func report(_ state: PoolStateWord, _ message: String, _ check: EnableCheck)
        throws(CommandFailure)
    {
        try output.show(Outcome(state: state, message: message, check: check)) { _ in message }
    }

    private func fail(_ state: PoolStateWord, _ message: String, _ check: EnableCheck) throws(CommandFailure)
    {
        if output.json { print(try Output.json(Outcome(state: state, message: message, check: check))) }
        throw CommandFailure(.refused, message)
    }
}

/// The findings as text, grouped by host.
enum EnableCheckText {
    static func of(_ check: EnableCheck, _ ink: Ink) -> String {
        var lines: [String] = []
        for host in check.hosts {
            let verdict = host.obstacles.isEmpty ? ink.good("can be armed") : ink.bad("cannot be armed")
            lines.append("\(ink.strong(host.name)): \(verdict)")
            for obstacle in host.obstacles { lines.append("  " + ink.bad("! ") + obstacle.alertText) }
            for remark in host.remarks { lines.append("  " + ink.warning("~ ") + remark.text()) }
        }
        return lines.joined(separator: "\n")
    }
}
