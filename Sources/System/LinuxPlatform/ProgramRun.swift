import CLinux
import Glibc
package import PoolModel

/// One run of a program that reads a text and writes a text; neither reaches a disk or a command line.
package struct ProgramRun: Sendable {
    /// How it ended; nil if it was killed because it was late or no longer wanted.
    package let ending: ChildProcess.Ending?
    /// Its standard output and standard error.
    package let output: String

    /// The program's writes fail beyond this many bytes.
    private static let outputLimit = 1 << 18

    /// Runs the program and blocks until it ends, `deadline` passes or `isWanted` turns false.
    ///
    /// In the last two cases it kills the program's process group.
    package init(
        _ path: String,
        input: String,
        environment: [String],
        deadline: MonotonicInstant,
        isWanted: () -> Bool
    ) throws(SystemError) {
        let bytes = Array(input.utf8)
        let source = try ProgramRun.memoryFile(bytes.count)
        let sink = try ProgramRun.memoryFile(ProgramRun.outputLimit)
        try SmallFile.writeAll(bytes, to: source.number, path: "the input of \(path)")
        _ = lseek(source.number, 0, SEEK_SET)
        let child = try ChildProcess.start(
            path,
            [],
            environment: environment,
            input: source.number,
            output: sink.number,
            errors: sink.number
        )
        let clock = BootClock()
        var ending: ChildProcess.Ending?
        while ending == nil, isWanted(), clock.now() < deadline {
            ending = child.ending(deadline: min(deadline, clock.now() + .milliseconds(50)))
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
