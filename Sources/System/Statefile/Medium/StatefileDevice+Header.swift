package import ByteFormat
import LinuxPlatform
package import PoolModel
package import StatefileLayout

extension StatefileDevice where Self: ~Copyable {
    /// Identifies the device's content from its first bytes.
    package mutating func recognise(until deadline: MonotonicInstant) throws(StatefileError)
        -> StatefileContent
    {
        let first = try first(StatefileRecognition.bytesToRead, until: deadline)
        return first.bytes.withBytes(in: 0..<first.count) { StatefileRecognition.recognise($0) }
    }

    /// Reads and authenticates the header.
    package mutating func readHeader<Authenticator: MessageAuthenticator & ~Copyable>(
        authenticator: inout Authenticator,
        until deadline: MonotonicInstant
    ) throws(StatefileError) -> StatefileHeader {
        let first = try first(StatefileRecognition.largestHeaderBytes, until: deadline)
        let deviceBytes = facts.byteCount
        do throws(StatefileHeaderError) {
            return try first.bytes.withBytes(in: 0..<first.count) { bytes throws(StatefileHeaderError) in
                try StatefileHeader.read(bytes, deviceBytes: deviceBytes, authenticator: &authenticator)
            }
        } catch {
            throw .header(error, path: place)
        }
    }

    /// Writes a slot outside of a round; no engine of its host may run.
    package mutating func write<Authenticator: MessageAuthenticator & ~Copyable>(
        _ slot: Slot,
        to header: StatefileHeader,
        authenticator: inout Authenticator
    ) throws(StatefileError) {
        let place = header.geometry.slot(of: slot.owner)
        var buffer = AlignedBuffer(minimumByteCount: place.count)
        buffer.withMutableBytes(in: 0..<place.count) { bytes in
            header.codec.encode(slot, into: &bytes, authenticator: &authenticator)
        }
        try write(buffer, byteCount: place.count, offsetBytes: place.lowerBound, until: ToolTimeouts.deadline)
    }

    /// Checks that the device holds the statefile of this codec.
    ///
    /// The header is not authenticated here, because every record is.
    mutating func check(_ codec: StatefileCodec, until deadline: MonotonicInstant) throws(StatefileError) {
        switch try recognise(until: deadline) {
        case .ready(let header):
            guard header.generation == codec.generation, header.geometry == codec.geometry else {
                throw .otherGeneration(path: place)
            }
        case .unfinishedFormat:
            throw .header(.unfinishedFormat, path: place)
        case .damaged(let cause):
            throw .header(.unreadable(cause), path: place)
        case .empty:
            throw .header(.unreadable(.blank), path: place)
        case .newerFormat:
            throw .header(.unreadable(.newerFormat), path: place)
        case .foreign:
            throw .header(.unreadable(.wrongMagic), path: place)
        }
    }

    /// The first `wanted` bytes, or all whole blocks of a shorter device.
    private mutating func first(
        _ wanted: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) -> FirstBytes {
        let block = max(facts.logicalBlockBytes, 512)
        let count = min(wanted, facts.byteCount / block * block)
        var first = FirstBytes(bytes: AlignedBuffer(minimumByteCount: wanted), count: count)
        if count > 0 { try read(offsetBytes: 0, byteCount: count, into: &first.bytes, until: deadline) }
        return first
    }
}

/// The beginning of a device.
private struct FirstBytes: ~Copyable {
    var bytes: AlignedBuffer
    let count: Int
}

/// The request timeout for tools, which have no round deadline.
package enum ToolTimeouts {
    /// Longer than an array's path failover, but short enough for an operator to wait.
    package static let span = TimeSpan.seconds(15)
    /// The deadline of a request that is issued now.
    package static var deadline: MonotonicInstant { BootClock().now() + span }
}
