import DaemonAPI
import LinuxPlatform
import PoolModel

/// Begins a rehearsal, or goes live from one.
///
/// Both restart every daemon, so a question may get no answer for a moment.
struct RehearsalSwitch {
    let pool: Connection
    let by: String?
    let limit: TimeSpan
    private let clock = BootClock()

    private static let interval = TimeSpan.milliseconds(500)
    /// How long an obstacle may last; hosts disarm one after the other after `ha-disable`.
    private static let settling = TimeSpan.seconds(10)

    /// Waits until the whole pool rehearses.
    func begin() throws(CommandFailure) -> RehearsalReport {
        // 'ha-disable' returns before the hosts have disarmed.
        try insist(on: RehearsalBeginCommand(by: by), for: Self.settling / 2)
        let start = clock.now()
        var report = RehearsalReport()
        while clock.now() - start < limit {
            clock.sleep(until: clock.now() + Self.interval)
            report = (try? pool.ask(.daemon, RehearsalCommand())) ?? report
            if report.state == .running { return report }
            if report.state != .beginning,
                clock.now() - start > Self.settling * (report.obstacle == nil ? 3 : 1)
            {
                break
            }
        }
        guard report.state == .beginning else {
            _ = try? pool.ask(.daemon, RehearsalEndCommand(by: by))
            let reason = report.obstacle ?? "the journal of holdfastd says why"
            throw CommandFailure(.refused, "no rehearsal has begun: \(reason)")
        }
        let missing = report.hosts.filter { report.tallies[$0] == nil }
        let awaited = missing.isEmpty ? "its hosts to hear each other" : missing.joined(separator: ", ")
        throw CommandFailure(
            .timedOut,
            "the rehearsal still waits for \(awaited); a host joins once its daemon runs. 'holdfast pool"
                + " rehearsal' shows the progress, and --end cancels it"
        )
    }

    /// Ends the rehearsal, and asks the real engine to enable the pool as soon as it runs.
    func goLive() throws(CommandFailure) {
        _ = try pool.ask(.daemon, RehearsalEndCommand(by: by))
        do throws(CommandFailure) { try insist(on: EnableCommand(by: by), for: limit) } catch {
            let result = "the rehearsal has ended, and high availability is still off"
            throw CommandFailure(error.status, "\(result): \(error.message)")
        }
    }

    /// Repeats a command until the daemon accepts it; throws the last failure after `span`.
    private func insist(on command: some AdminCommand, for span: TimeSpan) throws(CommandFailure) {
        let deadline = clock.now() + span
        while true {
            do throws(CommandFailure) {
                _ = try pool.ask(.daemon, command)
                return
            } catch {
                guard clock.now() < deadline, error.status != .forbidden else { throw error }
            }
            clock.sleep(until: clock.now() + Self.interval)
        }
    }
}
