import AdminProtocol
import AdminSocket
package import HypervisorAPI
package import ManagerCore
package import PoolModel

/// The daemon behind its control socket.
package final class DaemonClient: DaemonPort {
    private let client: AdminClient

    /// The timeout of one call, during which the loop is blocked.
    package static let timeout = TimeSpan.seconds(1)

    /// The daemon that listens at `path`.
    package init(path: String) { client = AdminClient(path: path, timeout: DaemonClient.timeout) }

    /// `liveset`.
    package func liveset() throws(DaemonTrouble) -> LivesetSnapshot {
        do throws(AdminClientError) {
            return LivesetSnapshot(try client.call(LivesetCommand()))
        } catch {
            throw DaemonTrouble(error.description)
        }
    }

    /// `guests`.
    package func report(guestsRunning: Bool) throws(DaemonTrouble) {
        do throws(AdminClientError) {
            _ = try client.call(GuestsCommand(running: guestsRunning))
        } catch {
            throw DaemonTrouble(error.description)
        }
    }

    /// `leave`.
    package func leave(by: String) throws(DaemonTrouble) {
        do throws(AdminClientError) {
            _ = try client.call(LeaveCommand(by: by))
        } catch {
            throw DaemonTrouble(error.description)
        }
    }

    /// `rejoin`.
    package func rejoin() throws(DaemonTrouble) {
        do throws(AdminClientError) {
            _ = try client.call(RejoinCommand())
        } catch {
            throw DaemonTrouble(error.description)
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
