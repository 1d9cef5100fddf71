import LinuxPlatform
import PoolModel
import Testing

/// With programs that do not feed: who runs, who is ended, and that a later daemon knows it for certain.
@Suite struct WatchdogFeederTests {
    private func deadline(_ span: TimeSpan = .seconds(20)) -> MonotonicInstant { BootClock().now() + span }

    private func isRunning(_ process: Int32) -> Bool {
        // A zombie has no command line.
        !(SmallFile.firstLine(of: "/proc/\(process)/cmdline") ?? "").isEmpty
    }

    private func start(_ feeder: WatchdogFeeder, _ script: String) throws -> Int32 {
        let device = try Descriptor.open("/dev/null", .write)
        return try feeder.start(program: "/bin/sh", arguments: ["-c", script], device: device.number)
    }

    @Test func whereNoneWasLeftThereIsNothingToEnd() throws {
        let directory = TemporaryDirectory()
        #expect(try !WatchdogFeeder(directory: directory.path).end(deadline: deadline()))
    }

    @Test func theOneThatRunsIsEndedAndThenGone() throws {
        let directory = TemporaryDirectory()
        let feeder = WatchdogFeeder(directory: directory.path)
        let process = try start(feeder, "exec sleep 100")
        // The command line is also empty for a moment during exec.
        let end = deadline()
        while !isRunning(process) {
            try #require(BootClock().now() < end, "the feeder runs")
            BootClock().sleep(until: BootClock().now() + .milliseconds(10))
        }
        #expect(try feeder.end(deadline: deadline()))
        #expect(!isRunning(process))
        #expect(try !feeder.end(deadline: deadline()))
    }

    @Test func oneThatDoesNotListenIsKilled() throws {
        let directory = TemporaryDirectory()
        let feeder = WatchdogFeeder(directory: directory.path)
        let process = try start(feeder, "trap '' TERM; while :; do sleep 0.2; done")
        #expect(try feeder.end(deadline: deadline(.seconds(4))))
        #expect(!isRunning(process))
    }

    @Test func aSecondOneIsRefusedWhileTheFirstRuns() throws {
        let directory = TemporaryDirectory()
        let feeder = WatchdogFeeder(directory: directory.path)
        _ = try start(feeder, "exec sleep 100")
        #expect(throws: SystemError.self) { _ = try start(feeder, "exec sleep 100") }
        #expect(try feeder.end(deadline: deadline()))
    }
}
