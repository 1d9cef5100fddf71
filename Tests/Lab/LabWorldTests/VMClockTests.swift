import Testing

@testable import LabWorld

@Suite("The clocks of a virtual machine")
struct VMClockTests {
    @Test("the time between a daemon line and a kernel line is measured on the host's own clocks")
    func span() throws {
        let clock = try #require(VMClock("[   71.160563] LAB: clock 1797559461.750000000 72.31"))
        let log = "2026-12-18T02:04:21.848Z critical this host stops itself: no lease"
        let reported = try #require(clock.logSeconds(log))
        let reset = try #require(VMClock.kernelSeconds("[   71.300563] sysrq: Resetting"))
        #expect(abs(reset - reported - 0.042) < 0.0001)
    }

    @Test("a time on the daemon's clock converts to kernel time")
    func bootTime() throws {
        let clock = try #require(VMClock("[   71.160563] LAB: clock 1797559461.750000000 72.310563"))
        #expect(abs(clock.kernelSeconds(ofBootTime: 80_150_000_000) - 79) < 0.0001)
    }

    @Test("midnight lies between boot and line")
    func midnight() throws {
        // 2026-12-17T23:59:59.5Z, half a second after the boot.
        let clock = try #require(VMClock("[    0.500000] LAB: clock 1797551999.500000000 0.71"))
        let reported = try #require(clock.logSeconds("2026-12-18T00:00:02.000Z notice a line"))
        #expect(abs(reported - 3) < 0.0001)
    }

    @Test("other lines have no time")
    func others() {
        #expect(VMClock("LAB: boot c1cf8641-a956-442e-974b-ddced324f427") == nil)
        #expect(VMClock.kernelSeconds("LAB: no state disk") == nil)
    }
}
