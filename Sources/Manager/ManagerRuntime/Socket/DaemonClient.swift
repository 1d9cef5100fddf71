import Control
package import DaemonAPI
import LinuxPlatform
package import ManagerAPI
package import ManagerCore
package import PoolModel

/// The daemon behind its control socket.
package final class DaemonClient: DaemonPort, ServiceDaemonPort {
    private let client: AdminClient

    /// The timeout of one call, during which the loop is blocked.
    package static let timeout = TimeSpan.seconds(1)
    /// The timeout of one call for the service loop and its workers, for which no guest waits.
    package static let serviceTimeout = TimeSpan.seconds(2)

    /// The daemon that listens at `path`.
    package init(path: String, timeout: TimeSpan = DaemonClient.timeout) {
        client = AdminClient(path: path, timeout: timeout)
    }

    package func liveset() throws(DaemonFailure) -> LivesetSnapshot {
        LivesetSnapshot(try call(LivesetCommand()))
    }

    package func report(_ guests: GuestsCommand) throws(DaemonFailure) {
        _ = try call(guests)
    }

    package func leave(by: String) throws(DaemonFailure) {
        _ = try call(LeaveCommand(by: by))
    }

    package func rejoin() throws(DaemonFailure) {
        _ = try call(RejoinCommand())
    }

    package func claimMastership(host: String, why: String) throws(DaemonFailure) {
        _ = try call(MoveMasterCommand(host: host, by: "holdfast-manager (\(why))"))
    }

    package func fence(hasLostDisk: Bool) throws(DaemonFailure) {
        _ = try call(FenceForGuestCommand(hasLostDisk: hasLostDisk))
    }

    package func status() throws(DaemonFailure) -> StatusReport { try call(StatusCommand()) }
    package func incarnations() throws(DaemonFailure) -> IncarnationsReport {
        try call(IncarnationsCommand())
    }
    package func events(since: UInt64) throws(DaemonFailure) -> EventsReport {
        try call(EventsCommand(since: since))
    }
    package func confirm(_ proof: ConfirmRemovedOffCommand) throws(DaemonFailure) { _ = try call(proof) }
    package func enable(by: String) throws(DaemonFailure) { _ = try call(EnableCommand(by: by)) }
    package func order(_ command: some DaemonOrder) throws(DaemonFailure) -> String {
        try call(command).message
    }

    /// The status of a daemon that may be slow or restarting, for a worker that can wait.
    ///
    /// - Throws: The last failure, once `timeout` has passed.
    package func status(retryingFor timeout: TimeSpan) throws(DaemonFailure) -> StatusReport {
        let clock = BootClock()
        let deadline = clock.now() + timeout
        while clock.now() < deadline {
            if let report = try? status() { return report }
            clock.sleep(until: clock.now() + .milliseconds(200))
        }
        return try status()
    }

    private func call<Command: AdminCommand>(_ command: Command) throws(DaemonFailure) -> Command.Reply {
        do throws(AdminClientError) { return try client.call(command) } catch {
            var failure = DaemonFailure(error.description)
            if case .refused(let refusal) = error { failure.code = refusal.code }
            throw failure
        }
    }

    package func permit(epoch: UInt64, masterNumber: UInt32) throws(StartRefusal) -> MonotonicInstant {
        do throws(AdminClientError) {
            let permit = try client.call(PermitStartCommand(epoch: epoch, masterIncarnation: masterNumber))
            return MonotonicInstant(nanoseconds: permit.leaseUntilNanoseconds)
        } catch {
            throw StartRefusal(error.description)
        }
    }
}
