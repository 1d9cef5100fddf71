import ArgumentParser
import DaemonAPI
import Glibc
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast host evacuate`.
struct HostEvacuate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "evacuate",
        abstract: "Move the VMs off this host for a shutdown; a system shutdown runs this by itself.",
        discussion: """
            Each VM follows its setting on-host-shutdown. By default it migrates. If it cannot, it is shut down \
            and restarted elsewhere, or here after the boot. The host takes VMs again after its next boot, or \
            after 'holdfast host maintenance off'.
            If the host runs Ceph OSDs or a monitor, the command then waits until Ceph can do without them.

            EXAMPLE: holdfast host evacuate --dry-run
            """
    )

    @Flag(help: "Show what a shutdown would do, and change nothing.")
    var dryRun = false

    @Option(help: ArgumentHelp("Wait for Ceph at most this long.", valueName: "seconds"))
    var cephWait: UInt16 = 600

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        // systemd forces a reboot after 30 minutes, and the host must still leave the pool.
        let latest = BootClock().now() + .seconds(24 * 60)
        let status = try connection.ask(.daemon, StatusCommand())
        if status.phase == .member, status.poolState == .active {
            try ShutdownEvacuation(host: status.host, connection: connection, output: output).run(
                by: asker.name,
                isDry: dryRun
            )
        } else {
            try output.say("\(status.host) is not a member of an active pool: nothing is moved")
        }
        // Without a master nobody can announce that all hosts shut down, so each would wait for the others.
        if status.poolState == .active { try awaitCeph(status.host, latest: latest) }
    }

    /// A shutdown cannot be called off, but systemd stops Ceph's daemons only after this command.
    private func awaitCeph(_ host: String, latest: MonotonicInstant) throws(CommandFailure) {
        let deadline = min(latest, BootClock().now() + .seconds(Double(cephWait)))
        var objection: String?
        var shown: String?
        while true {
            // The manager may be restarting.
            if let report = try? connection.ask(.manager, HostEvacuationCommand(host: host)) {
                objection = report.cephObjection
            }
            guard let objection else { return }
            guard !dryRun, BootClock().now() < deadline else {
                throw CommandFailure(
                    .refused,
                    "\(objection). Guests' disks can hang while it is down; see 'ceph status'"
                )
            }
            if objection != shown, !output.json {
                print("\(objection); waiting at most \(cephWait) s")
                fflush(nil)
            }
            shown = objection
            sleep(1)
        }
    }
}

/// Empties a host of the pool's VMs, and says what happens to each.
struct ShutdownEvacuation {
    let host: String
    let connection: Connection
    let output: Output

    /// How long the master has to accept.
    ///
    /// It covers a change of master.
    private static let timeoutSeconds = 45

    func run(by: String?, isDry: Bool = false) throws(CommandFailure) {
        var report = try look()
        let (total, seconds) = (report.steps.count, report.shutdownSeconds ?? 0)
        try output.show(report) { _ in
            // The other hosts may be about to shut down too, so only a dry run predicts.
            let lines =
                isDry
                ? report.steps.map { "\($0.vm) \($0.atShutdown ?? "")" }
                : ["emptying \(host) of \(report.steps.map(\.vm).joined(separator: ", "))"]
            return total == 0
                ? "no VM of the pool runs on \(host)"
                : (lines + ["this takes at most \(seconds) s"]).joined(separator: "\n")
        }
        // An empty host announces its shutdown too, so that no VM is sent to it.
        guard !isDry else { return }
        var command = HostMaintenanceCommand(host: host, isOn: true)
        command.isShutdown = true
        command.by = by
        _ = try connection.ask(.manager, command)
        var shown: Set<String> = []
        let begun = BootClock().now()
        while true {
            let held = report.heldVMs ?? []
            if held.isEmpty, report.isInMaintenance || BootClock().now() - begun > .seconds(5) { return }
            let limit = report.isInMaintenance ? seconds : ShutdownEvacuation.timeoutSeconds
            guard BootClock().now() - begun < .seconds(Double(limit)) else {
                let advice =
                    report.isInMaintenance
                    ? "'holdfast vm list' says why, and 'holdfast vm stop --force' ends a VM"
                    : "the master has not accepted the shutdown, see 'holdfast status'"
                throw CommandFailure(
                    .timedOut,
                    "VMs still run on \(host) after \(limit) s: \(held.joined(separator: ", ")); \(advice)"
                )
            }
            usleep(300_000)
            // The manager may be restarting.
            report = (try? look()) ?? report
            for (vm, outcome) in (report.outcomes ?? [:]).sorted(by: { $0.key < $1.key })
            where shown.insert(vm).inserted && !output.json {
                print("\(vm) \(outcome)")
                fflush(nil)
            }
        }
    }

    /// Unmanaged guests are left to libvirt-guests.
    private func look() throws(CommandFailure) -> EvacuationReport {
        var report = try connection.ask(.manager, HostEvacuationCommand(host: host))
        report.steps.removeAll { $0.atShutdown == nil }
        return report
    }
}
