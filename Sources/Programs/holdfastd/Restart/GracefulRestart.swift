import DaemonConfig
import FoundationEssentials
import LinuxPlatform
import LivesetEngine
import PoolModel

/// Whether this run may make way for a newer one (SIGHUP, which `systemctl restart` sends).
///
/// Nobody feeds the watchdog in between, so the newer run has to come up and to take over the membership. It
/// proves first that it could (`RestartCheck`); while something speaks against it, this run goes on, and the
/// restart waits. Main thread only.
struct GracefulRestart {
    private let settings: DaemonSettings
    private var check: RestartCheck?
    private var nextLook = MonotonicInstant.distantPast
    /// What the newer run would fail on, for people; nil when nothing was found, or before the first look.
    private(set) var obstacle: String?

    /// A newer run is asked for, of the daemon with these settings.
    init(settings: DaemonSettings) { self.settings = settings }

    /// What a look came to.
    enum Verdict {
        /// Not yet.
        case wait
        /// The newer run may begin.
        case begin
        /// Nobody waits for a newer run any more.
        case takenBack
    }

    /// Looks, every two seconds at most; does not wait for the newer run's own look.
    mutating func look(isArmed: Bool, now: MonotonicInstant, status: () -> EngineStatus?) -> Verdict {
        if let check {
            guard let outcome = check.outcome(now: now) else { return .wait }
            self.check = nil
            nextLook = now + .seconds(2)
            obstacle =
                GracefulRestart.obstacle(outcome, isArmed: isArmed)
                ?? GracefulRestart.storageObstacle(status(), isArmed: isArmed)
            guard obstacle == nil else { return .wait }
            // Some seconds have passed: an operator may have changed his mind, or the system shuts down.
            return GracefulRestart.isStillWanted() ? .begin : .takenBack
        }
        guard now >= nextLook else { return .wait }
        nextLook = now + .seconds(2)
        if obstacle != nil, !GracefulRestart.isStillWanted() { return .takenBack }
        if let trouble = GracefulRestart.storageObstacle(status(), isArmed: isArmed) {
            obstacle = trouble
            return .wait
        }
        do throws(SystemError) { check = try RestartCheck(settings) } catch {
            obstacle = "the installed program cannot be started: \(error)"
        }
        return .wait
    }

    /// A host that is not armed loses nothing by a newer run that waits for its statefile or its peers.
    static func obstacle(_ outcome: RestartCheck.Outcome, isArmed: Bool) -> String? {
        switch outcome {
        case .fit: nil
        case .refuses(let why): why
        case .unfit(let why): isArmed ? why : nil
        }
    }

    /// Whether systemd will start a newer run once this one has ended; true where it cannot be asked.
    ///
    /// A unit that is stopping sends no second signal for another job: it has to be asked.
    private static func isStillWanted() -> Bool {
        guard ProcessInfo.processInfo.environment["NOTIFY_SOCKET"] != nil else { return true }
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

    /// A lease that stands on vouches, or on the loss of every statefile, is bound to the run that has it.
    static func storageObstacle(_ status: EngineStatus?, isArmed: Bool) -> String? {
        guard isArmed, let status, !status.isStorageLive else { return nil }
        return "the statefile does not answer, and without it the newer run could not take over the"
            + " membership"
    }
}
