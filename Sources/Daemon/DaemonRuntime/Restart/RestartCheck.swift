import Config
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
        /// The daemon would not start, for this reason.
        case refuses(String)
        /// The daemon would start but could not do its work.
        case unfit(String)
    }

    private let program: String
    private let process: ChildProcess
    private let report: String
    private let deadline: MonotonicInstant

    /// The time limit of the whole check; statefile and peers have their own, shorter deadlines.
    private static let timeout = TimeSpan.seconds(60)
    private static let reportedMistakes = 4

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
        deadline = BootClock().now() + RestartCheck.timeout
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
            let text = reported ?? "'\(program) --check-config' exited with \(status) and printed nothing"
            return status == DaemonExitStatus.unfit.rawValue ? .unfit(text) : .refuses(text)
        case .signalled(let signal):
            return .refuses("'\(program) --check-config' was killed by signal \(signal)")
        case nil:
            guard now >= deadline else { return nil }
            return .unfit("'\(program) --check-config' did not finish within \(RestartCheck.timeout)")
        }
    }

    /// The first errors that the check printed.
    private var reported: String? {
        guard let bytes = try? SmallFile.read(report) else { return nil }
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n").map { line in
            line.hasPrefix("holdfastd: ") ? String(line.dropFirst("holdfastd: ".count)) : String(line)
        }
        guard !lines.isEmpty else { return nil }
        let rest = lines.count - RestartCheck.reportedMistakes
        let more = rest > 0 ? ["and \(rest) more in \(report)"] : []
        return (lines.prefix(RestartCheck.reportedMistakes) + more).joined(separator: "; ")
    }
}
