import DaemonAPI
import Glibc
import Health
import LinuxPlatform
import ManagerAPI
import PoolModel
import Statefile

/// Talks to the daemon and the manager during a statefile move.
struct MovingPool {
    let connection: Connection
    let asker: Operator
    let teller: StepTeller
    private let clock = BootClock()

    init(connection: Connection, asker: Operator, teller: StepTeller) {
        self.connection = connection
        self.asker = asker
        self.teller = teller
    }

    private static let pause = TimeSpan.milliseconds(100)
    /// How long a host may take for its answer, or to come back on the new statefile.
    private static let timeout = TimeSpan.seconds(40)
    /// If the command is interrupted, this host enables high availability again after this time.
    private static let rearmSeconds = 90

    func state() throws(CommandFailure) -> PoolStateWord {
        try connection.ask(.daemon, StatusCommand()).poolState
    }

    /// Throws if a host is missing, and returns whether high availability is on.
    func mustBeWhole() throws(CommandFailure) -> Bool {
        let status = try connection.ask(.daemon, StatusCommand())
        guard !status.generation.isEmpty else {
            let why = status.statefile.error ?? "the daemon has just started"
            throw CommandFailure(.refused, "this host does not use its statefile: \(why)")
        }
        guard !status.isRehearsing else {
            throw CommandFailure(.refused, "the pool rehearses; first run 'holdfast pool rehearsal --end'")
        }
        let isOn = status.poolState == .active
        let missing = status.hosts.filter { host in
            !(host.isOwn || host.isHeard) || !host.isStorageLive || (isOn && host.phase != .member)
        }
        guard missing.isEmpty else {
            throw CommandFailure(
                .refused,
                "nothing was changed: every host must be available for a move, and"
                    + " \(missing.map(\.name).joined(separator: ", ")) is not ('holdfast host list')"
            )
        }
        guard isOn || status.isHAOff else {
            throw CommandFailure(.refused, "the pool is still enabling; try again when it is active")
        }
        return isOn
    }

    /// Asks every host to test the new location, and throws with the reasons of all that cannot use it.
    func mustAllReach(_ trial: StatefileTrial) throws(CommandFailure) {
        teller.report("every host tries \(trial.address)")
        let request = try connection.submit(trial, by: nil, wait: MovingPool.timeout.inSeconds)
        let errors = try connection.ask(.manager, HostListCommand()).hosts.compactMap { host in
            guard let answer = request.answers?[host.name] else {
                return "\(host.name): no answer; does holdfast-manager run there, in this version?"
            }
            return answer.isAccepted ? nil : "\(host.name): \(answer.text)"
        }
        if errors.isEmpty { return }
        throw CommandFailure(.refused, "nothing was changed:\n  \(errors.joined(separator: "\n  "))")
    }

    /// Turns high availability off, with a timer that turns it on again if this command does not finish.
    func switchOff() throws(CommandFailure) {
        teller.report("high availability is switched off; the VMs keep running")
        _ = try connection.ask(
            .manager,
            RearmCommand(afterSeconds: MovingPool.rearmSeconds, by: asker.name)
        )
        _ = try connection.ask(.daemon, DisableCommand(by: asker.name))
    }

    /// After a cancelled move, asks the manager to enable high availability once all hosts are back.
    func switchOnLater() {
        _ = try? connection.ask(.manager, RearmCommand(afterSeconds: 0, by: asker.name))
    }

    /// Waits until this host's daemon works on the new statefile.
    func waitUntilHere(_ target: StatefileSource) throws(CommandFailure) {
        teller.report("the hosts follow")
        let deadline = clock.now() + MovingPool.timeout
        while clock.now() < deadline {
            // The daemon restarts during this wait.
            let status = try? connection.ask(.daemon, StatusCommand())
            if let status, status.statefile.path == "\(target)", !status.generation.isEmpty { return }
            clock.sleep(until: clock.now() + MovingPool.pause)
        }
        throw CommandFailure(
            .timedOut,
            "the pool has moved to \(target), but this host's daemon has not switched yet: 'holdfast status'"
                + " says why. High availability is off until 'holdfast pool ha-enable'"
        )
    }

    /// Waits until the hosts have turned high availability on again.
    func waitUntilOn() throws(CommandFailure) {
        let before = try connection.ask(.manager, HostListCommand())
        var arming = Arming(pool: connection, says: !teller.isSilent, before: before)
        guard try arming.succeeds(within: .seconds(120)) else {
            throw CommandFailure(
                .timedOut,
                "the pool has moved, but high availability is still off: \(arming.obstacle). It comes on by"
                    + " itself once every host has joined"
            )
        }
        _ = try? connection.ask(.manager, RearmCommand(afterSeconds: nil, by: asker.name))
    }
}
