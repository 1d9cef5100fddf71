public import ByteFormat
public import PoolModel

/// The writes that make a device a statefile.
///
/// The order ensures that a crash at any point leaves a clear state:
///
/// 1. A header marked *being formatted*. No host of an earlier generation can start now, and every tool
///    reports the unfinished format.
/// 2. All slots, empty.
/// 3. All ballot sub-blocks. Each host's first one gets record 1 with view 0; the others get zeros.
/// 4. An empty record in every pool record copy, if there is room for them.
/// 5. The header again, marked *ready*.
public enum StatefileFormat {
    /// How many bytes of buffer `forEachWrite` needs.
    public static func bufferBytes(for geometry: StatefileGeometry) -> Int {
        max(geometry.headerBytes, geometry.slotArea.count, geometry.ballotArea.count)
    }

    /// Calls `write` with the offset and the bytes of each write, in order.
    ///
    /// The medium must acknowledge each write before `write` returns (FUA, or fsync after it). The bytes are
    /// page-aligned whole blocks, as direct I/O requires. `buffer` has `bufferBytes(for:)` bytes. The first
    /// error stops the format and is rethrown; the device then shows an unfinished format.
    ///
    /// With `firstView`, all hosts know that view as decided.
    public static func forEachWrite<Authenticator: MessageAuthenticator & ~Copyable, Failure>(
        _ header: StatefileHeader,
        firstView: View? = nil,
        buffer: inout AlignedBuffer,
        authenticator: inout Authenticator,
        write: (_ offsetBytes: Int, _ bytes: Span<UInt8>) throws(Failure) -> Void
    ) throws(Failure) {
        let geometry = header.geometry
        precondition(
            buffer.byteCount >= bufferBytes(for: geometry),
            "the buffer of a format holds its largest write"
        )
        let headerRange = 0..<geometry.headerBytes
        buffer.withMutableBytes(in: headerRange) { bytes in
            HeaderFormat.encode(header, state: .formatting, into: &bytes, authenticator: &authenticator)
        }
        try buffer.withBytes(in: headerRange) { bytes throws(Failure) in try write(0, bytes) }

        fillSlots(header.codec, buffer: &buffer, authenticator: &authenticator)
        try buffer.withBytes(in: 0..<geometry.slotArea.count) { bytes throws(Failure) in
            try write(geometry.slotArea.lowerBound, bytes)
        }
        fillBallots(header.codec, firstView, buffer: &buffer, authenticator: &authenticator)
        try buffer.withBytes(in: 0..<geometry.ballotArea.count) { bytes throws(Failure) in
            try write(geometry.ballotArea.lowerBound, bytes)
        }
        try writePoolRecords(header.codec, buffer: &buffer, authenticator: &authenticator, write: write)

        buffer.withMutableBytes(in: headerRange) { bytes in
            HeaderFormat.encode(header, state: .ready, into: &bytes, authenticator: &authenticator)
        }
        try buffer.withBytes(in: headerRange) { bytes throws(Failure) in try write(0, bytes) }
    }

    private static func fillSlots<Authenticator: MessageAuthenticator & ~Copyable>(
        _ codec: StatefileCodec,
        buffer: inout AlignedBuffer,
        authenticator: inout Authenticator
    ) {
        for row in 0..<codec.geometry.hostCount {
            let start = row * codec.geometry.slotBytes
            buffer.withMutableBytes(in: start..<start + codec.geometry.slotBytes) { bytes in
                let slot = Slot(emptyFor: HostIndex(row))
                codec.encode(slot, into: &bytes, authenticator: &authenticator)
            }
        }
    }

    private static func fillBallots<Authenticator: MessageAuthenticator & ~Copyable>(
        _ codec: StatefileCodec,
        _ firstView: View?,
        buffer: inout AlignedBuffer,
        authenticator: inout Authenticator
    ) {
        let size = codec.geometry.ballotBytes
        buffer.withMutableBytes(in: 0..<codec.geometry.ballotArea.count) { bytes in
            for index in bytes.indices { bytes[index] = 0 }
        }
        for row in 0..<codec.geometry.hostCount {
            let start = row * StatefileShape.ballotSubBlocks * size
            buffer.withMutableBytes(in: start..<start + size) { bytes in
                var record = BallotRecord(formattedFor: HostIndex(row))
                if let firstView { record.decided = firstView }
                codec.encode(record, subBlock: 0, into: &bytes, authenticator: &authenticator)
            }
        }
    }

    private static func writePoolRecords<Authenticator: MessageAuthenticator & ~Copyable, Failure>(
        _ codec: StatefileCodec,
        buffer: inout AlignedBuffer,
        authenticator: inout Authenticator,
        write: (_ offsetBytes: Int, _ bytes: Span<UInt8>) throws(Failure) -> Void
    ) throws(Failure) {
        for row in 0..<codec.geometry.hostCount {
            for copy in 0..<StatefileGeometry.poolCopies {
                let host = HostIndex(row)
                guard let place = codec.geometry.poolRecord(of: host, copy: copy) else { return }
                let length = codec.poolRecordBytes(payloadBytes: 0)
                buffer.withMutableBytes(in: 0..<length) { bytes in
                    codec.encodeEmptyPoolRecord(
                        of: host,
                        copy: copy,
                        into: &bytes,
                        authenticator: &authenticator
                    )
                }
                try buffer.withBytes(in: 0..<length) { bytes throws(Failure) in
                    try write(place.lowerBound, bytes)
                }
            }
        }
    }
}
