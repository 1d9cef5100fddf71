import ClusterStack
import Control
import DaemonAPI
import Glibc
import LinuxPlatform
import LivesetEngine
import PoolModel

/// Wakes XAPI's monitor when `WakeRule` says so.
///
/// The command line makes the call, because the daemon speaks no HTTP. Nothing here waits for it.
struct MonitorWaker: ~Copyable {
    private let log: DaemonLog
    private var wakes = WakeRule()
    private var call: ChildProcess?
    private var mayFail = false

    init(log: DaemonLog) { self.log = log }

    var isCalling: Bool { call != nil }

    mutating func step(_ rule: StackRule) {
        if call != nil {
            guard let ending = call?.ending(deadline: rule.now) else { return }
            call = nil
            if ending != .exited(status: 0), !mayFail { complain("run 'holdfast xapi wake' to see why") }
        }
        guard rule.isOnline, let status = rule.status,
            let due = wakes.call(
                liveness: status.view.liveness,
                master: status.view.master,
                own: status.own,
                now: rule.now
            )
        else { return }
        mayFail = due != .coordinator
        do throws(SystemError) {
            let options = due == .supporter ? ["--supporter"] : []
            call = try ChildProcess.start(OwnProgram.sibling("holdfast"), ["xapi", "wake"] + options)
        } catch { complain("\(error)") }
    }

    private func complain(_ detail: String) {
        log.write(
            .toolstack,
            .warning,
            "XAPI could not be woken, so it sees the new liveset at its next poll; \(detail)"
        )
    }
}
