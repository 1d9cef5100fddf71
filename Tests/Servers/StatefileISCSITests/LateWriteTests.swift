import ByteFormat
import LinuxPlatform
import PoolModel
import SlowSuites
import Statefile
import Testing

/// Writes that were given up and arrive after all ([VIEW-3]).
@Suite(
    "Late writes",
    .serialized,
    .enabled(if: TargetServer.isPossible, TargetServer.reason),
    .enabled(if: Slow.runs, "\(Slow.reason)")
)
struct LateWriteTests {
    private let clock = BootClock()

    private func write(_ device: inout ISCSIDevice, _ value: UInt8, within span: TimeSpan) throws {
        let buffer = AlignedBuffer.filled(value, 4096)
        try device.write(buffer, byteCount: 4096, offsetBytes: 0, until: clock.now() + span)
    }

    private func first(_ server: TargetServer) throws -> UInt8 {
        try server.content(lun: 1, at: 0, count: 1)[0]
    }

    /// Writes 1, then 2 into a pulled cable, which is given up.
    private func giveUp(_ device: inout ISCSIDevice, _ cable: Cable) throws {
        _ = try device.open(until: clock.now() + .seconds(20))
        try write(&device, 1, within: .seconds(20))
        cable.pull()
        #expect(throws: StatefileError.self) { try write(&device, 2, within: .milliseconds(100)) }
        #expect(device.lateWrites.mayLand)
    }

    /// What the rest defends against: seen here as it is, so that the defence is not tested against nothing.
    @Test(
        "a write that was given up lands after its session's owner is gone, over a newer one of somebody else"
    )
    func theTrapIsReal() throws {
        // On a busy machine a write may be given up before it has left: then nothing can land.
        for _ in 0..<10 where try lateWriteLands() { return }
        Issue.record("none of ten writes that were given up landed")
    }

    private func lateWriteLands() throws -> Bool {
        let server = try TargetServer.withUnit()
        let cable = try Cable(to: server.hosts[0])
        defer { cable.end() }
        do {
            var device = ISCSIDevice.make(try server.address(portals: [cable.portal]))
            try giveUp(&device, cable)
            device.close()
        }
        var other = ISCSIDevice.make(try server.address(portals: [server.hosts[1]]), purpose: nil)
        _ = try other.open(until: clock.now() + .seconds(20))
        try write(&other, 3, within: .seconds(20))
        cable.plug(.delivering)
        for _ in 0..<30 where try first(server) != 2 { pause(.milliseconds(100)) }
        return try first(server) == 2
    }

    @Test("after the next login of the same session it cannot land any more")
    func theLoginEndsIt() throws {
        let server = try TargetServer.withUnit()
        let cable = try Cable(to: server.hosts[0])
        defer { cable.end() }
        var device = ISCSIDevice.make(try server.address(portals: [cable.portal]))
        try giveUp(&device, cable)
        cable.plug(.holding)
        _ = try device.open(until: clock.now() + .seconds(20))
        #expect(!device.lateWrites.mayLand)
        try write(&device, 3, within: .seconds(20))
        cable.plug(.delivering)
        pause(.milliseconds(300))
        #expect(try first(server) == 3)
    }

    @Test("nor after the login of the next run of the same host")
    func theNextRunEndsIt() throws {
        let server = try TargetServer.withUnit()
        let cable = try Cable(to: server.hosts[0])
        defer { cable.end() }
        let address = try server.address(portals: [cable.portal])
        do {
            var device = ISCSIDevice.make(address)
            try giveUp(&device, cable)
        }
        cable.plug(.holding)
        var next = ISCSIDevice.make(address)
        #expect(next.pathOfFormerWrites != nil)
        _ = try next.open(until: clock.now() + .seconds(20))
        #expect(next.pathOfFormerWrites == nil)
        try write(&next, 3, within: .seconds(20))
        cable.plug(.delivering)
        pause(.milliseconds(300))
        #expect(try first(server) == 3)
    }

    @Test("nor after a clone that was logged in before takes over again")
    func aCloneEndsIt() throws {
        let server = try TargetServer.withUnit()
        let cable = try Cable(to: server.hosts[0])
        defer { cable.end() }
        let address = try server.address(portals: [cable.portal])
        var clone = ISCSIDevice.make(address)
        _ = try clone.open(until: clock.now() + .seconds(20))
        do {
            var original = ISCSIDevice.make(address)
            try giveUp(&original, cable)
        }
        cable.plug(.holding)
        clone.resetTakeover()
        #expect(clone.pathOfFormerWrites != nil)
        _ = try clone.open(until: clock.now() + .seconds(20))
        #expect(clone.pathOfFormerWrites == nil)
        try write(&clone, 3, within: .seconds(20))
        cable.plug(.delivering)
        pause(.milliseconds(300))
        #expect(try first(server) == 3)
    }

    @Test("a portal that was not reached keeps a new run's late-write wait, until it is reached")
    func lateWriteWait() throws {
        let server = try TargetServer.withUnit()
        let cable = try Cable(to: server.hosts[0])
        defer { cable.end() }
        cable.pull()
        let address = try server.address(portals: [cable.portal, server.hosts[1]])
        var device = ISCSIDevice.make(address, timeout: .milliseconds(500))
        let isOpen = try device.open(until: clock.now() + .seconds(20))
        #expect(isOpen)
        #expect(device.pathOfFormerWrites == cable.portal)
        cable.plug(.losing)
        let deadline = clock.now() + .seconds(20)
        while device.pathOfFormerWrites != nil, clock.now() < deadline {
            _ = try device.open(until: clock.now() + .milliseconds(100))
            pause(.milliseconds(10))
        }
        #expect(device.pathOfFormerWrites == nil)
    }
}
