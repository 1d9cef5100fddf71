import ArgumentParser
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import PoolModel

struct HostEvacuate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "evacuate",
        abstract: "Move the VMs off this host; runs automatically at shutdown.",
        discussion: """
            Each VM follows its setting on-host-shutdown. By default it migrates. If it cannot, it is shut down \
            and restarted elsewhere, or here after the boot. The host takes VMs again after its next boot, or \
            after 'holdfast host maintenance off'.
            If the host runs Ceph OSDs or a monitor, the command then waits until Ceph can do without them.
            """,
        shouldDisplay: false
    )

    @Option(help: ArgumentHelp("Wait for Ceph at most this long.", valueName: "seconds"))
    var cephWait: UInt16 = 600

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        // Stop after 24 minutes: systemd forces a reboot after 30, and the host must still leave the pool.
        let latest = BootClock().now() + .seconds(24 * 60)
        let status = try connection.ask(.daemon, StatusCommand())
        let name = status.host
        if status.phase == .member, status.poolState == .active, status.members.contains(name) {
            try ShutdownEvacuation(host: name, connection: connection, output: output).run(by: asker.name)
        } else {
            // No master takes this request, but the manager then knows why its guests stop.
            if status.poolState == .disabled, let own = try? connection.host(name) {
                var shutdown = MaintenanceRequest(host: own.row, isOn: true)
                shutdown.endingBoot = ""
                _ = try? connection.submit(shutdown, by: asker.name, wait: 0.5)
            }
            try output.say("\(name) is not a member of an active pool: nothing is moved")
        }
        // Wait only in an active pool: without a master, hosts that all shut down would wait for each other.
        if status.poolState == .active { try awaitCeph(name, latest: latest) }
    }

    /// Delays the shutdown while Ceph needs this host; systemd stops Ceph's daemons only after this command.
    private func awaitCeph(_ host: String, latest: MonotonicInstant) throws(CommandFailure) {
        let limit = min(latest - BootClock().now(), .seconds(Double(cephWait)))
        var obstacle: String?
        var progress = ProgressBar(output)
        for _ in Polling(for: limit, every: .seconds(1)) {
            // Ignore a failed call; the manager may be restarting.
            if let report = try? connection.ask(.manager, HostEvacuationCommand(host: host)) {
                obstacle = report.dutyObstacle
            }
            guard let obstacle else { return }
            progress.show("\(obstacle); waiting at most \(cephWait) s")
        }
        let risk = "Guests' disks can hang while it is down; see 'ceph status'"
        throw CommandFailure(.refused, "\(obstacle ?? ""). \(risk)")
    }
}

/// Empties a host of the pool's VMs, and says what happens to each.
///
/// Unmanaged guests are left to libvirt-guests.
struct ShutdownEvacuation {
    let host: String
    let connection: Connection
    let output: Output

    /// How long the master has to accept.
    ///
    /// It covers a change of master.
    private static let timeoutSeconds = 45

    func run(by: String?) throws(CommandFailure) {
        var report = try look()
        let (vms, seconds) = (report.heldVMs ?? [], report.shutdownSeconds ?? 0)
        try output.show(report) { _ in
            vms.isEmpty
                ? "no VM of the pool runs on \(host)"
                : "emptying \(host) of \(vms.joined(separator: ", "))\nthis takes at most \(seconds) s"
        }
        // An empty host announces its shutdown too, so that no VM is sent to it.
        var shutdown = MaintenanceRequest(host: try connection.host(host).row, isOn: true)
        shutdown.endingBoot = ""
        _ = try connection.submit(shutdown, by: by, wait: 0)
        var shown: Set<String> = []
        for elapsed in Polling(for: .seconds(86_400), every: .milliseconds(300)) {
            // Keep the last report if the call fails; the manager may be restarting.
            report = (try? look()) ?? report
            for (vm, outcome) in (report.outcomes ?? [:]).sorted(by: { $0.key < $1.key })
            where shown.insert(vm).inserted {
                output.printStep("\(vm) \(outcome)")
            }
            let held = report.heldVMs ?? []
            if held.isEmpty, report.isInMaintenance || elapsed > .seconds(5) { return }
            let limit = report.isInMaintenance ? seconds : ShutdownEvacuation.timeoutSeconds
            guard elapsed < .seconds(Double(limit)) else {
                let advice =
                    report.isInMaintenance
                    ? "'holdfast vm list' says why, and 'holdfast vm stop --force' ends a VM"
                    : "the master has not accepted the shutdown, see 'holdfast status'"
                throw CommandFailure(
                    .timedOut,
                    "VMs still run on \(host) after \(limit) s: \(held.joined(separator: ", ")); \(advice)"
                )
            }
        }
    }

    private func look() throws(CommandFailure) -> EvacuationReport {
        try connection.ask(.manager, HostEvacuationCommand(host: host))
    }
}
