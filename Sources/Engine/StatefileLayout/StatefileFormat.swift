public import ByteFormat
import PoolModel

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
    public static func bufferBytes(for geometry: StatefileGeometry, carrying state: CarriedState? = nil)
        -> Int
    {
        let fixed = max(geometry.headerBytes, geometry.slotArea.count, geometry.ballotArea.count)
        return state == nil ? fixed : max(fixed, geometry.poolCopyBytes)
    }

    /// Calls `write` with the offset and the bytes of each write, in order.
    ///
    /// The medium must acknowledge each write before `write` returns (FUA, or fsync after it). The bytes are
    /// page-aligned whole blocks, as direct I/O requires. `buffer` has `bufferBytes(for:)` bytes. The first
    /// error stops the format and is rethrown; the device then shows an unfinished format.
    ///
    /// If `state` is given, it must fit. The pool then continues from that state instead of starting empty.
    public static func forEachWrite<Authenticator: MessageAuthenticator & ~Copyable, Failure>(
        _ header: StatefileHeader,
        carrying state: CarriedState? = nil,
        buffer: inout AlignedBuffer,
        authenticator: inout Authenticator,
        write: (_ offsetBytes: Int, _ bytes: Span<UInt8>) throws(Failure) -> Void
    ) throws(Failure) {
        let geometry = header.geometry
        precondition(
            buffer.byteCount >= bufferBytes(for: geometry, carrying: state),
            "the buffer of a format holds its largest write"
        )
        let headerRange = 0..<geometry.headerBytes
        buffer.withMutableBytes(in: headerRange) { bytes in
            HeaderFormat.encode(header, state: .formatting, into: &bytes, authenticator: &authenticator)
        }
        try buffer.withBytes(in: headerRange) { bytes throws(Failure) in try write(0, bytes) }

        fillSlots(header.codec, state, buffer: &buffer, authenticator: &authenticator)
        try buffer.withBytes(in: 0..<geometry.slotArea.count) { bytes throws(Failure) in
            try write(geometry.slotArea.lowerBound, bytes)
        }
        fillBallots(header.codec, state, buffer: &buffer, authenticator: &authenticator)
        try buffer.withBytes(in: 0..<geometry.ballotArea.count) { bytes throws(Failure) in
            try write(geometry.ballotArea.lowerBound, bytes)
        }
        try writePoolRecords(
            header.codec,
            state,
            buffer: &buffer,
            authenticator: &authenticator,
            write: write
        )

        buffer.withMutableBytes(in: headerRange) { bytes in
            HeaderFormat.encode(header, state: .ready, into: &bytes, authenticator: &authenticator)
        }
        try buffer.withBytes(in: headerRange) { bytes throws(Failure) in try write(0, bytes) }
    }

    private static func fillSlots<Authenticator: MessageAuthenticator & ~Copyable>(
        _ codec: StatefileCodec,
        _ state: CarriedState?,
        buffer: inout AlignedBuffer,
        authenticator: inout Authenticator
    ) {
        for row in 0..<codec.geometry.hostCount {
            let start = row * codec.geometry.slotBytes
            buffer.withMutableBytes(in: start..<start + codec.geometry.slotBytes) { bytes in
                let slot = state?.slots[row] ?? Slot(emptyFor: HostIndex(row))
                codec.encode(slot, into: &bytes, authenticator: &authenticator)
            }
        }
    }

    private static func fillBallots<Authenticator: MessageAuthenticator & ~Copyable>(
        _ codec: StatefileCodec,
        _ state: CarriedState?,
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
                codec.encode(
                    state?.ballots[row] ?? BallotRecord(formattedFor: HostIndex(row)),
                    subBlock: 0,
                    into: &bytes,
                    authenticator: &authenticator
                )
            }
        }
    }

    private static func writePoolRecords<Authenticator: MessageAuthenticator & ~Copyable, Failure>(
        _ codec: StatefileCodec,
        _ state: CarriedState?,
        buffer: inout AlignedBuffer,
        authenticator: inout Authenticator,
        write: (_ offsetBytes: Int, _ bytes: Span<UInt8>) throws(Failure) -> Void
    ) throws(Failure) {
        for row in 0..<codec.geometry.hostCount {
            for copy in 0..<StatefileGeometry.poolCopies {
                let host = HostIndex(row)
                guard let place = codec.geometry.poolRecord(of: host, copy: copy) else { return }
                // The newest record goes in the first copy, as if the host had written it in its rotation.
                let record = copy == 0 ? state?.records[row] : nil
                let length = codec.poolRecordBytes(payloadBytes: record?.payload.count ?? 0)
                buffer.withMutableBytes(in: 0..<length) { bytes in
                    codec.encodePoolRecord(
                        record,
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
            var pages = (state?.records[row].pages ?? [])[...]
            for place in codec.geometry.places(ofPages: Array(0..<pages.count / RecordHead.pageBytes)) {
                let part = Array(pages.prefix(place.count))
                pages.removeFirst(place.count)
                buffer.copy(part.span, to: 0)
                try buffer.withBytes(in: 0..<place.count) { bytes throws(Failure) in
                    try write(codec.geometry.recordAreaStart(of: HostIndex(row)) + place.lowerBound, bytes)
                }
            }
        }
    }
}
