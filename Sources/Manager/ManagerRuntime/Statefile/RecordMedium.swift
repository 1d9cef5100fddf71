import ByteFormat
import LinuxPlatform
import ManagerAPI
package import ManagerCore
import MessageAuthentication
package import PoolModel
package import Statefile
import StatefileLayout

/// The record areas of a statefile, as one thread reads and writes them over a session of its own ([REC-1]).
///
/// Every call may block for `timeout`; where the kernel does the I/O, as long as the kernel does.
package final class RecordMedium {
    /// The host table.
    package private(set) var hostNames: [String]
    /// The row of the host that this medium writes for.
    package let own: HostIndex
    /// The pool generation.
    package let generation: PoolGeneration
    /// The maximum number of bytes of payload that one copy takes.
    package var payloadLimit: Int { codec.poolPayloadLimit }

    /// The path on which a write of an earlier life may still land; nil if there is none.
    var pathOfFormerWrites: String? { device.pathOfFormerWrites }

    private let path: String
    private let codec: StatefileCodec
    private let keys: RecordKeys
    private var authenticator: HMACAuthenticator
    private var device: TransportDevice
    private var seenKeys = 0
    private var isOpen = true
    /// Own copies with a write that may still land ([VIEW-3]).
    private var latePlaces = LatePlaces(count: StatefileGeometry.poolCopies)
    private var buffer: AlignedBuffer
    private var copies: [[RecordCopy]]
    private var decoded: [Int: (sequence: UInt64, content: AreaContent)] = [:]
    private var lastSequence: UInt64 = 0
    private var newestCopy: Int?
    private var lastCopy = 0
    /// The copy with this host's newest full payload, which beats refer to.
    private var baseCopy: Int?
    /// What this run last wrote in full; nil if the next write must be a full one.
    private var base: (sequence: UInt64, payload: RecordPayload)?
    /// The newest record that was decoded.
    ///
    /// All areas with this version share it.
    private var newestRecord: PoolRecord?
    /// Hosts whose manager is of an earlier version, which cannot read beats.
    private var formerReaders: Set<Int> = []
    /// This host's lock, held as long as this medium can write.
    private var staleWrites: StaleWriteGuard?

    /// How often an area that changes while it is read is read again before that counts as a failure.
    private static let readingLimit = 16
    private static let headBytes = 64
    /// After this many beats the full payload is read again, so that damage to it is repaired.
    private static let beatsPerCheck: UInt64 = 6
    /// How long one request may take.
    private static let timeout = TimeSpan.seconds(10)

    private var deadline: MonotonicInstant { BootClock().now() + RecordMedium.timeout }

    /// The device of the records of `source`, not opened yet.
    static func device(_ source: StatefileSource) throws(RecordMediumError) -> TransportDevice {
        do throws(StatefileError) {
            return try source.device(for: StatefileUse(.readWrite, .records))
        } catch {
            throw .statefile(error)
        }
    }

    /// Opens the statefile and finds `hostName` in its host table.
    package init(source: StatefileSource, hostName: String, keys: RecordKeys) throws(RecordMediumError) {
        path = "\(source)"
        var authenticator = HMACAuthenticator(following: keys.live)
        let header: StatefileHeader
        device = try RecordMedium.device(source)
        let deadline = BootClock().now() + RecordMedium.timeout
        do throws(StatefileError) {
            _ = try device.open(until: deadline)
            header = try device.readHeader(authenticator: &authenticator, until: deadline)
        } catch {
            throw .statefile(error)
        }
        hostNames = keys.refresh() ?? header.hostNames
        guard let own = hostNames.firstIndex(of: hostName).map({ HostIndex($0) }),
            hostNames.count <= header.hostNames.count
        else {
            throw .unknownHost(name: hostName, path: path, table: hostNames)
        }
        guard header.geometry.hasPoolRecords else { throw .noRoom(path: path) }
        self.authenticator = authenticator
        self.own = own
        self.keys = keys
        generation = header.generation
        codec = header.codec
        buffer = AlignedBuffer(minimumByteCount: header.geometry.poolCopyBytes)
        let blank = Array(repeating: RecordCopy.unread, count: StatefileGeometry.poolCopies)
        copies = Array(repeating: blank, count: header.hostNames.count)
    }

    /// Holds the lock of `lives` for as long as this medium can write.
    ///
    /// A later run of the manager can take over the area only after that ([VIEW-3]).
    func hold(_ lives: consuming StaleWriteGuard) { staleWrites = consume lives }

    // MARK: Reading

    /// Reads every area.
    package func readAreas() throws(RecordMediumError) -> [AreaContent] {
        hostNames = keys.refresh() ?? hostNames
        try reopenIfNeeded()
        var areas: [AreaContent] = []
        for row in hostNames.indices { areas.append(try readArea(row)) }
        return areas
    }

    /// Reads one area until no copy is torn or two readings agree.
    ///
    /// The owner may be writing a torn copy right now. The other copies may then have been read too early to
    /// include the newest record. Two equal readings show that nobody is writing.
    private func readArea(_ row: Int) throws(RecordMediumError) -> AreaContent {
        var former: [RecordCopy]?
        for _ in 0..<RecordMedium.readingLimit {
            for copy in 0..<StatefileGeometry.poolCopies { copies[row][copy] = try readCopy(row, copy) }
            if copies[row] == former { return content(row) }
            if copies[row].allSatisfy(\.isWhole) {
                // The payload of a beat may have been written to a copy after that was read.
                let content = content(row)
                guard case .damaged = content else { return content }
            }
            former = copies[row]
        }
        throw .restless(host: hostNames[row], path: path)
    }

    private func readCopy(_ row: Int, _ copy: Int) throws(RecordMediumError) -> RecordCopy {
        let host = HostIndex(row)
        guard let place = codec.geometry.poolRecord(of: host, copy: copy) else { throw .noRoom(path: path) }
        let block = codec.geometry.blockBytes
        try read(place.lowerBound, block)
        let head = buffer.withBytes(in: 0..<RecordMedium.headBytes) { bytes in bytes.indices.map { bytes[$0] }
        }
        // A sequence is written once: the same head says that the rest is the same as well.
        if copies[row][copy].isWhole, copies[row][copy].head == head { return copies[row][copy] }
        let need = buffer.withBytes(in: 0..<block) { codec.poolRecordBytes(firstBlock: $0) }
        if need > block { try read(place.lowerBound, need) }
        // The record may have been read again, so take its head again.
        let newHead = buffer.withBytes(in: 0..<RecordMedium.headBytes) { bytes in
            bytes.indices.map { bytes[$0] }
        }
        return buffer.withBytes(in: 0..<need) { record in
            switch codec.decodePoolRecord(record, of: host, copy: copy, authenticator: &authenticator) {
            case .valid(let heading, let payload):
                RecordCopy(head: newHead, state: .whole(heading.sequence, payload.map { record[$0] }))
            case .rejected(.blank):
                RecordCopy(head: newHead, state: .whole(0, []))
            case .rejected(let reason):
                RecordCopy(head: newHead, state: .rejected("\(reason)"))
            }
        }
    }

    private func content(_ row: Int) -> AreaContent {
        var newest: (copy: Int, sequence: UInt64, bytes: [UInt8])?
        var reason = "nothing was read"
        for (copy, found) in copies[row].enumerated() {
            switch found.state {
            case .unread: break
            case .rejected(let why): reason = why
            case .whole(let sequence, let bytes):
                if newest.map({ sequence > $0.sequence }) ?? true { newest = (copy, sequence, bytes) }
            }
        }
        guard let newest else {
            // The sequence is lost. Derive one from the wall clock, so that readers accept the next write as
            // new.
            if row == own.row {
                take(0, UInt64(max(WallClock.secondsSince1970, 0)) << 20)
                base = nil
            }
            return .damaged("no copy of it is whole (\(reason))")
        }
        if row == own.row { take(newest.copy, newest.sequence) }
        guard newest.sequence > 0, !newest.bytes.isEmpty else { return .blank }
        guard let beat = RecordBeat(newest.bytes) else {
            if row == own.row, newest.sequence != base?.sequence { base = nil }
            return decode(row, newest.sequence, newest.bytes)
        }
        for (copy, found) in copies[row].enumerated() {
            guard case .whole(beat.base, let bytes) = found.state else { continue }
            if row == own.row { baseCopy = copy }
            let content = decode(row, beat.base, bytes)
            guard case .payload(_, var payload) = content else { return content }
            (payload.report.beat, payload.report.beatWallSeconds) = (beat.beat, beat.wallSeconds)
            return .payload(sequence: newest.sequence, payload)
        }
        if row == own.row { base = nil }
        return .damaged("the copy with its last report is not whole")
    }

    private func decode(_ row: Int, _ sequence: UInt64, _ bytes: [UInt8]) -> AreaContent {
        if let known = decoded[row], known.sequence == sequence { return known.content }
        let content: AreaContent
        do {
            let payload = try RecordPayload(
                decoding: bytes,
                of: row,
                hostCount: codec.geometry.hostCount,
                known: newestRecord
            )
            if payload.report.hypervisor == nil {
                // Its copy of the record lacks the fields that it does not know.
                formerReaders.insert(row)
            } else {
                formerReaders.remove(row)
                if let record = payload.master, record.version > newestRecord?.version ?? .zero {
                    newestRecord = record
                }
            }
            content = .payload(sequence: sequence, payload)
        } catch { content = .damaged("\(error)") }
        decoded[row] = (sequence, content)
        return content
    }

    /// Notes which copy holds this host's newest record; before the first write it is the previous run's.
    private func take(_ copy: Int, _ sequence: UInt64) {
        guard sequence >= lastSequence else { return }
        lastSequence = sequence
        (newestCopy, lastCopy) = (copy, copy)
    }

    // MARK: Writing

    /// Writes this host's area durably.
    ///
    /// Call it only after the first reading.
    ///
    /// The copy that holds the newest record known to be on the medium is never the one overwritten. After a
    /// failure the sequence is used up and the next copy is taken; a copy with a write that may still land is
    /// not written again until the device says that it cannot ([VIEW-3]).
    package func write(_ payload: RecordPayload) throws(RecordMediumError) {
        _ = keys.refresh()
        // The full payload is written again under new keys, so that the old key can be retired.
        if keys.live.news(since: &seenKeys) != nil { base = nil }
        try writeUnderPresentKey(payload)
        _ = keys.refresh()
        guard keys.live.news(since: &seenKeys) != nil else { return }
        // The write may have been too late for its key ([CONF-4]).
        base = nil
        try write(payload)
    }

    private func writeUnderPresentKey(_ payload: RecordPayload) throws(RecordMediumError) {
        try reopenIfNeeded()
        let (report, epoch) = (payload.report, Epoch(payload.master?.version.epoch ?? 0))
        if let former = base.take(), report.hypervisor != nil, formerReaders.isEmpty,
            former.payload.saysTheSame(as: payload)
        {
            let beat = RecordBeat(
                base: former.sequence,
                beat: report.beat,
                wallSeconds: report.beatWallSeconds ?? 0
            )
            try write(beat.bytes, epoch)
            if lastSequence % RecordMedium.beatsPerCheck == 0, let baseCopy {
                copies[own.row][baseCopy] = .unread
            }
            return base = former
        }
        let bytes: [UInt8]
        do { bytes = try payload.encoded(limitBytes: payloadLimit) } catch { throw .payload("\(error)") }
        try write(bytes, epoch)
        (base, baseCopy) = ((lastSequence, payload), lastCopy)
    }

    private func write(_ bytes: [UInt8], _ epoch: Epoch) throws(RecordMediumError) {
        guard let newestCopy else { throw .payload("the own area was not read before it was written: a bug") }
        settle()
        guard let copy = nextCopy(besides: newestCopy) else { throw .unsettled(path: path) }
        lastCopy = copy
        lastSequence += 1
        let heading = PoolRecordHeading(
            writer: own,
            epoch: epoch,
            sequence: lastSequence,
            payloadBytes: bytes.count
        )
        let need = codec.poolRecordBytes(payloadBytes: bytes.count)
        do throws(PoolRecordTooLarge) {
            _ = try buffer.withMutableBytes(in: 0..<need) { room throws(PoolRecordTooLarge) in
                try encode(heading, bytes, into: &room)
            }
        } catch {
            throw .payload("\(error)")
        }
        guard let place = codec.geometry.poolRecord(of: own, copy: lastCopy) else {
            throw .noRoom(path: path)
        }
        guard staleWrites?.noteWriteUnderWay() != false else { throw .unsettled(path: path) }
        let before = device.lateWrites.givenUpCount
        defer {
            if device.lateWrites.givenUpCount != before {
                latePlaces.add(lastCopy, now: BootClock().now(), wait: device.lateWrites.wait)
            }
            staleWrites?.noteWrites(mayLandUntil: latePlaces.latestEnd)
        }
        do throws(StatefileError) {
            try device.write(buffer, byteCount: need, offsetBytes: place.lowerBound, until: deadline)
        } catch {
            throw .statefile(error)
        }
        self.newestCopy = lastCopy
    }

    /// The copy to write next: not the newest, and none with a write that may still land.
    private func nextCopy(besides newest: Int) -> Int? {
        (1...StatefileGeometry.poolCopies).lazy
            .map { (self.lastCopy + $0) % StatefileGeometry.poolCopies }
            .first { $0 != newest && $0 != self.baseCopy && !self.latePlaces.contains($0) }
    }

    private func settle() {
        guard latePlaces.bits != 0 else { return }
        device.settle(until: deadline)
        if !device.lateWrites.mayLand { latePlaces.settle(now: BootClock().now()) }
    }

    private func encode(
        _ heading: PoolRecordHeading,
        _ bytes: [UInt8],
        into room: inout MutableSpan<UInt8>
    ) throws(PoolRecordTooLarge) -> Int {
        let payload = bytes.span
        return try codec.encode(
            heading,
            copy: lastCopy,
            payload: payload,
            into: &room,
            authenticator: &authenticator
        )
    }

    // MARK: The device

    private func read(_ offset: Int, _ count: Int) throws(RecordMediumError) {
        do throws(StatefileError) {
            try device.read(offsetBytes: offset, byteCount: count, into: &buffer, until: deadline)
        } catch {
            throw .statefile(error)
        }
    }

    /// After an error the device is opened again, and must lead to the same pool generation.
    private func reopenIfNeeded() throws(RecordMediumError) {
        do throws(StatefileError) {
            guard try device.open(until: deadline) || !isOpen else { return }
            isOpen = false
            let header = try device.readHeader(authenticator: &authenticator, until: deadline)
            guard header.generation == generation else { throw .otherGeneration(path: path) }
            isOpen = true
        } catch {
            isOpen = false
            device.close()
            throw .statefile(error)
        }
    }
}

/// One copy of a record area as it was last read.
struct RecordCopy: Equatable {
    enum State: Equatable {
        case unread
        case whole(UInt64, [UInt8])
        case rejected(String)
    }
    var head: [UInt8]
    var state: State

    static let unread = RecordCopy(head: [], state: .unread)

    var isWhole: Bool {
        if case .whole = state { true } else { false }
    }
}
