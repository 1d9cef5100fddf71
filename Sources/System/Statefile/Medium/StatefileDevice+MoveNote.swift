package import ByteFormat
package import PoolModel
package import StatefileLayout

extension StatefileDevice where Self: ~Copyable {
    /// Reads the move note from the open device that holds the statefile of `header`.
    package mutating func readMoveNote<Authenticator: MessageAuthenticator & ~Copyable>(
        of header: StatefileHeader,
        authenticator: inout Authenticator,
        until deadline: MonotonicInstant
    ) throws(StatefileError) -> MoveNoteReading {
        guard let place = NotePlace(header.geometry) else { return .none }
        let block = try read(place, until: deadline)
        return block.withBytes(in: place.inBlock) { bytes in
            header.codec.decodeMoveNote(bytes, authenticator: &authenticator)
        }
    }

    /// Replaces the move note; nil removes it.
    ///
    /// The whole block is written, with the header's sectors unchanged. Even after a torn write the header is
    /// intact, and the note is either the old one or the new one.
    package mutating func writeMoveNote<Authenticator: MessageAuthenticator & ~Copyable>(
        _ note: MoveNote?,
        to header: StatefileHeader,
        authenticator: inout Authenticator,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        guard let place = NotePlace(header.geometry) else {
            throw .notCarried(.noRoomForNote, path: self.place)
        }
        var block = try read(place, until: deadline)
        block.withMutableBytes(in: place.inBlock) { bytes in
            if let note {
                header.codec.encode(note, into: &bytes, authenticator: &authenticator)
            } else {
                for index in bytes.indices { bytes[index] = 0 }
            }
        }
        try write(block, byteCount: place.blockBytes, offsetBytes: place.blockOffset, until: deadline)
    }

    private mutating func read(
        _ place: NotePlace,
        until deadline: MonotonicInstant
    ) throws(StatefileError) -> AlignedBuffer {
        var block = AlignedBuffer(minimumByteCount: place.blockBytes)
        try read(
            offsetBytes: place.blockOffset,
            byteCount: place.blockBytes,
            into: &block,
            until: deadline
        )
        return block
    }
}

/// The block that holds the note's sector.
private struct NotePlace {
    let blockOffset: Int
    let blockBytes: Int
    let inBlock: Range<Int>

    init?(_ geometry: StatefileGeometry) {
        guard let area = geometry.moveNoteArea else { return nil }
        blockBytes = geometry.blockBytes
        blockOffset = area.lowerBound / blockBytes * blockBytes
        inBlock = area.lowerBound - blockOffset..<area.upperBound - blockOffset
    }
}
