import DaemonConfig
import LinuxPlatform
import PoolModel

/// Runs the installed program with `--check-config` to test whether it could take over.
///
/// The program on disk may have been replaced. It may lack a library or know new settings. Main thread only;
/// no call waits for the check.
final class RestartCheck {
    enum Outcome: Equatable {
        /// The program can take over.
        case fit
        /// It would not start, for this reason.
        case refuses(String)
        /// It would start but could not do its work.
        case unfit(String)
    }

    private let program: String
    private let process: ChildProcess
    private let report: String
    private let deadline: MonotonicInstant

    /// Statefile and peers have their own, shorter deadlines.
    private static let patience = TimeSpan.seconds(60)
    private static let toldMistakes = 4

    /// Starts the check, which writes its findings to a file in the run directory.
    init(_ settings: DaemonSettings) throws(SystemError) {
        program = OwnProgram.installed
        report = settings.paths.runDirectory + "/restart-check"
        let output = try Descriptor.open(report, [.write, .create, .truncate])
        var environment = OwnProcess.environment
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

    /// The result; nil while the check runs.
    func outcome(now: MonotonicInstant) -> Outcome? {
        switch process.ending(deadline: now) {
        case .exited(status: 0): return .fit
        case .exited(let status):
            let text = told ?? "'\(program) --check-config' exited with \(status) and printed nothing"
            return status == ExitStatus.unfit.rawValue ? .unfit(text) : .refuses(text)
        case .signalled(let signal):
            return .refuses("'\(program) --check-config' was killed by signal \(signal)")
        case nil:
            guard now >= deadline else { return nil }
            return .unfit("'\(program) --check-config' did not finish within \(RestartCheck.patience)")
        }
    }

    /// The first errors that the check printed.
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
