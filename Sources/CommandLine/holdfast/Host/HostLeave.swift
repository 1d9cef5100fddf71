import ArgumentParser
import Config
import DaemonAPI
import Glibc
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast host leave` ([LEAVE-1]).
struct HostLeave: OrderCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave",
        abstract: "Take a host out of the liveset cleanly, for maintenance or shutdown.",
        discussion: """
            This works only while no guest runs there. Otherwise the daemon refuses and stays armed. After the \
            host has left, its watchdog is disarmed. No VM is restarted and no alert is raised. It joins again \
            after 'systemctl restart holdfastd'.

            With --stop-vms the VMs that run there are stopped first, and stay off. With --wait the \
            command ends only once the host has left. With --or-fence a host that has not left by then fences \
            itself: its VMs are killed and it resets, so that they can be restarted elsewhere at once. A \
            system shutdown uses --evacuate, --wait and --or-fence.

            EXAMPLE: holdfast host leave
            EXAMPLE: holdfast host leave --stop-vms --wait 180
            """
    )

    @Argument(help: "The host. (default: this one)")
    var host: String?

    @Flag(
        name: .customLong("stop-vms"),
        help: "Stop the VMs that run on the host first; they stay off."
    )
    var stopVMs = false
    @Flag(help: "Move the VMs away first, as 'holdfast host evacuate' does.")
    var evacuate = false

    @Option(help: ArgumentHelp("Seconds to wait until the host has left.", valueName: "seconds"))
    var wait = 0.0

    @Flag(help: "Fence the host if it has not left when --wait expires.")
    var orFence = false

    @Flag(help: "Cancel a leave that has not finished yet.")
    var cancel = false

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard !cancel || !(stopVMs || evacuate || wait > 0) else {
            throw ValidationError("--cancel goes with none of --stop-vms, --evacuate and --wait")
        }
        guard wait >= 0, wait <= 3600 else {
            throw ValidationError("--wait \(wait) is not between 0 and 3600 seconds")
        }
        guard wait > 0 || !orFence else {
            throw ValidationError("--or-fence needs --wait: how long the host may take to leave")
        }
    }

    func run() throws {
        guard !cancel else { return try order(.stay, on: host, by: asker.name) }
        let own = try connection.ask(.daemon, StatusCommand())
        if !orFence, own.poolState == .active, let fall = connection.forecast(without: host ?? own.host) {
            output.note("without \(host ?? own.host), \(fall)")
        }
        try leave(host ?? own.host, isActive: own.poolState == .active)
        guard host ?? own.host == own.host else { return }
        if evacuate, orFence { keepCephForOthers() }
        // Only a system shutdown gives both options.
        guard evacuate, orFence, let status = try? connection.ask(.daemon, StatusCommand()),
            status.phase == .left, !status.hasGuests
        else { return }
        try TextFile.write(
            "\(status.takenAtNanoseconds)",
            to: connection.directory + "/" + PathSettings.shutdownFileName
        )
    }

    /// The status of the host's daemon; nil if that is another host.
    private func daemon() throws(CommandFailure) -> StatusReport? {
        let status = try connection.ask(.daemon, StatusCommand())
        return host ?? status.host == status.host ? status : nil
    }

    /// A `PhaseWord`, or for another host any state of `holdfast host list`.
    private func phase(of name: String) throws(CommandFailure) -> String {
        if let status = try daemon() { return status.phase.rawValue }
        _ = try connection.row(name)
        return try connection.ask(.manager, HostListCommand()).hosts.first { $0.name == name }?.state ?? ""
    }

    private func leave(_ name: String, isActive: Bool) throws {
        let present = try phase(of: name)
        // A host that never joined has nothing to leave. Do not delay its shutdown.
        guard ["member", "leaving", "silent"].contains(present) else {
            return try output.say("\(name) is not a member (\(present)): there is nothing to leave")
        }
        // After `host evacuate`, the VMs have had their time.
        if evacuate, isActive,
            (try? connection.ask(.manager, HostEvacuationCommand(host: name)))?.isShuttingDown != true
        {
            do throws(CommandFailure) {
                try ShutdownEvacuation(host: name, connection: connection, output: output).run(by: asker.name)
            } catch {
                guard orFence else { throw error }
                output.note(error.message)
            }
        }
        var deadline = now + wait
        var hasStopped = false
        let settled = now + 10
        while true {
            do {
                if stopVMs { try stopAll(on: name, deadline: wait > 0 ? deadline : now + 60) }
                // Stopping the VMs may have used up the whole timeout.
                if !hasStopped { deadline = max(deadline, now + min(wait, 30)) }
                hasStopped = true
                awaitStandIn()
                // After an evacuation the manager asks to leave too.
                if try ["member", "silent"].contains(phase(of: name)) {
                    try order(.leave, on: host, by: asker.name)
                }
                if wait > 0 { try waitUntilLeft(name, deadline) }
                return
            } catch {
                // The host's daemon learns a moment later than the master that the last VM has gone.
                let isEarly =
                    evacuate && (error as? CommandFailure)?.code == AdminErrorCode.guestsRun.rawValue
                    && now < settled
                guard orFence || isEarly else { throw error }
                if orFence, now >= deadline { return try fence(name, error) }
                usleep(1_000_000)
            }
        }
    }

    /// While all hosts shut down, keeps this host's part of Ceph running until the others have left too.
    ///
    /// They need the statefile for that. Without it the slowest would reset instead of powering off.
    private func keepCephForOthers() {
        guard let status = try? connection.ask(.daemon, StatusCommand()),
            status.statefile.path.hasPrefix("rados://")
        else { return }
        let deadline = now + wait
        var hasSaid = false
        while now < deadline, let list = try? connection.ask(.manager, HostListCommand()) {
            let runsCeph = list.hosts.contains { $0.name == status.host && $0.facts?.storageDuty != nil }
            let members = list.hosts.filter {
                $0.name != status.host && ["member", "leaving"].contains($0.state)
            }
            guard runsCeph, !members.isEmpty, members.allSatisfy(\.isInMaintenance) else { return }
            if !hasSaid { output.note("Ceph keeps running here until the other hosts have left") }
            hasSaid = true
            usleep(500_000)
        }
    }

    /// Waits for the end of a stand-in, which the daemon cannot tell from a guest.
    private func awaitStandIn() {
        while (try? daemon())?.hasGuests == true,
            let status = try? connection.ask(.manager, ManagerStatusCommand()), status.hasStandIn,
            status.daemonAgeMilliseconds ?? .max < 5000
        {
            usleep(200_000)
        }
    }

    private func fence(_ host: String, _ error: any Error) throws {
        let reason = (error as? CommandFailure)?.message ?? "\(error)"
        output.note("\(host) cannot leave (\(reason)): it fences itself")
        try order(FenceCommand(host: host, by: asker.name))
    }

    private func stopAll(on host: String, deadline: Double) throws {
        var deadline = deadline
        var asked: Set<String> = []
        while true {
            let mayRun = try daemon()?.hasGuests
            do {
                let list = try connection.ask(.manager, VMListCommand())
                let here = list.vms.filter { $0.host == host && $0.state != "off" }
                if here.isEmpty, mayRun != true { return }
                // A guest always gets its full stop grace, even if --wait is shorter.
                if here.contains(where: { !asked.contains($0.name) }) {
                    deadline = max(deadline, now + Double(list.stopGraceSeconds ?? 60) + 20)
                }
                try stop(here, &asked)
                guard now < deadline else {
                    throw CommandFailure(
                        .timedOut,
                        "VMs still run on \(host): \(here.map(\.name)); the host has not left"
                    )
                }
            } catch {
                guard orFence, now < deadline else { throw error }
                // The manager may be restarting. It is not needed if no guest runs here.
                if mayRun == false { return }
            }
            usleep(500_000)
        }
    }

    private func stop(_ vms: [VMReport], _ asked: inout Set<String>) throws {
        var failure: (any Error)?
        for vm in vms where !asked.contains(vm.name) {
            do {
                _ = try connection.submit(
                    StopRequest(name: vm.name),
                    by: asker.name ?? "holdfast host leave",
                    wait: 0
                )
                asked.insert(vm.name)
                output.note("\(vm.name) is being stopped")
            } catch {
                // Keep stopping the other VMs.
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
    }

    private func waitUntilLeft(_ name: String, _ deadline: Double) throws {
        for _ in Polling(for: .seconds(deadline - now)) where try phase(of: name) == "left" {
            guard let fencing = try daemon()?.fencing else { return output.note("\(name) has left") }
            if !fencing.isArmed { return output.note("\(name) has left, and is disarmed") }
            guard fencing.isUnstoppable == true else { continue }
            let caution = "its watchdog cannot be stopped (nowayout) and is fed on: do not kill holdfastd"
            return output.note("\(name) has left; \(caution)")
        }
        let state = try phase(of: name)
        throw CommandFailure(
            .timedOut,
            "\(name) has not left after \(wait) s (\(state)): 'holdfast status' says why"
        )
    }

    /// Monotonic time in seconds.
    private var now: Double { Double(BootClock().now().nanoseconds) / 1e9 }
}
