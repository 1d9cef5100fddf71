import AdminProtocol
import Glibc
import LinuxPlatform
import PoolModel
import StatefileMedium

/// The pool of which the statefile moves, as its hosts' daemons and managers see it.
struct MovingPool {
    let connection: Connection
    let asker: Operator
    let teller: StepTeller
    private let clock = BootClock()

    init(connection: Connection, asker: Operator, teller: StepTeller) {
        (self.connection, self.asker, self.teller) = (connection, asker, teller)
    }

    private static let pause = TimeSpan.milliseconds(100)
    /// How long a host may take for its answer, or to come back on the new statefile.
    private static let patience = TimeSpan.seconds(40)
    /// After so long this host switches high availability on again by itself, should this command be cut off.
    private static let rearmSeconds = 90

    /// What the pool does now.
    func state() throws(CommandFailure) -> PoolStateWord {
        try connection.ask(.daemon, StatusCommand()).poolState
    }

    /// Refuses a pool with a host missing: nobody may be left behind; whether high availability is on.
    func mustBeWhole() throws(CommandFailure) -> Bool {
        let status = try connection.ask(.daemon, StatusCommand())
        guard !status.generation.isEmpty else {
            let why = status.statefile.trouble ?? "the daemon has just started"
            throw CommandFailure(.refused, "this host does not use its statefile: \(why)")
        }
        let isOn = status.poolState == .active
        let missing = status.hosts.filter { host in
            !(host.isOwn || host.isHeard) || !host.isStorageLive || (isOn && host.phase != .member)
        }
        guard missing.isEmpty else {
            throw CommandFailure(
                .refused,
                "nothing was changed: every host has to be there for a move, and"
                    + " \(missing.map(\.name).joined(separator: ", ")) is not ('holdfast host list')"
            )
        }
        // A host without VMs knows no view of its own yet when its daemon has just started.
        let isOff = status.poolState == .disabled || status.joinObstacle?.obstacle == .poolDisabled
        guard isOn || isOff else {
            throw CommandFailure(.refused, "the pool is still enabling; try again when it is active")
        }
        return isOn
    }

    /// Has every host try the new place; refuses with the reasons of all that cannot use it.
    func mustAllReach(_ trial: StatefileTrial) throws(CommandFailure) {
        teller.tell("every host tries \(trial.address)")
        _ = try connection.ask(.manager, StatefileTrialCommand(trial))
        let deadline = clock.now() + MovingPool.patience
        while true {
            let hosts = try connection.ask(.manager, HostListCommand()).hosts
            let answers = hosts.map { host in host.facts?.trial.flatMap { $0.id == trial.id ? $0 : nil } }
            let troubles = zip(hosts, answers).compactMap { host, answer in
                answer?.trouble.map { "\(host.name): \($0)" }
            }
            let silent = zip(hosts, answers).filter { $0.1 == nil }.map(\.0.name)
            guard !silent.isEmpty, clock.now() < deadline else {
                let unanswered = silent.map {
                    "\($0): no answer; is holdfast-manager there, and of this version?"
                }
                let all = troubles + unanswered
                if all.isEmpty { return }
                throw CommandFailure(.refused, "nothing was changed:\n  \(all.joined(separator: "\n  "))")
            }
            clock.sleep(until: clock.now() + MovingPool.pause)
        }
    }

    /// High availability off, and on again by itself should this command not come to its end.
    func switchOff() throws(CommandFailure) {
        teller.tell("high availability is switched off; the VMs run on")
        _ = try connection.ask(
            .manager,
            RearmCommand(afterSeconds: MovingPool.rearmSeconds, by: asker.name)
        )
        _ = try connection.ask(.daemon, DisableCommand(by: asker.name))
    }

    /// The move was taken back: this host's manager switches high availability on once all are there again.
    func switchOnLater() {
        _ = try? connection.ask(.manager, RearmCommand(afterSeconds: 0, by: asker.name))
    }

    /// Waits until this host's daemon works on the new statefile.
    func waitUntilHere(_ target: StatefileSource) throws(CommandFailure) {
        teller.tell("the hosts follow")
        let deadline = clock.now() + MovingPool.patience
        while clock.now() < deadline {
            // It is being started anew meanwhile.
            let status = try? connection.ask(.daemon, StatusCommand())
            if let status, status.statefile.path == "\(target)", !status.generation.isEmpty { return }
            clock.sleep(until: clock.now() + MovingPool.pause)
        }
        throw CommandFailure(
            .timedOut,
            "the pool has moved to \(target), and the daemon of this host is not there yet: 'holdfast status' says why."
                + " High availability is off until 'holdfast pool ha-enable'"
        )
    }

    /// Waits until high availability is on again, which the hosts see to by themselves.
    func waitUntilOn() throws(CommandFailure) {
        let before = try connection.ask(.manager, HostListCommand())
        var arming = Arming(pool: connection, says: !teller.isSilent, before: before)
        guard try arming.succeeds(within: .seconds(120)) else {
            throw CommandFailure(
                .timedOut,
                "the pool has moved, and high availability is still off: \(arming.obstacle). It comes on by itself once"
                    + " every host is there"
            )
        }
        _ = try? connection.ask(.manager, RearmCommand(afterSeconds: nil, by: asker.name))
    }
}
