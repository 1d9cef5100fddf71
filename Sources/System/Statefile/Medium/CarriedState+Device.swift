package import ByteFormat
import PoolModel
package import StatefileLayout

/// Why a pool's state cannot be copied to another statefile.
package enum CarryingError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A host's slot cannot be used.
    case slot(host: String, RecordRejection)
    /// A host has no usable ballot record.
    case ballot(host: String)
    /// A host's pool record was written, and no copy of it can be used.
    case poolRecord(host: String)
    /// What was read back is not what was written.
    case differs
    /// The host table leaves no room for a note about the move.
    case noRoomForNote
    /// This host cannot confirm that it has stopped, because a former run may still write.
    case formerWrites(StaleWriteGuard.Obstacle)
    /// The pool has moved to a place that this version cannot reach.
    case unknownAddress(String)

    /// What is wrong, and what to do.
    package var description: String {
        switch self {
        case .slot(let host, let cause):
            "the slot of \(host) cannot be read (\(cause)); 'holdfast statefile check' shows details"
        case .ballot(let host):
            "\(host) has no readable ballot record; 'holdfast statefile check' shows details"
        case .poolRecord(let host):
            "no copy of the pool record of \(host) can be read; restart holdfast-manager there, which rewrites it"
        case .differs:
            "what was read back differs from what was written; check the storage, or use another place"
        case .noRoomForNote:
            "it has no room to record the new address (blocks of 512 bytes, or 54 to 60 hosts); switch high"
                + " availability off, stop every daemon, and make the pool again at the new place"
        case .formerWrites(let obstacle):
            "this host cannot stop using it for a move yet: \(obstacle)"
        case .unknownAddress(let text):
            "the pool has moved to '\(text)', which this version cannot reach; update this host"
        }
    }
}

extension CarriedState {
    /// Reads all the state that a move copies; the device must be open.
    package static func read<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        _ device: inout Device,
        authenticator: inout Authenticator
    ) throws(StatefileError) -> CarriedState {
        let header = try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
        var slots: [Slot] = []
        for entry in try StatefileDump.slots(of: header, in: &device, authenticator: &authenticator) {
            guard let slot = entry.slot else {
                let cause = entry.rejection ?? .wrongContent
                throw .notCarried(.slot(host: entry.name, cause), path: device.place)
            }
            slots.append(slot)
        }
        let entries = try StatefileDump.ballots(of: header, in: &device, authenticator: &authenticator)
        var ballots: [BallotRecord] = []
        for row in header.hostNames.indices {
            let own = entries.compactMap(\.record).filter { $0.owner.row == row }
            guard let newest = own.max(by: { $1.isNewer(than: $0) }) else {
                throw .notCarried(.ballot(host: header.name(ofRow: row)), path: device.place)
            }
            ballots.append(newest)
        }
        let records = try records(of: header, in: &device, authenticator: &authenticator)
        return CarriedState(slots: slots, ballots: ballots, records: records)
    }

    private static func records<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        of header: StatefileHeader,
        in device: inout Device,
        authenticator: inout Authenticator
    ) throws(StatefileError) -> [Record] {
        let geometry = header.geometry
        guard geometry.hasPoolRecords else { return [] }
        var buffer = AlignedBuffer(minimumByteCount: geometry.poolCopyBytes)
        func newest(_ row: Int) throws(StatefileError) -> Record {
            let host = HostIndex(row)
            var newest: Record?
            for copy in 0..<StatefileGeometry.poolCopies {
                guard let place = geometry.poolRecord(of: host, copy: copy) else { continue }
                let count = try device.readPoolCopy(at: place.lowerBound, header.codec, into: &buffer)
                let record = buffer.withBytes(in: 0..<count) { bytes -> Record? in
                    let reading = header.codec.decodePoolRecord(
                        bytes,
                        of: host,
                        copy: copy,
                        authenticator: &authenticator
                    )
                    switch reading {
                    case .valid(let heading, let payload):
                        return Record(heading: heading, payload: payload.map { bytes[$0] })
                    case .rejected(.blank): return Record(emptyOf: host)
                    case .rejected: return nil
                    }
                }
                guard let record, record.heading.sequence >= newest?.heading.sequence ?? 0 else { continue }
                newest = record
            }
            guard let newest else {
                throw .notCarried(.poolRecord(host: header.name(ofRow: row)), path: device.place)
            }
            return newest
        }
        func withPages(_ row: Int) throws(StatefileError) -> Record {
            // Its manager may still write. The pages of a head stay as they are while it is the newest.
            for _ in 0..<16 {
                let found = try newest(row)
                guard let head = RecordHead(found.payload, pageCount: geometry.poolPageCount) else {
                    return found
                }
                var record = Record(heading: found.heading, payload: head.packed.bytes)
                record.heading.payloadBytes = record.payload.count
                for place in geometry.places(ofPages: head.pages) {
                    let offset = geometry.recordAreaStart(of: HostIndex(row)) + place.lowerBound
                    try device.read(
                        offsetBytes: offset,
                        byteCount: place.count,
                        into: &buffer,
                        until: ToolTimeouts.deadline
                    )
                    record.pages += buffer.withBytes(in: 0..<place.count) { $0.array }
                }
                if try newest(row) == found { return record }
            }
            throw .notCarried(.poolRecord(host: header.name(ofRow: row)), path: device.place)
        }
        return try header.hostNames.indices.map(withPages)
    }
}
