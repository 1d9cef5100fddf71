import LinuxPlatform
import PoolModel
import Testing

@Suite("A program that reads and writes a text")
struct ProgramRunTests {
    private func shell(_ script: String, seconds: Double = 120, isWanted: Bool = true) throws -> ProgramRun {
        let deadline = BootClock().now() + .seconds(seconds)
        return try ProgramRun(
            "/bin/sh",
            input: script,
            environment: ["PATH=/usr/bin:/bin"],
            deadline: deadline
        ) {
            isWanted
        }
    }

    @Test("its input arrives, and both of its streams and its exit status come back")
    func ordinary() throws {
        let run = try shell("echo one; echo two >&2; exit 2\n")
        #expect(run.ending == .exited(status: 2) && run.output == "one\ntwo\n")
    }

    @Test("it is killed when it is late or no longer wanted")
    func killed() throws {
        #expect(try shell("sleep 600\n", seconds: 0.2).ending == nil)
        #expect(try shell("sleep 600\n", isWanted: false).ending == nil)
    }

    @Test("endless output does not fill the memory")
    func flood() throws {
        let run = try shell("yes\n")
        #expect(run.ending == .exited(status: 1) && run.output.utf8.count <= 1 << 22)
    }
}
