import ByteFormat
import LinuxPlatform
import ManagerCore
import MessageAuthentication
import PoolModel
import RecordStorage
import Statefile
import StatefileLayout

/// The manager's own session with the statefile.
///
/// Every call may block for `timeout`; where the kernel does the I/O, as long as the kernel does.
final class RecordSession: RecordDevice {
    let header: StatefileHeader
    /// This host's lock, held as long as this session can write.
    var staleWrites: StaleWriteGuard?
    /// The path on which a write of an earlier incarnation may still land; nil if there is none.
    var pathOfFormerWrites: String? { device.pathOfFormerWrites }

    private var device: TransportDevice
    private var authenticator: HMACAuthenticator
    private var buffer: AlignedBuffer
    private var isOpen = true
    /// The writes that may still land, each with the end of its waiting time.
    private var lateWrites: [(place: Range<Int>, end: MonotonicInstant)] = []

    private static let timeout = TimeSpan.seconds(10)
    private static var deadline: MonotonicInstant { BootClock().now() + timeout }

    /// The device of the records of `source`, not opened yet.
    static func device(_ source: StatefileSource) throws(RecordError) -> TransportDevice {
        do throws(StatefileError) { return try source.device(for: StatefileUse(.readWrite, .records)) } catch
        {
            throw .device(error.description)
        }
    }

    init(source: StatefileSource, keys: RecordKeys) throws(RecordError) {
        var authenticator = HMACAuthenticator(following: keys.live)
        var device = try RecordSession.device(source)
        let header: StatefileHeader
        do throws(StatefileError) {
            _ = try device.open(until: RecordSession.deadline)
            header = try device.readHeader(authenticator: &authenticator, until: RecordSession.deadline)
        } catch {
            throw .device(error.description)
        }
        guard header.geometry.hasPoolRecords else {
            throw .device(
                "the statefile \(source) is too small for pool records, so no VM can be protected;"
                    + " move to a larger one"
            )
        }
        self.header = header
        self.device = device
        self.authenticator = authenticator
        buffer = AlignedBuffer(minimumByteCount: header.geometry.poolCopyBytes)
    }

    /// After an error the device is opened again, and must lead to the same pool generation.
    func reopenIfNeeded() throws(RecordError) {
        do throws(StatefileError) {
            guard try device.open(until: Self.deadline) || !isOpen else { return }
            isOpen = false
            let found = try device.readHeader(authenticator: &authenticator, until: Self.deadline)
            guard found.generation == header.generation else { throw .otherGeneration(path: device.place) }
            isOpen = true
        } catch {
            isOpen = false
            device.close()
            throw .device(error.description)
        }
    }

    func read(_ place: Range<Int>) throws(RecordError) -> [UInt8] {
        do throws(StatefileError) {
            try device.read(
                offsetBytes: place.lowerBound,
                byteCount: place.count,
                into: &buffer,
                until: Self.deadline
            )
        } catch {
            throw .device(error.description)
        }
        return buffer.withBytes(in: 0..<place.count) { $0.array }
    }

    func write(_ bytes: [UInt8], at offset: Int) throws(RecordError) {
        guard staleWrites?.recordWriteUnderWay() != false else { throw .unsettled }
        let before = device.lateWrites.givenUpCount
        defer {
            if device.lateWrites.givenUpCount != before {
                lateWrites.append((offset..<offset + bytes.count, BootClock().now() + device.lateWrites.wait))
            }
            staleWrites?.recordWrites(mayLandUntil: lateWrites.map(\.end).max() ?? .distantPast)
        }
        buffer.copy(bytes.span, to: 0)
        do throws(StatefileError) {
            try device.write(buffer, byteCount: bytes.count, offsetBytes: offset, until: Self.deadline)
        } catch {
            throw .device(error.description)
        }
    }

    func unsettledPlaces() -> [Range<Int>] {
        guard !lateWrites.isEmpty else { return [] }
        device.settle(until: Self.deadline)
        if !device.lateWrites.mayLand { lateWrites.removeAll { $0.end <= BootClock().now() } }
        return lateWrites.map(\.place)
    }
}
