import AdminProtocol
import ClusterStack
import Glibc
import JournalLog
import LinuxPlatform
import LivesetEngine
import PoolModel

/// Wakes the coordinator's HA monitor when the liveset changes, so that it need not wait for its next poll.
///
/// The command line makes the call, because the daemon speaks no HTTP. Nothing here waits for it.
struct MonitorWaker: ~Copyable {
    private let log: DaemonLog
    private var told: HostSet?
    private var call: ChildProcess?

    init(log: DaemonLog) { self.log = log }

    mutating func follow(_ rule: StackRule) {
        if call != nil {
            guard let ending = call?.ending(deadline: rule.now) else { return }
            call = nil
            if ending != .exited(status: 0) { complain("run 'holdfast xapi wake' to see why") }
        }
        guard rule.isOnline, let status = rule.status,
            let former = exchange(&told, with: status.view.liveness), former != told,
            status.view.master == status.own
        else { return }
        do throws(SystemError) {
            call = try ChildProcess.start(OwnProgram.sibling("holdfast"), ["xapi", "wake"])
        } catch { complain("\(error)") }
    }

    private func complain(_ detail: String) {
        log.note(
            .toolstack,
            .warning,
            "XAPI could not be woken, so it sees the new liveset at its next poll; \(detail)"
        )
    }
}
