import ClusterStack
import Dom0
import Glibc
import LinuxPlatform
import PoolModel

/// The scripts that need more than one request to the daemon.
struct Scripts {
    /// The file that `-C` names.
    var configuration = Dom0.configuration

    static let absent = StackReply(.daemonAbsent, "HA is not running on this host")
    /// How long a program may wait for the statefile.
    private static let timeout = TimeSpan.seconds(120)

    /// Starts the daemon.
    ///
    /// XAPI takes code 15 for success too, so both codes wait until this host is online.
    func start() -> StackReply {
        let wasOnline = StackSession.isRunning && StackSession.recall()?.epoch != .zero
        if !StackSession.isRunning, case let prepared = run(.prepare), prepared.code != .success {
            guard prepared.code == .daemonPresent else { return prepared }
        }
        guard let joined = DaemonCall.ask(.join) else {
            return StackSession.outcome
                ?? StackReply(.systemError, "the daemon ended; see \(Dom0.daemonLog)")
        }
        guard joined.code == .success, wasOnline else { return joined }
        return StackReply(.daemonPresent, "the daemon is already running")
    }

    /// Disables the pool; only a member can do that, so any other host joins first.
    func invalidate() -> StackReply {
        if let reply = DaemonCall.ask(.invalidate) {
            guard reply.code == .daemonAbsent else { return reply }
            if let refusal = DaemonCall.ask(.stop) { return refusal }
        }
        let check = run(.checkDisabled)
        guard check.code == .daemonAbsent else { return check }
        let started = start()
        switch started.code {
        case .success, .daemonPresent: return DaemonCall.ask(.invalidate) ?? run(.checkDisabled)
        case .invalidPoolState: return StackReply(.success)
        default:
            let end = "this host could not join, so the pool stays active; run this on a member"
            return StackReply(started.code, started.text.isEmpty ? end : "\(started.text); \(end)")
        }
    }

    static func restart() -> StackReply { DaemonCall.ask(.restart) ?? StackReply(.success) }

    /// Lets this host join again.
    ///
    /// XAPI tries to start it every 10 s meanwhile, so the daemon may come or go during an attempt.
    func clear() -> StackReply {
        let clock = BootClock()
        let deadline = clock.now() + .seconds(10)
        while true {
            let reply = StackSession.isRunning ? run("holdfast", ["host", "clear-quarantine"]) : run(.clear)
            if [.success, .invalidConfiguration].contains(reply.code) || clock.now() > deadline {
                return reply
            }
            StandardError.write("XAPI may be starting the daemon; trying again\n")
            clock.sleep(until: clock.now() + .seconds(2))
        }
    }

    func dump() -> StackReply {
        let file = StackSession.isOpen ? StackSession.configuration : configuration
        return run("holdfast", ["statefile", "dump", "--config", file])
    }

    static func setWeight(_ text: String, of name: String) -> StackReply {
        let isPlain = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_" || $0 == "-") }
        guard let weight = UInt16(text), isPlain, (1...63).contains(name.count) else {
            return StackReply(
                .invalidParameter,
                "'\(name) \(text)': give a class of letters and digits, and a weight from 0 to 65535"
            )
        }
        do {
            try Directory.make(StackSession.directory)
            var weights = try StackSession.weights.read() ?? [:]
            weights[name] = weight == 0 ? nil : "\(weight)"
            guard weights.count <= 16 else {
                return StackReply(
                    .invalidParameter,
                    "there are 16 classes already; remove one with the weight 0"
                )
            }
            try StackSession.weights.write(Array(weights))
        } catch { return StackReply(.systemError, "\(error)") }
        return restart()
    }

    func run(_ task: StackTask) -> StackReply {
        run("holdfast-xapi-tool", [task.rawValue, "--config", configuration])
    }

    /// Runs another program of Holdfast, and turns its end into a code that XAPI knows.
    private func run(_ program: String, _ arguments: [String]) -> StackReply {
        do throws(SystemError) {
            let child = try ChildProcess.start(
                OwnProgram.sibling(program),
                arguments,
                output: STDOUT_FILENO,
                errors: STDERR_FILENO,
                inNewSession: false
            )
            switch child.ending(deadline: BootClock().now() + Scripts.timeout) {
            case .exited(let status): return StackReply(StackCode(rawValue: UInt8(status)) ?? .systemError)
            case .signalled(let signal):
                return StackReply(.systemError, "\(program) was ended by signal \(signal)")
            case nil:
                child.signal(SIGKILL)
                return StackReply(
                    .cannotAccessStatefile,
                    "the statefile did not answer within \(Scripts.timeout); check the heartbeat SR"
                )
            }
        } catch { return StackReply(.systemError, "\(error); install the package again") }
    }
}
