import CLinux
import Glibc
package import PoolModel

/// One run of a program that reads a text and writes a text; neither reaches a disk or a command line.
package struct ProgramRun: Sendable {
    /// How the program ended; nil if it was killed because it was late or no longer wanted.
    package let ending: ChildProcess.Ending?
    /// The program's standard output and standard error.
    package let output: String

    /// The program's writes fail beyond this many bytes.
    private static let outputLimit = 1 << 22

    /// Runs the program and blocks until it ends, `deadline` passes or `isWanted` turns false.
    ///
    /// In the last two cases it kills the program's process group.
    /// The program finds the `files`, and then the `descriptors`, as /dev/fd/3 and so on. `tail` sees the end
    /// of the output while the program runs.
    package init(
        _ path: String,
        _ arguments: [String] = [],
        input: String = "",
        files: [[UInt8]] = [],
        descriptors: [Int32] = [],
        environment: [String] = [],
        as account: Account? = nil,
        isUrgent: Bool = false,
        deadline: MonotonicInstant,
        isWanted: () -> Bool = { true },
        tail: ((String) -> Void)? = nil
    ) throws(SystemError) {
        var sources: [Int32] = []
        defer { for number in sources { _ = hf_close(number) } }
        for bytes in [Array(input.utf8)] + files {
            let number = try ProgramRun.memoryFile(bytes.count).release()
            sources.append(number)
            try SmallFile.writeAll(bytes, to: number, path: "the input of \(path)")
            _ = lseek(number, 0, SEEK_SET)
        }
        let sink = try ProgramRun.memoryFile(ProgramRun.outputLimit)
        let child = try ChildProcess.start(
            path,
            arguments,
            environment: environment,
            input: sources[0],
            output: sink.number,
            errors: sink.number,
            isUrgent: isUrgent,
            extras: sources.dropFirst() + descriptors,
            as: account
        )
        let clock = BootClock()
        var ending: ChildProcess.Ending?
        while ending == nil, isWanted(), clock.now() < deadline {
            ending = child.ending(deadline: min(deadline, clock.now() + .milliseconds(50)))
            guard let tail else { continue }
            let offset = max(Int(lseek(sink.number, 0, SEEK_CUR)) - 64, 0)
            tail(
                String(
                    decoding: ((try? sink.read(64, at: offset, path: path)) ?? []).prefix { $0 != 0 },
                    as: UTF8.self
                )
            )
        }
        if ending == nil {
            // The group's id is still valid, because its leader is not yet reaped.
            _ = kill(-child.pid, SIGKILL)
            _ = child.ending(deadline: clock.now() + .seconds(5))
        }
        self.ending = ending
        let count = max(Int(lseek(sink.number, 0, SEEK_CUR)), 1)
        let written = try sink.read(count, at: 0, path: "the output of \(path)")
        output = String(decoding: written.prefix { $0 != 0 }, as: UTF8.self)
    }

    /// The corresponding C function is `memfd_create`.
    private static func memoryFile(_ byteCount: Int) throws(SystemError) -> Descriptor {
        let number = hf_memory_file(UInt64(byteCount))
        guard number >= 0 else { throw SystemError("memfd_create", "a file in memory", result: number) }
        return Descriptor(owning: number)
    }
}
