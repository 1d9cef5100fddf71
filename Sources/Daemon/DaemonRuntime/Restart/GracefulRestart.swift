import Config
import LinuxPlatform
import LivesetEngine
import PoolModel

/// Decides whether the daemon may exit for a graceful restart (SIGHUP, which `systemctl restart` sends).
///
/// The watchdog is not fed during the restart. So `RestartCheck` first tests that the new daemon can take
/// over, and then the engine lengthens the watchdog ([RESTART-1]). While there is an obstacle, this daemon
/// keeps running and the restart waits. Main thread only.
struct GracefulRestart {
    private let settings: DaemonSettings
    private var check: RestartCheck?
    private var nextLook = MonotonicInstant.distantPast
    /// Why the new daemon would fail; nil if no obstacle has been found.
    private(set) var obstacle: String?

    /// When the installed program last passed its check; nil if it has not, or has failed since.
    private var passedAt: MonotonicInstant?
    /// How long a passed check counts while the restart waits for its turn.
    private static let checkLifetime = TimeSpan.seconds(30)

    /// Whether the engine is to prepare the restart.
    var isFit: Bool { passedAt != nil }

    /// Whether only a change of the pool configuration asks for the restart, so that it may be put off.
    var isOptional = true

    init(settings: DaemonSettings) { self.settings = settings }

    enum Verdict {
        case wait
        /// The restart may begin.
        case begin
        /// The restart was cancelled.
        case takenBack
    }

    /// Starts a check at most every two seconds, and polls it without blocking.
    mutating func look(isArmed: Bool, status: EngineStatus?, hosts: [String], now: MonotonicInstant)
        -> Verdict
    {
        if let check {
            guard let outcome = check.outcome(now: now) else { return .wait }
            self.check = nil
            nextLook = now + .seconds(2)
            obstacle = GracefulRestart.obstacle(outcome, isArmed: isArmed)
            passedAt = obstacle == nil ? now : nil
        }
        let hasPassed = passedAt.map { now - $0 < Self.checkLifetime } ?? false
        if hasPassed, status?.mayRestart ?? true {
            // Seconds have passed. The restart may have been cancelled or replaced by a shutdown.
            return GracefulRestart.isStillWanted() ? .begin : .takenBack
        }
        guard now >= nextLook else { return .wait }
        nextLook = now + .seconds(2)
        if obstacle != nil, !GracefulRestart.isStillWanted() { return .takenBack }
        if hasPassed {
            obstacle = GracefulRestart.delay(status, hosts: hosts)
        } else if isArmed, let status, !status.isStorageLive, status.leaseUntil > now {
            obstacle = GracefulRestart.delay(status, hosts: hosts)
        } else {
            do throws(SystemError) { check = try RestartCheck(settings) } catch {
                (obstacle, passedAt) = ("the installed program cannot be started: \(error)", nil)
            }
        }
        return .wait
    }

    /// The obstacle in `outcome`; a disarmed host can safely restart and wait for its statefile or peers.
    static func obstacle(_ outcome: RestartCheck.Outcome, isArmed: Bool) -> String? {
        switch outcome {
        case .fit: nil
        case .refuses(let why): why
        case .unfit(let why): isArmed ? why : nil
        }
    }

    /// Whether systemd will start a new daemon after this one exits; true if systemd cannot be asked.
    ///
    /// A stopping unit gets no second signal when its job changes, so the daemon must ask.
    private static func isStillWanted() -> Bool {
        guard OwnProcess.environment["NOTIFY_SOCKET"] != nil else { return true }
        let question = """
            state=$(systemctl show -p ActiveState --value holdfastd) || exit 0
            [ "$state" = deactivating ] || exit 0
            systemctl list-jobs --no-legend | grep -Eq 'holdfastd\\.service +restart'
            """
        do throws(SystemError) {
            let answer = try ChildProcess.start("/bin/sh", ["-c", question])
            let ending = answer.ending(deadline: BootClock().now() + .seconds(5))
            if ending == nil { answer.signal(9) }
            return ending != .exited(status: 1)
        } catch {
            return true
        }
    }

    /// Why the engine has not prepared the restart yet.
    static func delay(_ status: EngineStatus?, hosts: [String]) -> String {
        guard let status, status.isStorageLive else {
            return
                "the statefile does not answer, and without it the new daemon could not take over the membership"
        }
        if let other = status.view.restarting, other != status.own {
            return "the daemon of \(hosts[other.row]) is being restarted, and hosts take turns"
        }
        return "the pool has not agreed to it yet; 'holdfast status' shows what is wrong with this host"
    }
}
