import FoundationEssentials
import Glibc
import LinuxPlatform
import ManagerAPI
import PoolModel

/// One guest of the process driver: its leading process and everything that it started.
final class RunningProcess {
    let record: RuntimeRecord
    /// The cgroup that holds the guest's processes, and none else; nil where none is configured.
    let cgroup: GuestCgroup?
    let detail: String
    /// The process as a child of this run of the manager; nil for one that was adopted.
    private var child: ChildHolder?
    /// What was asked of it last.
    enum Phase: Hashable {
        /// Parked, for a guest that comes from another host: it has not executed anything yet.
        case parked
        case running
        /// Asked to end, so that it can start on another host.
        case leaving
        /// Asked to end.
        case stopping
    }
    private(set) var phase: Phase
    private var killAt: MonotonicInstant?
    private var ending: Ending?
    private var clearings = 0

    /// Boxes the noncopyable process, so that it can be optional.
    final class ChildHolder {
        let process: ChildProcess
        init(_ process: consuming ChildProcess) { self.process = process }
    }

    /// Without a cgroup, the end of a process group is checked at most this many times.
    private static let clearingLimit = 50

    init(_ record: RuntimeRecord, cgroup: GuestCgroup?, child: ChildHolder?, phase: Phase = .running) {
        self.record = record
        detail = "pid \(record.identity.pid)"
        self.cgroup = cgroup
        self.child = child
        self.phase = phase
    }

    var state: Guest.State {
        switch phase {
        case .leaving: .leaving
        case .stopping: .stopping
        case .parked: ending == nil ? .incoming : .stopping
        case .running: ending == nil ? .running : .stopping
        }
    }

    /// Lets a parked one execute its program.
    func resume() {
        signalGroup(SIGCONT)
        phase = .running
    }

    /// Asks it to end for good, as its successor on another host takes over; at `deadline` it is stopped.
    func leave(deadline: MonotonicInstant) {
        phase = .leaving
        killAt = deadline
        signalGroup(SIGTERM)
    }

    /// Asks it to stop; at `deadline` it is stopped.
    func stop(deadline: MonotonicInstant) {
        guard phase != .stopping else { return }
        // A parked process reacts only to SIGKILL.
        guard phase != .parked else { return kill() }
        phase = .stopping
        killAt = deadline
        signalGroup(SIGTERM)
    }

    /// Stops it at once.
    func kill() {
        phase = .stopping
        killAt = nil
        killAll()
    }

    /// How a process ended.
    struct Ending: Hashable {
        let text: String
        /// It exited with status 0, which counts as a shutdown.
        let isClean: Bool
    }

    /// How it ended, once nothing of it is left; call it repeatedly.
    func ended(now: MonotonicInstant) -> GuestEnd? {
        if let killAt, now >= killAt {
            self.killAt = nil
            killAll()
        }
        if ending == nil { ending = leaderEnding() }
        guard let ending, isCleared() else { return nil }
        return GuestEnd(
            name: record.name,
            orderID: record.orderID,
            cause: cause(of: ending),
            ran: now - record.startedAt,
            text: ending.text
        )
    }

    private func cause(of ending: Ending) -> GuestEnd.Cause {
        switch phase {
        case .leaving: .migratedOut
        case .stopping: .stopped
        case .parked: .crashed
        case .running: ending.isClean ? .shutDown : .crashed
        }
    }

    private func leaderEnding() -> Ending? {
        guard let child else {
            let text = "ended with an unknown status, because a former manager started it"
            return record.identity.isRunning ? nil : Ending(text: text, isClean: false)
        }
        if child.process.surelyRuns { return nil }
        switch child.process.ending(deadline: .distantPast) {
        case nil:
            // Somebody else may have reaped it.
            return Glibc.kill(record.identity.pid, 0) == 0
                || ProcessIdentity.state(of: record.identity.pid) != nil
                ? nil : Ending(text: "ended; its status was lost", isClean: false)
        case .exited(let status):
            return Ending(text: "ended with exit status \(status)", isClean: status == 0)
        case .signalled(let signal): return Ending(text: "was ended by signal \(signal)", isClean: false)
        }
    }

    /// Kills the processes that the leader left behind, because the VM may next start elsewhere.
    private func isCleared() -> Bool {
        if let cgroup {
            do throws(SystemError) {
                guard try cgroup.isPopulated() else { return true }
            } catch {
                // Only an empty cgroup can have been removed. Any other error proves nothing.
                if error.name == "ENOENT" { return true }
            }
            try? cgroup.kill()
            return false
        }
        clearings += 1
        return Glibc.kill(-record.identity.pid, SIGKILL) != 0 || clearings > RunningProcess.clearingLimit
    }

    private func killAll() {
        if let cgroup { try? cgroup.kill() }
        signalGroup(SIGKILL)
    }

    /// Signals the leader's process group, unless its id may have been reused.
    private func signalGroup(_ signal: Int32) {
        guard record.identity.isRunning else { return }
        _ = Glibc.kill(-record.identity.pid, signal)
    }
}
