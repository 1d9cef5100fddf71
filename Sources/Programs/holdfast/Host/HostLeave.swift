import AdminProtocol
import ArgumentParser
import Glibc
import LinuxPlatform
import PoolModel

/// `holdfast host leave` ([LEAVE-1]).
struct HostLeave: DaemonOrder {
    static let configuration = CommandConfiguration(
        commandName: "leave",
        abstract: "Take this host out of the liveset cleanly, for maintenance or shutdown.",
        discussion: """
            Works only while no guest runs here: the daemon refuses otherwise and stays armed. Afterwards \
            the watchdog is disarmed, nothing is restarted and nothing is alarmed. 'holdfast host stay' \
            takes it back.

            With --stop-machines the VMs that run here are stopped first, and stay off. With --wait the \
            command ends only once the host has left. With --or-fence a host that has not left by then stops \
            itself: its VMs are killed and it resets, so that they can be restarted elsewhere at once; a \
            shutdown of the system does it so.

            EXAMPLE: holdfast host leave
            EXAMPLE: holdfast host leave --stop-machines --wait 180
            """
    )

    @Flag(help: "Stop the VMs that run on this host first; they stay off.")
    var stopVMs = false

    @Option(help: ArgumentHelp("Seconds to wait until this host has left.", valueName: "seconds"))
    var wait = 0.0

    @Flag(help: "Fence this host if it has not left by then.")
    var orFence = false

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard wait >= 0, wait <= 3600 else {
            throw ValidationError("--wait \(wait) is not between 0 and 3600 seconds")
        }
        guard wait > 0 || !orFence else {
            throw ValidationError("--or-fence needs --wait: how long this host may take to leave")
        }
    }

    func run() throws {
        let status = try connection.ask(.daemon, StatusCommand())
        // Nothing to leave: a host that shuts down without having joined is not kept.
        if status.phase != .member, status.phase != .leaving {
            print("\(status.host) is no member (\(status.phase.rawValue)): there is nothing to leave")
            return
        }
        var deadline = now + wait
        var hasStopped = false
        while true {
            do {
                if stopVMs { try stopAll(on: status.host, deadline: wait > 0 ? deadline : now + 60) }
                // Its VMs may have taken all the time.
                if !hasStopped { deadline = max(deadline, now + min(wait, 30)) }
                hasStopped = true
                try order(LeaveCommand(by: asker.name))
                return try waitUntilLeft(deadline)
            } catch {
                guard orFence else { throw error }
                if now >= deadline { return try fence(status.host, error) }
                usleep(1_000_000)
            }
        }
    }

    private func fence(_ host: String, _ error: any Error) throws {
        let reason = (error as? CommandFailure)?.message ?? "\(error)"
        print("\(host) cannot leave (\(reason)): it fences itself")
        try order(FenceCommand(host: host, by: asker.name))
    }

    private func stopAll(on host: String, deadline: Double) throws {
        var deadline = deadline
        var asked: Set<String> = []
        while true {
            let mayRun = try connection.ask(.daemon, StatusCommand()).hasGuests
            do {
                let list = try connection.ask(.manager, VMListCommand())
                let here = list.vms.filter { $0.host == host && $0.state != "off" }
                if here.isEmpty, !mayRun { return }
                // A guest that was asked to stop has its time, however long this command was to wait.
                if here.contains(where: { !asked.contains($0.name) }) {
                    deadline = max(deadline, now + Double(list.stopGraceSeconds ?? 60) + 20)
                }
                try stop(here, &asked)
                guard now < deadline else {
                    throw CommandFailure(
                        .timedOut,
                        "VMs still run on \(host): \(here.map(\.name)); nothing was left"
                    )
                }
            } catch {
                guard orFence, now < deadline else { throw error }
                // The manager may be on its way up again; where nothing runs it is not needed.
                if !mayRun { return }
            }
            usleep(500_000)
        }
    }

    private func stop(_ vms: [VMReport], _ asked: inout Set<String>) throws {
        var failure: (any Error)?
        for vm in vms where !asked.contains(vm.name) {
            var command = VMStopCommand(vm: vm.name)
            command.by = asker.name ?? "holdfast host leave"
            do {
                _ = try connection.ask(.manager, command)
                asked.insert(vm.name)
                print("\(vm.name) is being stopped")
            } catch {
                // The others are stopped all the same.
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
    }

    private func waitUntilLeft(_ deadline: Double) throws {
        while wait > 0 {
            let status = try connection.ask(.daemon, StatusCommand())
            if status.phase == .left, !status.fencing.isArmed {
                print("\(status.host) has left, and is disarmed")
                return
            }
            if status.phase == .left, status.fencing.isUnstoppable == true {
                print(
                    "\(status.host) has left; its watchdog cannot be stopped (nowayout) and is fed on: do not kill"
                        + " holdfastd"
                )
                return
            }
            guard now < deadline else {
                throw CommandFailure(
                    .timedOut,
                    "\(status.host) has not left after \(wait) s (\(status.phase.rawValue)): 'holdfast status' says why"
                )
            }
            usleep(300_000)
        }
    }

    /// Seconds of a clock that nobody sets.
    private var now: Double { Double(BootClock().now().nanoseconds) / 1e9 }
}
