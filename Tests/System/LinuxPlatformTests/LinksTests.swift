import LinuxPlatform
import PoolModel
import Testing

@Suite struct CarrierWatchTests {
    private static func firstAnswer(_ watch: inout CarrierMonitor) throws -> Bool? {
        var poller = try Poller(waker: try Waker())
        try poller.watch(watch.descriptor)
        let end = BootClock().now() + .seconds(120)
        while BootClock().now() < end {
            if let answer = watch.observe() { return answer }
            poller.wait(until: end)
        }
        return nil
    }

    @Test func theLoopbackInterfaceHasCarrier() throws {
        var watch = try CarrierMonitor(networks: [["lo"]])
        #expect(try Self.firstAnswer(&watch) == true)
        #expect(watch.observe() == nil)
        #expect(watch.states == [.up])
    }

    @Test func aPortThatIsNotThereIsNoEvidenceAgainstThisHost() throws {
        var watch = try CarrierMonitor(networks: [["lo"], ["holdfast-none"]])
        #expect(try Self.firstAnswer(&watch) == true)
        #expect(watch.states == [.up, .missing])
    }
}

@Suite struct PingProbeTests {
    private static func run(_ pingTarget: String, source: String?, for span: TimeSpan) throws -> [Bool] {
        let address = try #require(SocketAddress(pingTarget, defaultPort: 0))
        let from = source.flatMap { SocketAddress($0, defaultPort: 0) }
        let clock = BootClock()
        var probe = PingProbe([(address, from)], timing: Timing(.fast), now: clock.now())
        var reported: [Bool] = []
        let end = clock.now() + span
        repeat {
            if let state = probe.turn(now: clock.now()) { reported.append(state) }
            if reported.last == true { break }
            probe.waitForWork(limit: .milliseconds(20))
        } while clock.now() < end
        return reported
    }

    @Test(arguments: [("127.0.0.1", nil), ("127.0.30.1", "127.0.30.2"), ("::1", "::1")])
    func hearsAPingTargetThatAnswers(pingTarget: String, source: String?) throws {
        #expect(try Self.run(pingTarget, source: source, for: .seconds(120)).last == true)
    }

    @Test func oneThatHasNeverAnsweredIsNoEvidenceAgainstThisHost() throws {
        // 192.0.2.0/24 is for documentation (RFC 5737); from loopback nothing leaves this host.
        #expect(try Self.run("192.0.2.1", source: "127.0.0.1", for: .milliseconds(300)) == [true])
    }
}
