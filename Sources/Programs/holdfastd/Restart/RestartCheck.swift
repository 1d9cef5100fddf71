import DaemonConfig
import FoundationEssentials
import LinuxPlatform
import PoolModel

/// One look of the installed program at whether it could take over: `--check-config` in a process of its own.
///
/// The program on the disk may be another one by now, may lack a library, and may know settings that this one
/// does not. Main thread only; nothing here waits for it.
final class RestartCheck {
    /// What it came to.
    enum Outcome: Equatable {
        /// Nothing speaks against it.
        case fit
        /// It would not start, for this reason.
        case refuses(String)
        /// It would start, and could not do its work.
        case unfit(String)
    }

    private let program: String
    private let process: ChildProcess
    private let report: String
    private let deadline: MonotonicInstant

    /// Statefile and peers have their own, shorter deadlines.
    private static let patience = TimeSpan.seconds(60)
    private static let toldMistakes = 4

    /// Starts it; what it finds goes to a file in the run directory.
    init(_ settings: DaemonSettings) throws(SystemError) {
        program = OwnProgram.installed
        report = settings.paths.runDirectory + "/restart-check"
        let output = try Descriptor.open(report, [.write, .create, .truncate])
        var environment = ProcessInfo.processInfo.environment
        environment[ConfigCheck.runDirectoryVariable] = settings.paths.runDirectory
        process = try ChildProcess.start(
            program,
            ["--config", settings.file, "--check-config"],
            environment: environment.map { "\($0.key)=\($0.value)" },
            errors: output.number
        )
        deadline = BootClock().now() + RestartCheck.patience
    }

    deinit {
        process.signal(9)
        _ = process.ending(deadline: BootClock().now() + .milliseconds(100))
    }

    /// What it came to; nil while it runs.
    func outcome(now: MonotonicInstant) -> Outcome? {
        switch process.ending(deadline: now) {
        case .exited(status: 0): return .fit
        case .exited(let status):
            let text = told ?? "'\(program) --check-config' ends with \(status) and says nothing"
            return status == ExitStatus.unfit.rawValue ? .unfit(text) : .refuses(text)
        case .signalled(let signal):
            return .refuses("'\(program) --check-config' is ended by signal \(signal)")
        case nil:
            guard now >= deadline else { return nil }
            return .unfit("'\(program) --check-config' does not end within \(RestartCheck.patience)")
        }
    }

    /// The first mistakes that it told.
    private var told: String? {
        guard let bytes = try? SmallFile.read(report) else { return nil }
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n").map { line in
            line.hasPrefix("holdfastd: ") ? String(line.dropFirst("holdfastd: ".count)) : String(line)
        }
        guard !lines.isEmpty else { return nil }
        let rest = lines.count - RestartCheck.toldMistakes
        let more = rest > 0 ? ["and \(rest) more in \(report)"] : []
        return (lines.prefix(RestartCheck.toldMistakes) + more).joined(separator: "; ")
    }
}
