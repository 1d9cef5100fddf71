import ArgumentParser
import DaemonAPI
import Health
import LinuxPlatform
import ManagerAPI
import PoolModel

struct PoolCheck: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Audit the pool: what would fail, what follows, and what to do about it.",
        discussion: """
            Every host checks its cables and storage paths for single points of failure. It also checks its \
            watchdog, clock, MTU, storage latency, libvirt's hook and autostart, and its way to every other host for \
            heartbeats and migration. For each VM it checks disks, firmware state and the definition. This \
            changes nothing and is safe while VMs run.

            A table compares the hosts' time zones, QEMU users, security drivers and versions. \
            Each host compares its worst statefile round and the longest silence of a peer with the timing profile.

            It also lists all that 'status' shows. The exit status is 3 for a critical finding, an error or a \
            warning. To accept a warning for good, run 'holdfast pool set acknowledged-warnings=CODE,CODE'.

            EXAMPLE: holdfast pool check
            EXAMPLE: holdfast pool check --ignore one-portal --json
            """
    )

    @Flag(help: "Check only whether each VM can start on each host, and migrate.")
    var vms = false

    @Option(
        help: ArgumentHelp("Leave out findings that you accept; repeat it for several.", valueName: "code")
    )
    var ignore: [String] = []

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    /// How long the hosts may take, which is longer than all their probes together.
    private static let timeout = TimeSpan.seconds(30)

    func validate() throws {
        guard let word = ignore.first(where: { Condition.Code(rawValue: $0) == nil }) else { return }
        throw ValidationError("--ignore \(word): there is no such code; each finding begins with its code")
    }

    func run() throws {
        connection.printBlindness(output)
        let report = try audit()
        try output.show(report, report.text)
        if report.isOff { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    /// Asks the hosts, and prints nothing.
    func audit() throws(CommandFailure) -> AuditReport {
        let hosts = vms ? nil : try auditHosts(connection.ask(.manager, PoolAuditCommand()))
        let check = try connection.check(nil)
        var report = AuditReport(checkedCount: check.checkedCount, unstartable: check.unstartable)
        let managers = try connection.ask(.manager, ConditionsCommand())
        var found = check.conditions
        if let hosts {
            report.unanswered = hosts.unanswered
            report.hosts = hosts.comparison(check)
            found += report.hosts?.conditions ?? []
            let status = try connection.ask(.daemon, StatusCommand())
            report.survival = status.outageLimits.map {
                hosts.survival($0, gated: status.hosts.filter { $0.isGated == true }.map(\.name))
            }
            found += status.conditions(with: managers.conditions).filter { $0.code != .softdogAllowed }
            found += hosts.conditions + hosts.mirrorConditions(try connection.ask(.manager, VMListCommand()))
            for level in try connection.ask(.manager, FenceListCommand()).levels where !level.isVerified {
                let details = ["agents": level.agents.joined(separator: " + "), "level": "\(level.level)"]
                found.append(Condition(.agentNotVerified, .host(level.host), details))
            }
            // A manager that has just started has no plan yet.
            let plan = try? connection.ask(.manager, PoolPlanCommand())
            found += plan?.conditions(vmCount: check.checkedCount) ?? []
            found += hosts.cephConditions(failuresToTolerate: plan?.failuresToTolerate ?? 0)
        }
        for host in check.unanswered where !report.unanswered.contains(host) {
            report.unanswered.append(host)
            found.append(Condition(.noAnswer, .host(host)))
        }
        report.setFindings(
            found,
            ignoring: managers.acknowledged + ignore.compactMap { Condition.Code(rawValue: $0) }
        )
        return report
    }

    /// Waits for every host whose manager works.
    private func auditHosts(_ request: RequestStatus) throws(CommandFailure) -> PoolAudit {
        var request = request
        var list = try connection.ask(.manager, HostListCommand())
        func isAwaited(_ host: HostSummary) -> Bool {
            // A manager that has just started reports no facts for a moment.
            guard let facts = host.facts else { return host.state == .member }
            return facts.phase != nil && ![.removed, .lost].contains(host.state)
                && request.answers?[host.name] == nil
        }
        for _ in Polling(for: PoolCheck.timeout) {
            guard request.state == .pending, list.hosts.contains(where: isAwaited) else { break }
            request = try connection.answer(to: request, wait: 0)
            list = try connection.ask(.manager, HostListCommand())
        }
        return PoolAudit(
            list,
            results: request.answers?.compactMapValues(\.audit) ?? [:],
            vms: Set(try connection.ask(.manager, VMListCommand()).vms.map(\.name))
        )
    }
}

extension Connection {
    /// Gives the hosts five seconds to finish their checks.
    func check(_ vm: String?) throws(CommandFailure) -> PoolCheckReport {
        var report = PoolCheckReport()
        for _ in Polling(for: .seconds(5)) {
            report = try ask(.manager, PoolCheckCommand(vm: vm))
            if report.unanswered.isEmpty { break }
        }
        return report
    }
}
