import ByteFormat
import LinuxPlatform
import PoolModel
import Testing

@testable import Statefile

/// A file and injected errors stand for DRBD, which needs a kernel module.
@Suite struct BlockDriverTests {
    private let bench = FormatBench()

    @Test(arguments: [UInt32(147), 43, 8])
    func onlyDRBDIsClosedBetweenAccesses(major: UInt32) throws {
        var device = BlockDevice(path: bench.path, access: .readWrite, createByteCount: 4096)
        device.assumedDriver = BlockDriver(major: major)
        var buffer = AlignedBuffer(minimumByteCount: 4096)
        _ = try device.open(until: .distantFuture)
        try device.write(buffer, byteCount: 4096, offsetBytes: 0, until: .distantFuture)
        try device.read(offsetBytes: 0, byteCount: 4096, into: &buffer, until: .distantFuture)
        let isOpen = try Directory.names(in: "/proc/self/fd").contains {
            Directory.target(ofLink: "/proc/self/fd/" + $0) == bench.path
        }
        #expect(isOpen == (major != 147))
        device.close()
    }

    /// Only root may make a device node; it is never opened, so it needs no driver.
    @Test(.enabled(if: OwnProcess.user == 0), arguments: [43, 240])
    func onlyNBDMayRepeatWrites(major: Int) throws {
        let path = bench.path + ".node"
        let maker = try ChildProcess.start("/usr/bin/env", ["mknod", path, "b", "\(major)", "0"])
        try #require(maker.ending(deadline: .distantFuture) == .exited(status: 0))
        defer { try? SmallFile.remove(path) }
        let facts = BlockDevice(path: path, access: .readWrite).facts
        #expect(facts.mayRepeatWrites == (major == 43))
    }

    @Test(arguments: [
        (BlockDriver.drbd, MonotonicInstant.distantFuture, 3), (.drbd, .distantPast, 1),
        (.nbd, .distantFuture, 1),
    ])
    func aBusyDRBDIsTriedUntilTheDeadline(driver: BlockDriver, deadline: MonotonicInstant, expected: Int) {
        var attempts = 0
        _ = try? driver.waitForTurn(until: deadline) { () throws(StatefileError) in
            attempts += 1
            throw .cannotOpen(SystemError(call: "open", subject: "drbd", code: attempts < 3 ? 30 : 5))
        }
        #expect(attempts == expected)
    }
}
