import Control
import DaemonAPI
package import ManagerAPI
package import ManagerCore
package import PoolModel

/// The daemon behind its control socket.
package final class DaemonClient: DaemonPort {
    private let client: AdminClient

    /// The timeout of one call, during which the loop is blocked.
    package static let timeout = TimeSpan.seconds(1)

    /// The daemon that listens at `path`.
    package init(path: String) {
        client = AdminClient(path: path, timeout: DaemonClient.timeout)
    }

    /// `liveset`.
    package func liveset() throws(DaemonFailure) -> LivesetSnapshot {
        LivesetSnapshot(try call(LivesetCommand()))
    }

    /// `guests`.
    package func report(guestsRunning: Bool) throws(DaemonFailure) {
        _ = try call(GuestsCommand(running: guestsRunning))
    }

    /// `leave`.
    package func leave(by: String) throws(DaemonFailure) {
        _ = try call(LeaveCommand(by: by))
    }

    /// `rejoin`.
    package func rejoin() throws(DaemonFailure) {
        _ = try call(RejoinCommand())
    }

    package func takeMastership(host: String, why: String) throws(DaemonFailure) {
        _ = try call(MoveMasterCommand(host: host, by: "holdfast-manager (\(why))"))
    }

    package func fence(host: String, why: String) throws(DaemonFailure) {
        _ = try call(FenceCommand(host: host, by: "holdfast-manager (\(why))"))
    }

    private func call<Command: AdminCommand>(_ command: Command) throws(DaemonFailure) -> Command.Reply {
        do throws(AdminClientError) { return try client.call(command) } catch {
            throw DaemonFailure(error.description)
        }
    }

    /// `permit-start`.
    package func permit(epoch: UInt64, masterNumber: UInt32) throws(StartRefusal) -> MonotonicInstant {
        do throws(AdminClientError) {
            let permit = try client.call(PermitStartCommand(epoch: epoch, masterIncarnation: masterNumber))
            return MonotonicInstant(nanoseconds: permit.leaseUntilNanoseconds)
        } catch {
            throw StartRefusal(error.description)
        }
    }
}
