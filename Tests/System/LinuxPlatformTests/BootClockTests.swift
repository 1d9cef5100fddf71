import PoolModel
import Testing

@testable import LinuxPlatform

@Suite("The boot clock")
struct BootClockTests {
    private static let second: Int64 = 1_000_000_000

    /// A host whose clocks are slewed by this many millionths, and which sleeps now and then.
    private struct Host {
        var raw: Int64 = 5 * BootClockTests.second
        var monotonic: Int64 = 5 * BootClockTests.second
        var slept: Int64 = 0

        mutating func run(_ seconds: Int64, slewedBy millionths: Int64 = 0) {
            raw += seconds * BootClockTests.second
            monotonic += seconds * (BootClockTests.second + millionths * 1000)
        }

        mutating func sleep(_ seconds: Int64) { slept += seconds * BootClockTests.second }

        /// The readings of a thread that stalled for `stop` nanoseconds between the first two.
        func clocks(stop: Int64 = 0) -> KernelClocks {
            KernelClocks(boot: monotonic + slept - stop, monotonic: monotonic, raw: raw)
        }
    }

    @Test(
        "it does not follow a daemon that slews the kernel's clocks",
        arguments: [83_333, 500, 0, -500, -83_333] as [Int64]
    )
    func slewed(millionths: Int64) {
        var host = Host()
        var slept = Int64.min
        let start = host.clocks().instant(slept: &slept)
        host.run(30, slewedBy: millionths)
        #expect(host.clocks().instant(slept: &slept) - start == .seconds(30))
    }

    @Test("it counts the time that the host slept")
    func asleep() {
        var host = Host()
        var slept = Int64.min
        let start = host.clocks().instant(slept: &slept)
        host.run(3, slewedBy: 83_333)
        host.sleep(600)
        host.run(2)
        #expect(host.clocks().instant(slept: &slept) - start == .seconds(605))
        host.sleep(60)
        #expect(host.clocks().instant(slept: &slept) - start == .seconds(665))
    }

    @Test("a thread that stalled while it read the clocks sees no instant twice, and none too late")
    func stoppedBetweenReadings() {
        var host = Host()
        var slept = Int64.min
        host.sleep(100)
        let truth = host.raw + host.slept
        // The first reading of a process may be early by the stop; the next one is right, and stays so.
        let first = host.clocks(stop: 7 * BootClockTests.second).instant(slept: &slept)
        #expect(first.nanoseconds == truth - 7 * BootClockTests.second)
        #expect(host.clocks().instant(slept: &slept).nanoseconds == truth)
        #expect(host.clocks(stop: 7 * BootClockTests.second).instant(slept: &slept).nanoseconds == truth)
    }

    @Test("the real one goes on, and two threads agree")
    func real() throws {
        let clock = BootClock()
        let before = clock.now()
        let waker = try Waker()
        let thread = try PlatformThread.start(name: "test-clock") {
            var last = before
            for _ in 0..<100_000 {
                let now = BootClock().now()
                if now < last { return }
                last = now
            }
            waker.wake()
        }
        var last = before
        var went = true
        for _ in 0..<100_000 {
            let now = clock.now()
            went = went && now >= last
            last = now
        }
        thread.join()
        #expect(went)
        #expect(waker.wait(until: .distantPast))
        #expect(clock.now() > before)
    }

    @Test("a sleep ends at its instant, not before")
    func sleeps() {
        let clock = BootClock()
        let until = clock.now() + .milliseconds(20)
        clock.sleep(until: until)
        #expect(clock.now() >= until)
        #expect(clock.now() - until < .seconds(2))
    }
}
