import DaemonAPI
import FoundationEssentials
import Glibc
import LinuxPlatform
import Logging
import PoolModel
import Synchronization

/// Runs the programs in `hooks.d/<event>/` in turn, each with a timeout.
///
/// It has its own thread and a bounded queue, so a hook never delays a restart.
final class HookRunner: Sendable {
    private struct State {
        var events: [EventReport] = []
        var dropped = 0
    }
    private let state = Mutex(State())
    private let waker: Waker
    private let directory: String
    private let log: Logger

    /// How long one hook may take.
    static let limit = TimeSpan.seconds(30)
    /// The maximum number of events that wait for their hooks.
    private static let capacity = 200

    init(directory: String, log: Logger) throws(SystemError) {
        self.directory = directory
        self.log = log
        waker = try Waker()
    }

    /// Starts the runner's thread, which lives as long as the process.
    func start() throws(SystemError) {
        _ = try PlatformThread.start(name: "hf-hooks") {
            while true {
                while let event = self.next() { self.run(event) }
                _ = self.waker.wait(until: BootClock().now() + .seconds(60))
            }
        }
    }

    /// Queues an event; a full queue drops its oldest event.
    func push(_ event: EventReport) {
        state.withLock { state in
            if state.events.count >= HookRunner.capacity {
                state.events.removeFirst()
                state.dropped += 1
            }
            state.events.append(event)
        }
        waker.wake()
    }

    private func next() -> EventReport? {
        let (event, dropped) = state.withLock { state in
            defer { state.dropped = 0 }
            return (state.events.isEmpty ? nil : state.events.removeFirst(), state.dropped)
        }
        if dropped > 0 {
            log.warning("\(dropped) events got no hooks: too many waited; look for a slow hook")
        }
        return event
    }

    private func run(_ event: EventReport) {
        let eventDirectory = directory + "/" + event.name
        let names = (try? Directory.names(in: eventDirectory)) ?? []
        for name in names.sorted() where !name.hasPrefix(".") {
            let path = eventDirectory + "/" + name
            guard OwnProcess.mayExecute(path) else { continue }
            run(path, event)
        }
    }

    private func run(_ path: String, _ event: EventReport) {
        var environment = [
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "HOLDFAST_EVENT=\(event.name)", "HOLDFAST_LEVEL=\(event.level)",
            "HOLDFAST_MESSAGE=\(event.message)",
            "HOLDFAST_MESSAGE_ID=\(event.messageID)",
        ]
        for (name, value) in event.fields.sorted(by: { $0.key < $1.key }) {
            environment.append("HOLDFAST_\(name)=\(value)")
        }
        do throws(SystemError) {
            let child = try ChildProcess.start(path, [], environment: environment, inNewSession: true)
            switch child.ending(deadline: BootClock().now() + HookRunner.limit) {
            case .exited(status: 0): log.info("the hook \(path) ran")
            case .exited(let status): log.warning("the hook \(path) ended with exit status \(status)")
            case .signalled(let signal): log.warning("the hook \(path) was ended by signal \(signal)")
            case nil:
                // Kill the whole process group. Its id is still valid, because the leader is not yet reaped.
                _ = kill(-child.pid, SIGKILL)
                _ = child.ending(deadline: BootClock().now() + .seconds(5))
                log.warning("the hook \(path) took longer than \(HookRunner.limit) and was stopped")
            }
        } catch {
            log.warning("the hook \(path) cannot be run: \(error)")
        }
    }
}
