import FoundationEssentials
import Glibc
import LinuxPlatform
import PoolModel

/// Fills the directory of a support bundle.
///
/// A source that fails or hangs is noted, and the others are gathered.
struct Gathering {
    let directory: String
    let redaction: Redaction
    /// One line for each file: its source and the outcome.
    private(set) var contents: [String] = []

    private static let timeout = TimeSpan.seconds(20)
    private static let limitBytes = 64 << 20

    init(directory: String, redaction: Redaction) {
        self.directory = directory
        self.redaction = redaction
    }

    static func find(_ program: String) -> String? {
        ["/usr/bin", "/usr/sbin", "/bin", "/sbin"].map { "\($0)/\(program)" }.first(where: SmallFile.exists)
    }

    /// Runs a program, and returns what went wrong; nil if it exited with 0.
    static func run(_ path: String, _ arguments: [String], output: Int32, timeout: TimeSpan) -> String? {
        do {
            let child = try ChildProcess.start(path, arguments, output: output, errors: output)
            switch child.ending(deadline: BootClock().now() + timeout) {
            case .exited(let status): return status == 0 ? nil : "exit status \(status)"
            case .signalled(let signal): return "ended by signal \(signal)"
            case nil:
                child.signal(SIGKILL)
                return "no result within \(timeout)"
            }
        } catch {
            return "\(error)"
        }
    }

    /// Keeps the output of a command.
    ///
    /// `words[0]` is a path, or the name of a system program.
    mutating func command(_ name: String, _ words: [String]) throws(SystemError) {
        let source = words.joined(separator: " ")
        guard let path = words[0].hasPrefix("/") ? words[0] : Self.find(words[0]) else {
            return contents.append("\(name): \(source): not installed")
        }
        // Unlink the raw file at once, so that an interrupted run leaves no secret behind.
        let raw = try Descriptor.open("\(directory)/raw", [.read, .write, .create, .exclusive])
        try SmallFile.remove("\(directory)/raw")
        let error = Self.run(path, Array(words.dropFirst()), output: raw.number, timeout: Self.timeout)
        let size = try raw.status().byteCount
        let kept = min(size, Self.limitBytes)
        let bytes = kept == 0 ? [] : try raw.read(kept, at: size - kept, path: name)
        try keep(name, bytes, from: source + (error.map { ": \($0)" } ?? ""))
    }

    mutating func file(_ name: String, _ path: String, isText: Bool = true) throws(SystemError) {
        let bytes: [UInt8]
        do {
            // Allow at least 1 MiB, because files in /proc report the size 0.
            bytes = try SmallFile.read(path, limit: max(try FileStatus.of(path).byteCount, 1 << 20))
        } catch {
            return contents.append("\(name): \(error)")
        }
        try keep(name, bytes, from: path, isText: isText)
    }

    mutating func keep(_ name: String, _ bytes: [UInt8], from source: String, isText: Bool = true)
        throws(SystemError)
    {
        let file = try Descriptor.open("\(directory)/\(name)", [.write, .create, .exclusive])
        try SmallFile.writeAll(isText ? redaction.clean(bytes) : bytes, to: file.number, path: name)
        contents.append("\(name): \(source)")
    }
}
