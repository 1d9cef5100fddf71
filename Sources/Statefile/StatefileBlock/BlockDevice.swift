package import ByteFormat
import LinuxPlatform
package import PoolModel
package import StatefileMedium

/// A regular file or block device of the kernel as a statefile's device.
///
/// Deadlines are the kernel's: a call that hangs, hangs. A write that was reported as failed may still land
/// for `lateWriteWait`: a path below may have sent it again, or its target may hold it back. Where the page
/// cache is not bypassed it may land until a later fdatasync succeeds. The path is opened anew after any
/// error, so that a device that went away and came back, or a remounted filesystem, is found.
package struct BlockDevice: FlatStatefileDevice, ~Copyable, Sendable {
    private let path: String
    private let access: DeviceAccess
    private let createByteCount: Int?
    private let figures: PathFigures
    private let clock = BootClock()
    private var file: StatefileFile?
    private var hasFailed = false
    private var hasMadeFile = false

    /// What was found at the last opening.
    package private(set) var facts: DeviceFacts
    /// Failed writes that may still be carried out.
    package private(set) var lateWrites = LateWrites()
    /// For how long after its failure a write may still land; zero for not at all.
    package var lateWriteWait: TimeSpan {
        get { lateWrites.wait }
        set { lateWrites.wait = newValue }
    }

    /// The device at `path`; with `createByteCount` a regular file is made at the opening where there is
    /// none.
    package init(path: String, access: DeviceAccess, createByteCount: Int? = nil) {
        self.path = path
        self.access = access
        self.createByteCount = createByteCount
        figures = PathFigures(name: path)
        facts = DeviceFacts(kind: BlockDevice.kind(of: path))
        facts.mayRepeatWrites = BlockStack().isMultipath(path)
    }

    /// File or block device, as it stands now; what cannot be seen counts as a device.
    private static func kind(of path: String) -> TransportKind {
        (try? FileStatus.of(path))?.kind == .regular ? .file : .block
    }

    /// The path.
    package var place: String { path }
    /// The path as the one way.
    package var paths: [PathFigures] { [figures] }
    /// A second descriptor harms nobody.
    package var endsFormerSession: Bool { false }
    /// A former process is told by its lock, a former boot by its waiting time.
    package var pathOfFormerWrites: String? { nil }

    /// Opens the path where it is not open, or failed since.
    package mutating func open(until deadline: MonotonicInstant) throws(StatefileError) -> Bool {
        if hasFailed { file = nil }
        if file != nil { return false }
        hasFailed = false
        do throws(StatefileError) {
            if let createByteCount, try StatefileFile.make(path, byteCount: createByteCount) {
                hasMadeFile = true
            }
            let opened = try StatefileFile.open(path, access)
            facts.kind = opened.kind == .block ? .block : .file
            facts.byteCount = opened.byteCount
            facts.logicalBlockBytes = opened.logicalBlockBytes
            facts.isDirect = opened.isDirect
            file = consume opened
            figures.note(.active, at: clock.now())
            return true
        } catch {
            figures.note(.failed, at: clock.now())
            throw error
        }
    }

    /// Closes the path.
    package mutating func close() { file = nil }

    /// Removes the file that this device made.
    package mutating func takeBackWhatWasMade(until deadline: MonotonicInstant) {
        close()
        if hasMadeFile { StatefileFile.remove(path) }
        hasMadeFile = false
    }

    /// Reads from the medium.
    package mutating func read(
        offsetBytes: Int,
        byteCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let start = clock.now()
        do throws(StatefileError) {
            let got: Void? = try file?.read(offsetBytes: offsetBytes, byteCount: byteCount, into: &buffer)
            guard got != nil else { throw .closed(path: path) }
        } catch {
            fail()
            throw error
        }
        figures.note(latency: clock.now() - start)
    }

    /// Writes to the medium.
    package mutating func write(
        _ buffer: borrowing AlignedBuffer,
        byteCount: Int,
        offsetBytes: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let start = clock.now()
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
        figures.note(latency: clock.now() - start)
    }

    /// What the page cache holds of failed writes is on the medium, or lost, once fdatasync succeeds.
    package mutating func settle(until deadline: MonotonicInstant) {
        guard lateWrites.mayLand, file?.synchronize() == true else { return }
        lateWrites.mayLand = false
    }

    private mutating func fail() {
        hasFailed = true
        figures.note(.failed, at: clock.now())
    }
}
