import ByteFormat
import PoolModel
import StatefileLayout

/// The kinds of records that have a separate file for each run.
enum RunPart: Sendable {
    /// The ballot records, which the daemon writes.
    case ballots
    /// The pool records, which the manager writes.
    case poolRecords

    var directoryName: String {
        switch self {
        case .ballots: "ballots"
        case .poolRecords: "records"
        }
    }
}

/// Reads and writes the run files in one directory.
struct RunDirectory {
    let part: RunPart
    let handle: NFSFileHandle
    let codec: StatefileCodec

    var name: String { part.directoryName }

    /// The number of record positions in a file.
    var positionCount: Int {
        switch part {
        case .ballots: StatefileShape.ballotSubBlocks
        case .poolRecords: StatefileGeometry.poolCopies
        }
    }

    /// The distance between positions.
    var strideBytes: Int {
        switch part {
        case .ballots: codec.geometry.ballotBytes
        case .poolRecords: codec.geometry.poolCopyBytes
        }
    }

    /// The size of a file.
    var fileBytes: Int { positionCount * strideBytes }

    /// How many bytes must be read at a position to learn the record's length.
    private var headBytes: Int {
        switch part {
        case .ballots: strideBytes
        case .poolRecords: codec.geometry.blockBytes
        }
    }

    private func recordBytes(_ head: Span<UInt8>) -> Int {
        switch part {
        case .ballots: strideBytes
        case .poolRecords: codec.poolRecordBytes(firstBlock: head)
        }
    }

    /// The sequence of a record; nil if the record is not intact.
    func sequence(_ record: Span<UInt8>, row: Int, position: Int) -> UInt64? {
        switch part {
        case .ballots: codec.glance(atBallot: record, of: HostIndex(row), subBlock: position)
        case .poolRecords: codec.glance(atPoolRecord: record, of: HostIndex(row), copy: position)
        }
    }

    /// The path of a file, for messages.
    func path(_ file: String) -> String { "\(name)/\(file)" }

    // MARK: whole files

    func listing(
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) -> RunFileListing {
        let names = try session.list(handle, name: name, deadline: deadline)
        return RunFileListing(names, hostCount: codec.geometry.hostCount)
    }

    /// Reads a file; nil if it is gone, has the wrong size or holds no intact record.
    func read(
        _ file: RunFileName,
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) -> RunArea? {
        do throws(NFSError) {
            return try readExisting(file, over: &session, deadline: deadline)
        } catch {
            // A former incarnation may have copied this file, and its removal landed late.
            guard error.isSurpassed, session.isOpen else { throw error }
            return nil
        }
    }

    private func readExisting(
        _ file: RunFileName,
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) -> RunArea? {
        guard let found = try session.lookUp(file.description, in: handle, deadline: deadline),
            found.attributes.isRegular, found.attributes.byteCount >= UInt64(fileBytes)
        else { return nil }
        var buffer = AlignedBuffer(minimumByteCount: fileBytes)
        let heads = (0..<positionCount).map { position in
            NFSReadPart(
                file: found.handle,
                offsetBytes: position * strideBytes,
                byteCount: headBytes,
                bufferOffset: position * strideBytes
            )
        }
        let label = path(file.description)
        try session.read(heads, into: &buffer, name: label, deadline: deadline)
        var area = RunArea(records: [])
        for position in 0..<positionCount {
            let start = position * strideBytes
            let count = buffer.withBytes(in: start..<start + headBytes) { recordBytes($0) }
            if count > headBytes {
                let whole = NFSReadPart(
                    file: found.handle,
                    offsetBytes: start,
                    byteCount: count,
                    bufferOffset: start
                )
                try session.read([whole], into: &buffer, name: label, deadline: deadline)
            }
            var record = buffer.withBytes(in: start..<start + count) { bytes in
                sequence(bytes, row: file.row, position: position).map {
                    RunRecord(sequence: $0, bytes: bytes.array)
                }
            }
            // The segments are read after their head, because they were written before it.
            for place in part == .ballots ? [] : codec.segmentPlaces(ofPoolRecord: record?.bytes ?? []) {
                let offset = place.lowerBound
                let pages = NFSReadPart(
                    file: found.handle,
                    offsetBytes: offset,
                    byteCount: place.count,
                    bufferOffset: offset
                )
                try session.read([pages], into: &buffer, name: label, deadline: deadline)
                record?.segments[offset] = buffer.withBytes(in: place) { $0.array }
            }
            area.records.append(record)
        }
        return area.records.contains { $0 != nil } ? area : nil
    }

    /// Creates a new file with this content, which is stable on return.
    func make(
        _ name: String,
        holding area: RunArea,
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) -> NFSFileHandle {
        let file = try session.create(name, in: handle, deadline: deadline)
        guard part == .poolRecords else {
            try writeWhole(area, to: file, name, over: &session, deadline: deadline)
            return file
        }
        try session.extend(file, to: fileBytes, name: path(name), deadline: deadline)
        try write(area, besides: nil, to: file, name, over: &session, deadline: deadline)
        return file
    }

    /// Ballot files are written in one request, because each stable write may cost a disk rotation.
    private func writeWhole(
        _ area: RunArea,
        to file: NFSFileHandle,
        _ name: String,
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        var buffer = AlignedBuffer(minimumByteCount: fileBytes)
        for (position, record) in area.records.enumerated() {
            guard let record else { continue }
            let start = position * strideBytes
            buffer.withMutableBytes(in: start..<start + record.bytes.count) { room in
                for index in room.indices { room[index] = record.bytes[index] }
            }
        }
        let label = path(name)
        try session.write(
            buffer,
            bytes: 0..<fileBytes,
            to: file,
            offsetBytes: 0,
            name: label,
            deadline: deadline
        )
    }

    /// Writes the records of `area` that `known` lacks to their positions, using stable writes.
    func write(
        _ area: RunArea,
        besides known: RunArea?,
        to file: NFSFileHandle,
        _ name: String,
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        for record in area.writes(besides: known, strideBytes: strideBytes) {
            var buffer = AlignedBuffer(minimumByteCount: record.bytes.count)
            let bytes = record.bytes
            buffer.copy(bytes.span, to: 0)
            try session.write(
                buffer,
                bytes: 0..<record.bytes.count,
                to: file,
                offsetBytes: record.offset,
                name: path(name),
                deadline: deadline
            )
        }
    }
}
