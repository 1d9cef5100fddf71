import Config
import Control
import DaemonAPI
import LabPlatform
import LabWorld
import ManagerAPI
import PoolModel

/// Polls the daemon and the manager of one host over their control sockets.
final class HostWatch {
    let name: String
    private let daemon: AdminClient
    private let manager: AdminClient
    private var daemonRestsUntil: Int64 = 0
    private var managerRestsUntil: Int64 = 0
    private var nextEvent: UInt64 = 0
    private var seen: Set<String> = []
    /// The newest status; nil when the daemon does not answer.
    private(set) var status: StatusReport?
    /// The newest list of VMs; nil when the manager does not answer.
    private(set) var vms: VMListReport?
    /// Why the daemon or the manager does not answer.
    private(set) var error: String?

    init(_ name: String, paths: LabPaths) {
        self.name = name
        let host = paths.host(name)
        daemon = AdminClient(path: host.daemonSocket, timeout: .milliseconds(400))
        manager = AdminClient(path: host.managerSocket, timeout: .milliseconds(400))
    }

    /// Asks the daemon for its status and new events.
    ///
    /// Backs off if the daemon does not answer.
    func lookAtDaemon() -> [EventReport] {
        guard LabClock.now >= daemonRestsUntil else { return [] }
        do throws(AdminClientError) {
            status = try daemon.call(StatusCommand())
            error = nil
            let report = try daemon.call(EventsCommand(since: nextEvent))
            nextEvent = report.next
            // A restarted daemon numbers its events from the start, so duplicates are recognised by time.
            return report.events.filter { seen.insert("\($0.atNanoseconds) \($0.sequence)").inserted }
        } catch {
            (status, nextEvent) = (nil, 0)
            self.error = "\(error)"
            daemonRestsUntil = LabClock.now + pause(after: error)
            return []
        }
    }

    /// Asks the manager for the VMs.
    func lookAtManager() {
        guard LabClock.now >= managerRestsUntil else { return }
        do throws(AdminClientError) {
            vms = try manager.call(VMListCommand())
        } catch {
            vms = nil
            managerRestsUntil = LabClock.now + pause(after: error)
        }
    }

    /// The pool configuration as the daemon has it.
    var configuration: ConfigurationReport? { try? daemon.call(ConfigurationCommand()) }

    /// The lines of the restart ledger after this number.
    func ledger(since number: UInt64) -> LedgerReport? {
        var command = LedgerCommand()
        command.since = number
        return try? manager.call(command)
    }

    func ask<Command: AdminCommand>(_ command: Command) throws(LabError) -> Command.Reply {
        do throws(AdminClientError) {
            return try manager.call(command)
        } catch {
            throw LabError("the manager of \(name) failed to run \(Command.name): \(error)")
        }
    }

    func askDaemon<Command: AdminCommand>(_ command: Command) throws(LabError) -> Command.Reply {
        do throws(AdminClientError) {
            return try daemon.call(command)
        } catch {
            throw LabError("the daemon of \(name) failed to run \(Command.name): \(error)")
        }
    }

    private func pause(after error: AdminClientError) -> Int64 {
        if case .timedOut = error { return LabClock.second }
        return 200 * LabClock.millisecond
    }
}
