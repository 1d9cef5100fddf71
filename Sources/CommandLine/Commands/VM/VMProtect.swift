import ArgumentParser
import Control
import DaemonAPI
import FoundationEssentials
import Health
import LinuxPlatform
import ManagerAPI
import Mounts
import PoolModel

/// Which libvirt VMs a command is about.
struct VMChoice: ParsableArguments {
    @Argument(help: ArgumentHelp("The VMs, by their names in libvirt or their UUIDs.", valueName: "name"))
    var names: [String] = []
    @Flag(help: "Every VM instead.") var all = false
    @Option(help: "Only VMs that are defined on this host.") var host: String?

    func validate() throws {
        guard names.isEmpty == all else { throw ValidationError("give either names of VMs or --all") }
    }

    func includes(_ vm: VMReport) -> Bool {
        (host == nil || vm.home == host) && (all || names.contains(vm.name) || names.contains(vm.uuid))
    }

    /// The list, once it has every named VM; a host reports a new VM within a second or two.
    func list(_ connection: Connection) throws(CommandFailure) -> VMListReport {
        var missing = ""
        for _ in Polling(for: .seconds(3)) {
            let list = try connection.ask(.manager, VMListCommand())
            guard list.outside != nil else {
                throw CommandFailure(
                    .refused,
                    "no host has listed libvirt's VMs; see 'holdfast status'"
                )
            }
            _ = try connection.row(host)
            let found = (list.vms + (list.outside ?? [])).filter(includes)
            let absent = names.first { name in !found.contains { $0.name == name || $0.uuid == name } }
            guard let absent else { return list }
            missing = absent
        }
        throw CommandFailure(
            .missing,
            "libvirt has no VM '\(missing)' on \(host ?? "any host that answers");"
                + " nothing was changed. 'holdfast vm list' shows all"
        )
    }
}

/// What `vm protect` and `vm release` print.
struct ProtectionOutcome: Codable {
    /// The VMs for which the command has worked.
    var vms: [VMReport] = []
    var refusals: [String] = []
    /// What stands in the way of a failover.
    var obstacles: [String] = []
    /// By VM: the other hosts' first checks; only for up to five VMs.
    var standbys: [String: [StandbyRow]]?
    var notes: [String] = []

    func conclude(_ output: Output, _ line: (VMReport) -> String) throws(CommandFailure) {
        try output.show(self) { ink in
            let lines = vms.flatMap { vm in
                [line(vm)] + (standbys?[vm.name].map { [StandbyText.of($0, ink)] } ?? [])
            }
            return (lines + obstacles.map { ink.warning("! ") + $0 } + notes).joined(separator: "\n")
        }
        guard refusals.isEmpty else { throw CommandFailure(.refused, refusals.joined(separator: "\n")) }
    }
}

extension RequestCommand {
    /// Asks the home of each VM, and returns what they have refused.
    fileprivate func ask(homesOf vms: [VMReport], spec: VMSpec?, isChosen: Bool = false)
        throws(CommandFailure) -> [String]
    {
        var refusals: [String] = []
        var (bar, count, total) = (ProgressBar(output), 0, vms.count)
        // Send small portions, because a manager handles each in one turn, which must stay short.
        let portions = Dictionary(grouping: vms, by: { $0.home ?? "" }).sorted { $0.key < $1.key }.flatMap {
            host,
            own in
            stride(from: 0, to: own.count, by: 100).map { (host, own.dropFirst($0).prefix(100)) }
        }
        for (host, vms) in portions {
            if portions.count > 1 {
                bar.show("\(ProgressBar.bar(count, of: total))  \(count) of \(total) VMs")
            }
            count += vms.count
            var request = ProtectionRequest(host: host, uuids: vms.map(\.uuid), spec: spec)
            request.isChosen = isChosen
            let status = try submit(request, waitingAtLeast: waiting.wait > 0 && total > 20 ? 60 : 0)
            guard let answer = status.answers?[host] else {
                let names = vms.map(\.name).joined(separator: ", ")
                guard status.state == .pending else {
                    refusals.append(
                        "the manager of \(host) is silent, so nothing was changed for \(names);"
                            + " see 'holdfast why \(host)'"
                    )
                    continue
                }
                guard waiting.wait > 0 else { continue }
                throw CommandFailure(
                    .timedOut,
                    "\(host) has not confirmed the change of \(names), which may follow within a minute;"
                        + " see 'holdfast status' and 'holdfast vm list'"
                )
            }
            refusals += answer.text.split(separator: "\n").map(String.init)
        }
        return refusals
    }
}

extension StandbyRow {
    /// Whether no check has failed for good, and one is under way.
    ///
    /// A libvirt that does not answer counts as under way, because a slow start of the test domain blocks it.
    fileprivate var mayStillPass: Bool {
        let open = [UnknownCause.pending.reason, HostObstacle.hypervisorDown.reason]
        let settled = checks.filter { $0.reason.map(open.contains) != true }
        return settled.count < checks.count && !settled.contains { $0.result == .failed }
    }
}

struct VMProtect: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "protect",
        abstract: "Protect libvirt VMs, on whichever host they are.",
        discussion: """
            Each VM stays an ordinary libvirt VM, and is neither started nor stopped. The pool takes over from its \
            autostart. The command also works while high availability is off.

            For a VM with UEFI or a TPM, it offers to make a directory for that state beside the VM's disk.

            It waits for the other hosts' first checks, and prints them with what stands in the way of a failover. \
            The exit status is 3 unless another host has passed all checks for each VM that runs.

            EXAMPLE: holdfast vm protect web database
            EXAMPLE: holdfast vm protect --all --set on-guest-shutdown=stay-off
            """
    )

    @OptionGroup var choice: VMChoice
    @Option(
        help: ArgumentHelp("Any setting of 'holdfast vm set'; repeat it.", valueName: "key=value"),
        completion: .list(VMSpec.keys.map { $0 + "=" })
    )
    var set: [Assignment] = []
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    private var settings: [Assignment] {
        self.set.byKey["ha-restart-priority"] == nil
            ? set + [Assignment("ha-restart-priority", "restart")] : set
    }

    func validate() throws { _ = try VMSpec(settings) }

    func run() throws {
        let (before, spec) = (try choice.list(connection), try VMSpec(settings))
        connection.printBlindness(output)
        var outcome = ProtectionOutcome()
        var (new, seen) = ([VMReport](), Set<String?>())
        var found = (before.outside ?? []).filter(choice.includes)
        while !found.isEmpty {
            new += try protect(found, spec, &outcome)
            guard choice.all, waiting.wait > 0 else { break }
            // List again: a busy host may have reported all of its VMs only for this request.
            seen.formUnion(found.map(\.uuid))
            let outside = try choice.list(connection).outside ?? []
            found = outside.filter { choice.includes($0) && !seen.contains($0.uuid) }
        }
        let old = before.vms.filter(choice.includes)
        for vm in old where vm.haRestartPriority == .unprotected || !set.isEmpty && !choice.all {
            let texts = (vm.haRestartPriority == .unprotected ? settings : set).byKey
            do throws(CommandFailure) {
                _ = try submit(VMSettingsChange(name: vm.name, settings: texts))
            } catch {
                outcome.refusals.append("'\(vm.name)' keeps its settings: \(error.message)")
            }
        }
        try report(
            Set((old + new).map(\.uuid)),
            outcome,
            restartsAtShutdown: spec.onGuestShutdown != .stayOff && !new.isEmpty
        )
    }

    /// Returns the copy of each VM whose host was asked.
    private func protect(_ found: [VMReport], _ spec: VMSpec, _ outcome: inout ProtectionOutcome)
        throws(CommandFailure) -> [VMReport]
    {
        var new: [VMReport] = []
        for copies in Dictionary(grouping: found, by: \.uuid).values {
            let running = copies.filter { $0.host != nil }
            let best = running.isEmpty ? copies : running
            guard best.count == 1 else {
                let hosts = copies.compactMap(\.home).joined(separator: " and ")
                outcome.refusals.append(
                    "'\(copies[0].name)' is not protected: \(hosts) have it;"
                        + " name the one with its newest definition with --host"
                )
                continue
            }
            new += best
        }
        if spec.priority == .restart, !new.isEmpty,
            let fall = connection.forecast({ pool in for vm in new { pool.protect(vm) } })
        {
            output.printStep("with these VMs, \(fall)")
        }
        outcome.refusals += try ask(homesOf: new, spec: spec, isChosen: choice.host != nil)
        return new
    }

    private func offer(stateDirectory directory: String, _ outcome: inout ProtectionOutcome) {
        let parent = Directory.resolved(URL(filePath: directory).deletingLastPathComponent().path)
        guard (try? MountTable())?.mount(holding: parent)?.isLocal == false else { return }
        let offer =
            "To restart VMs with UEFI or a TPM elsewhere, the pool keeps copies of that state in \(directory)."
        guard (try? confirmation.ask(offer)) != nil else {
            outcome.notes.append(
                "note: with --yes, this command makes \(directory) for UEFI variables and TPM state"
            )
            return
        }
        do {
            try Directory.make(directory, permissions: 0o700)
            let change = PoolSettingsChange(["guest-state-directory": directory])
            try submit(change).requireAnswer()
            // Wait until every host has looked into the directory.
            _ = try? connection.check(nil)
            outcome.notes.append(
                "UEFI variables and TPM state are kept in \(directory) (guest-state-directory)"
            )
        } catch {
            let reason = (error as? CommandFailure)?.message ?? "\(error)"
            outcome.obstacles.append("\(directory) is not the guest-state-directory: \(reason)")
        }
    }

    /// Waits until each VM that runs has a verdict that no pending check can change.
    private func awaitChecks(of uuids: Set<String?>) throws {
        guard waiting.wait > 0, (try? connection.ask(.daemon, StatusCommand()))?.isHAOff == false else {
            return
        }
        for elapsed in Polling(for: CheckTimes.startLimit + .seconds(5), every: .milliseconds(250)) {
            let vms = try connection.ask(.manager, VMListCommand()).vms.filter {
                uuids.contains($0.uuid) && $0.isDesiredOn && $0.haRestartPriority != .unprotected
            }
            // A VM has a verdict only once the master has seen it run.
            if vms.contains(where: { $0.protection == nil }), elapsed < .seconds(5) { continue }
            let open = vms.first { $0.protection == .unverified } ?? vms.first { $0.protection == .atRisk }
            guard let open else { return }
            let report = try connection.ask(.manager, VMWhyCommand(vm: open.name))
            if report.vm.protection == open.protection, !report.standbys.contains(where: \.mayStillPass) {
                return
            }
        }
    }

    /// Waits until the list and the check agree on these VMs, and the other hosts have their firmware state.
    private func settledReports(on uuids: Set<String?>) throws -> (VMListReport, PoolCheckReport) {
        var (list, check) = (VMListReport(), PoolCheckReport())
        for elapsed in Polling(for: .seconds(15), every: .seconds(1)) {
            list = try connection.ask(.manager, VMListCommand())
            check = try connection.ask(.manager, PoolCheckCommand(vm: nil))
            let names = Set(list.vms.filter { uuids.contains($0.uuid) }.map(\.name))
            let isOutdated = list.conditions.contains { old in
                names.contains(old.subject.name)
                    && !check.findings.contains { $0.code == old.code && $0.subject == old.subject }
            }
            // A VM has its conditions only once the master has seen it run.
            let awaitsMaster = list.vms.contains {
                names.contains($0.name) && $0.isDesiredOn && $0.risk == nil
                    && $0.haRestartPriority == .restart && check.bound?.contains($0.name) == true
            }
            guard check.awaitsCopies || isOutdated || awaitsMaster && elapsed < .seconds(5) else { break }
        }
        return (list, check)
    }

    private func report(_ uuids: Set<String?>, _ outcome: ProtectionOutcome, restartsAtShutdown: Bool) throws
    {
        var outcome = outcome
        if let directory = try connection.check(nil).stateDirectory {
            offer(stateDirectory: directory, &outcome)
        }
        try awaitChecks(of: uuids)
        var (after, check) = try settledReports(on: uuids)
        // A VM is at risk until its firmware state is copied, which hides that its checks are pending.
        if after.vms.contains(where: { uuids.contains($0.uuid) && $0.protection == .unverified }) {
            try awaitChecks(of: uuids)
            (after, check) = try settledReports(on: uuids)
        }
        check.findings += after.conditions
        outcome.vms = after.vms.filter { uuids.contains($0.uuid) }
        let names = Set(outcome.vms.map(\.name))
        for vm in outcome.vms where vm.protection != nil && names.count <= 5 {
            let rows = try connection.ask(.manager, VMWhyCommand(vm: vm.name)).standbys
            if !rows.isEmpty { outcome.standbys = (outcome.standbys ?? [:]).merging([vm.name: rows]) { $1 } }
        }
        let findings = check.findings.filter {
            names.contains($0.subject.name) && ![.vmUnprotected, .vmDown, .vmNotRunning].contains($0.code)
                || $0.code == .hostServesStatefile
        }
        outcome.obstacles += ConditionReport.all(of: findings).map(\.summary)
        // A pool of one host, or a full one, has no condition for each VM.
        outcome.obstacles += outcome.vms.filter { vm in
            !findings.contains { $0.subject == .vm(vm.name) && $0.leavesVMUnprotected }
        }
        .compactMap(\.risk).uniqued.filter { risk in !findings.contains { $0.message() == risk } }
        outcome.obstacles +=
            check.unanswered.map { "\($0) has not checked the VMs yet; run 'holdfast pool check'" }
            + after.warnings
        if restartsAtShutdown, !outcome.vms.isEmpty {
            outcome.notes.append(
                "note: after a shutdown inside the guest or through the guest agent, the VM starts again;"
                    + " 'holdfast vm stop' keeps it off"
            )
        }
        outcome.notes.append(after.unprotectedMessage)
        try outcome.conclude(output) { vm in
            let place = vm.host.map { "runs on \($0)" } ?? "is off, and defined on \(vm.home ?? "no host")"
            let isProtected = vm.haRestartPriority != .unprotected && vm.risk == nil
            let lack = vm.protection == .unverified ? "unverified" : "not protected"
            return "\(vm.name) is \(isProtected ? "protected" : "in the pool, but \(lack)"); it \(place)"
        }
        if names.intersection(check.unstartable + (check.bound ?? [])).count > 0
            || outcome.vms.contains(where: { $0.risk != nil })
        {
            throw ExitCode(ExitStatus.reduced.rawValue)
        }
    }
}

struct VMRelease: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "release",
        abstract: "Take libvirt VMs out of the pool, running or not.",
        discussion: """
            Each VM stays on its host as it is, with its snapshots, and gets its autostart back. The \
            command also works while high availability is off. If the VM's host is gone for good, use \
            'holdfast vm migrate' first.

            EXAMPLE: holdfast vm release web
            EXAMPLE: holdfast vm release --all --host lab2
            """
    )

    @OptionGroup var choice: VMChoice
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let vms = try choice.list(connection).vms.filter(choice.includes)
        var outcome = ProtectionOutcome()
        outcome.refusals = vms.filter { $0.home == nil }.map {
            "'\($0.name)' is not released, because no host has its definition yet; try again"
        }
        outcome.refusals += try ask(homesOf: vms.filter { $0.home != nil }, spec: nil)
        let left = Set(try connection.ask(.manager, VMListCommand()).vms.map(\.uuid))
        outcome.vms = vms.filter { !left.contains($0.uuid) }
        outcome.obstacles = outcome.vms.compactMap { vm in
            vm.blockedReason.map { "check the disks of \(vm.name) before you start it: \($0)" }
        }
        if vms.isEmpty { outcome.notes = ["there is nothing to release"] }
        try outcome.conclude(output) {
            "\($0.name) is released; it stays on \($0.home ?? ""), and is not protected any more"
        }
    }
}
