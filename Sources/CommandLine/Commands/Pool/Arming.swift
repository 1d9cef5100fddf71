import DaemonAPI
import LinuxPlatform
import ManagerAPI
import PoolModel

/// Monitors a pool while it arms, and disarms it again if arming fails.
struct Arming {
    let pool: Connection
    /// Whether each step is printed.
    let says: Bool
    /// The hosts' reports from before arming began.
    let before: HostListReport
    /// Describes what arming last waited for.
    private(set) var obstacle = "the pool did not begin to arm"
    /// The hosts that were not armed at the last poll.
    private(set) var missing: [String] = []
    /// The members, once the pool is armed.
    private(set) var members = ""
    /// Whether a host reported that it cannot be armed.
    ///
    /// Waiting will not help; `obstacle` has the reason.
    private(set) var isRefused = false
    private let clock = BootClock()
    private var reported = ""
    private var hindered: [String: MonotonicInstant] = [:]

    private static let interval = TimeSpan.milliseconds(500)
    /// How long to watch the pool after disabling it, because a view may still be in flight.
    private static let aftermath = TimeSpan.seconds(5)
    /// An obstacle that lasts this long counts as permanent.
    ///
    /// A daemon retries a refused watchdog within this time.
    private static let settling = TimeSpan.seconds(30)

    init(pool: Connection, says: Bool, before: HostListReport) {
        self.pool = pool
        self.says = says
        self.before = before
    }

    /// Waits until the pool is active.
    ///
    /// Returns false if a host refuses, the pool disables itself, or `limit` passes.
    mutating func succeeds(within limit: TimeSpan) throws(CommandFailure) -> Bool {
        let deadline = clock.now() + limit
        var hasBegun = false
        while clock.now() < deadline {
            let status = try pool.ask(.daemon, StatusCommand())
            switch status.poolState {
            case .active where status.phase == .member:
                members = status.members.joined(separator: ", ")
                pool.waitForArmedReports()
                return true
            case .enabling where status.epoch > 0:
                hasBegun = true
                let armed = status.hosts.filter { $0.phase == .member }.map(\.name)
                missing = status.hosts.filter { $0.phase != .member }.map(\.name)
                obstacle = "\(missing.joined(separator: ", ")) did not arm"
                report("\(armed.count) of \(status.hosts.count) hosts are armed")
            case .disabled where hasBegun: return false
            case .active, .enabling, .disabled:
                if let found = status.joinObstacle { obstacle = found.message }
                report("waiting for the hosts to join")
            }
            if let refusal = refusal() {
                obstacle = refusal
                isRefused = true
                return false
            }
            clock.sleep(until: clock.now() + Arming.interval)
        }
        return false
    }

    /// Why a host cannot be armed; nil if no host reports a reason or the manager does not answer.
    private mutating func refusal() -> String? {
        guard let report = try? pool.ask(.manager, HostListCommand()) else { return nil }
        let refusals = EnableCheck.refusals(in: report, since: before)
        guard refusals.isEmpty else { return refusals.joined(separator: "; ") }
        let now = clock.now()
        let check = EnableCheck(report)
        let refused = Set(report.hosts.filter { $0.facts?.watchdogError != nil }.map(\.name))
        let hosts = check.hosts.filter { !$0.obstacles.isEmpty || refused.contains($0.name) }.map(\.name)
        let found = check.reasonsByHost(of: hosts.filter(missing.contains))
        hindered = found.reduce(into: [:]) { $0[$1.key] = hindered[$1.key] ?? now }
        let lasting = found.filter { now - (hindered[$0.key] ?? now) >= Arming.settling }
        guard !lasting.isEmpty else { return nil }
        return lasting.sorted { $0.key < $1.key }.map { "\($0.key) could not be armed: \($0.value)" }
            .joined(separator: "; ")
    }

    /// Disarms every host and cancels the request to enable the pool.
    func cancel(by name: String?) throws(CommandFailure) {
        let deadline = clock.now() + Arming.aftermath
        var refusal: CommandFailure?
        var isTaken = false
        while clock.now() < deadline {
            let state = try pool.ask(.daemon, StatusCommand()).poolState
            if !isTaken || state != .disabled {
                do throws(CommandFailure) {
                    _ = try pool.ask(.daemon, DisableCommand(by: name))
                    isTaken = true
                } catch {
                    // The daemon refuses the command between two phases. Retry.
                    refusal = error
                }
            }
            clock.sleep(until: clock.now() + Arming.interval)
        }
        if !isTaken, let refusal { throw refusal }
    }

    private mutating func report(_ step: String) {
        guard says, step != reported else { return }
        reported = step
        print(step)
    }
}

extension Connection {
    /// Gives the managers a few seconds to report that their hosts are armed.
    ///
    /// The VMs of a host that dies before that report are held, so the pool does not protect them yet.
    func waitForArmedReports() {
        for _ in Polling(for: .seconds(5), every: .milliseconds(100)) {
            let hosts = (try? ask(.manager, HostListCommand()))?.hosts ?? []
            guard hosts.contains(where: { $0.facts?.isHighAvailabilityOff == true }) else { return }
        }
    }
}
