package import ByteFormat
import LinuxPlatform
package import PoolModel

/// A statefile device backed by a regular file or a kernel block device.
///
/// Only the kernel's timeouts apply, so a call may hang. A failed write may still land for `lateWriteWait`,
/// because a lower layer may have resent it or the target may be holding it. With the page cache in use, it
/// may land until a later fdatasync succeeds. The path is reopened after any error, which picks up a device
/// that came back or a remounted filesystem.
package struct BlockDevice: FlatStatefileDevice, ~Copyable, Sendable {
    private let path: String
    private let access: DeviceAccess
    private let createByteCount: Int?
    private let figures: PathFigures
    private let clock = BootClock()
    private var file: StatefileFile?
    private var hasFailed = false
    private var hasMadeFile = false
    /// A DRBD device counts as open, although its descriptor is closed between accesses.
    private var opensPerAccess = false
    /// The driver to assume; tests set it, because they have no DRBD.
    var assumedDriver: BlockDriver?

    package private(set) var facts: DeviceFacts
    /// Failed writes that may still be carried out.
    package private(set) var lateWrites = LateWrites()
    /// For how long after its failure a write may still land; zero for not at all.
    package var lateWriteWait: TimeSpan {
        get { lateWrites.wait }
        set { lateWrites.wait = newValue }
    }

    /// The device at `path`; with `createByteCount`, `open` creates a regular file if none exists.
    package init(path: String, access: DeviceAccess, createByteCount: Int? = nil) {
        self.path = path
        self.access = access
        self.createByteCount = createByteCount
        figures = PathFigures(name: path)
        facts = DeviceFacts(kind: BlockDevice.kind(of: path))
        facts.clusterStorage = BlockStack().clusterStorage(below: path)
        facts.mayRepeatWrites = BlockStack().isMultipath(path) || BlockDriver(of: path) == .nbd
    }

    /// Whether the path is a file or a block device; an inaccessible path counts as a block device.
    private static func kind(of path: String) -> TransportKind {
        (try? FileStatus.of(path))?.kind == .regular ? .file : .block
    }

    package var place: String { path }
    package var paths: [PathFigures] { [figures] }
    /// False, because a second descriptor does not affect the first.
    package var endsFormerSession: Bool { false }
    /// Nil, because the lock covers a former process and the waiting time covers a former boot.
    package var pathOfFormerWrites: String? { nil }
    /// Does nothing, because only a waiting time bounds late writes here.
    package mutating func resetTakeover() {}

    /// Opens the path if it is closed or has failed.
    package mutating func open(until deadline: MonotonicInstant) throws(StatefileError) -> Bool {
        if hasFailed { close() }
        if file != nil || opensPerAccess { return false }
        hasFailed = false
        do throws(StatefileError) {
            if let createByteCount, try StatefileFile.make(path, byteCount: createByteCount) {
                hasMadeFile = true
            }
            let driver = assumedDriver ?? BlockDriver(of: path)
            let opened = try openFile(driver, until: deadline)
            facts.kind = opened.kind == .block ? .block : .file
            facts.byteCount = opened.byteCount
            facts.logicalBlockBytes = opened.logicalBlockBytes
            facts.isDirect = opened.isDirect
            if driver == .drbd { opensPerAccess = true } else { file = consume opened }
            figures.record(.active, at: clock.now())
            return true
        } catch {
            figures.record(.failed, at: clock.now())
            throw error
        }
    }

    private func openFile(_ driver: BlockDriver, until deadline: MonotonicInstant) throws(StatefileError)
        -> StatefileFile
    {
        try driver.waitForTurn(until: deadline) { [path, access] () throws(StatefileError) in
            try StatefileFile.open(path, access)
        }
    }

    package mutating func close() {
        file = nil
        opensPerAccess = false
    }

    /// Removes the file that this device created.
    package mutating func removeCreatedFiles() {
        close()
        if hasMadeFile { StatefileFile.remove(path) }
        hasMadeFile = false
    }

    package mutating func read(
        offsetBytes: Int,
        byteCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let start = clock.now()
        if opensPerAccess { file = try openFile(.drbd, until: deadline) }
        defer { if opensPerAccess { file = nil } }
        do throws(StatefileError) {
            let got: Void? = try file?.read(offsetBytes: offsetBytes, byteCount: byteCount, into: &buffer)
            guard got != nil else { throw .closed(path: path) }
        } catch {
            fail()
            throw error
        }
        figures.record(latency: clock.now() - start)
    }

    package mutating func write(
        _ buffer: borrowing AlignedBuffer,
        byteCount: Int,
        offsetBytes: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let start = clock.now()
        if opensPerAccess { file = try openFile(.drbd, until: deadline) }
        defer { if opensPerAccess { file = nil } }
        guard file != nil else { throw .closed(path: path) }
        do throws(StatefileError) {
            try file?.write(buffer, byteCount: byteCount, offsetBytes: offsetBytes)
        } catch {
            if !facts.isDirect {
                lateWrites.add()
            } else if lateWriteWait > .zero {
                lateWrites.givenUpCount &+= 1
            }
            fail()
            throw error
        }
        figures.record(latency: clock.now() - start)
    }

    /// Calls fdatasync, after which failed writes in the page cache are either on the medium or lost.
    package mutating func settle(until deadline: MonotonicInstant) {
        guard lateWrites.mayLand, file?.synchronize() == true else { return }
        lateWrites.mayLand = false
    }

    private mutating func fail() {
        hasFailed = true
        figures.record(.failed, at: clock.now())
    }
}
