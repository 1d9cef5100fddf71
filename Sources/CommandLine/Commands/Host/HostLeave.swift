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
        abstract: "Take this host out of the pool; its shutdown and the package's removal run this.",
        discussion: """
            The daemon refuses while a guest runs here. A host that has left is disarmed, and joins again with \
            the next run of its daemon. Operators use 'holdfast host maintenance'.
            """,
        shouldDisplay: false
    )

    @Option(help: ArgumentHelp("Seconds to wait until the host has left.", valueName: "seconds"))
    var wait = 0.0

    @Flag(help: "Move the VMs away first, and fence the host if it has not left when --wait expires.")
    var shutdown = false

    @Flag(help: "Cancel a leave that has not finished yet.")
    var cancel = false

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard !cancel || wait == 0 else { throw ValidationError("--cancel does not go with --wait") }
        guard wait >= 0, wait <= 3600 else {
            throw ValidationError("--wait \(wait) is not between 0 and 3600 seconds")
        }
        guard wait > 0 || !shutdown else {
            throw ValidationError("--shutdown needs --wait: how long the host may take to leave")
        }
    }

    func run() throws {
        guard !cancel else { return try order(StayCommand(by: asker.name)) }
        try leave(daemon())
        guard shutdown else { return }
        keepCephForOthers()
        guard let status = try? daemon(), status.phase == .left, !status.hasGuests else { return }
        try TextFile.write(
            "\(status.takenAtNanoseconds)",
            to: connection.directory + "/" + PathSettings.shutdownFileName
        )
    }

    private func daemon() throws(CommandFailure) -> StatusReport {
        try connection.ask(.daemon, StatusCommand())
    }

    private func leave(_ status: StatusReport) throws {
        let (name, phase) = (status.host, status.phase)
        // A host that never joined has nothing to leave. Do not delay its shutdown.
        guard phase == .member || phase == .leaving else {
            return try output.say("\(name) is not a member (\(phase.rawValue)): there is nothing to leave")
        }
        // Evacuate only if `host evacuate` has not run; otherwise the VMs have had their time.
        if shutdown, status.poolState == .active,
            (try? connection.ask(.manager, HostEvacuationCommand(host: name)))?.isShuttingDown != true
        {
            do throws(CommandFailure) {
                try ShutdownEvacuation(host: name, connection: connection, output: output).run(by: asker.name)
            } catch {
                output.printStep(error.message)
            }
        }
        let deadline = now + wait
        while true {
            do {
                awaitTestVM()
                // Check the phase first, because after an evacuation the manager asks to leave too.
                if try daemon().phase == .member { try order(LeaveCommand(by: asker.name)) }
                if wait > 0 { try waitUntilLeft(name, deadline) }
                return
            } catch {
                guard shutdown else { throw error }
                if now >= deadline { return try fence(name, error) }
                usleep(1_000_000)
            }
        }
    }

    /// While all hosts shut down, keeps this host's part of Ceph running until the others have left too.
    ///
    /// The other hosts need the statefile to leave. Without it the slowest host would reset instead of
    /// powering off.
    private func keepCephForOthers() {
        guard let status = try? connection.ask(.daemon, StatusCommand()),
            status.statefile.path.hasPrefix("rados://")
        else { return }
        let deadline = now + wait
        var hasSaid = false
        while now < deadline, let list = try? connection.ask(.manager, HostListCommand()) {
            let runsCeph = list.hosts.contains { $0.name == status.host && $0.facts?.storageDuty != nil }
            let members = list.hosts.filter {
                $0.name != status.host && [.member, .leaving].contains($0.state)
            }
            guard runsCeph, !members.isEmpty, members.allSatisfy(\.isInMaintenance) else { return }
            if !hasSaid { output.printStep("Ceph keeps running here until the other hosts have left") }
            hasSaid = true
            usleep(500_000)
        }
    }

    /// Waits for the end of a test VM, which the daemon cannot tell from a guest.
    private func awaitTestVM() {
        while (try? daemon())?.hasGuests == true,
            let status = try? connection.ask(.manager, ManagerStatusCommand()), status.hasTestVM,
            status.daemonAgeMilliseconds ?? .max < 5000
        {
            usleep(200_000)
        }
    }

    private func fence(_ host: String, _ error: any Error) throws {
        let reason = (error as? CommandFailure)?.message ?? "\(error)"
        output.printStep("\(host) cannot leave (\(reason)): it fences itself")
        try order(FenceCommand(host: host, by: asker.name))
    }

    private func waitUntilLeft(_ name: String, _ deadline: Double) throws {
        for _ in Polling(for: .seconds(deadline - now)) where try daemon().phase == .left {
            let fencing = try daemon().fencing
            if !fencing.isArmed { return output.printStep("\(name) has left, and is disarmed") }
            guard fencing.isUnstoppable == true else { continue }
            let caution = "its watchdog cannot be stopped (nowayout) and is fed on: do not kill holdfastd"
            return output.printStep("\(name) has left; \(caution)")
        }
        let state = try daemon().phase.rawValue
        throw CommandFailure(
            .timedOut,
            "\(name) has not left after \(wait) s (\(state)): 'holdfast status' says why"
        )
    }

    /// Monotonic time in seconds.
    private var now: Double { Double(BootClock().now().nanoseconds) / 1e9 }
}
