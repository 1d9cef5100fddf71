package import ByteFormat
import ManagerAPI
package import ManagerCore
package import PoolModel
package import StatefileLayout

/// The record areas of a statefile, as one thread reads them and writes its own ([REC-1]).
///
/// It keeps what it has read, and reads and decodes only what differs from that. Of all the pool records it
/// reads only this host's and the newest.
package final class RecordAreas<Authenticator: MessageAuthenticator & ~Copyable> {
    let codec: StatefileCodec
    let own: Int
    let device: any RecordDevice
    let coding: any RecordCoding
    var authenticator: Authenticator
    var areas: [AreaState]
    var ownRecord = StoredRecord()
    /// The pool record that was last read from another host.
    private var adopted: (row: Int, stored: StoredRecord)?
    var lastSequence: UInt64
    /// The pages of the heads that may still land as the newest.
    var pinnedPages: Set<Int> = []
    /// The bytes of this host's definitions, and the log for which they were counted.
    var definitionBytes: (log: RecordHead.Log, count: Int)?
    package var mutation = Mutation()

    /// How often an area that changes while it is read is read again before that counts as a failure.
    private static var readingLimit: Int { 16 }

    /// The first sequence is derived from `wallSeconds`, so that sequences also grow if the area has lost
    /// writes.
    package init(
        codec: StatefileCodec,
        own: Int,
        device: any RecordDevice,
        coding: any RecordCoding,
        authenticator: consuming Authenticator,
        wallSeconds: Int64
    ) {
        self.authenticator = authenticator
        self.codec = codec
        self.own = own
        self.device = device
        self.coding = coding
        areas = Array(repeating: AreaState(), count: codec.geometry.hostCount)
        lastSequence = UInt64(max(wallSeconds, 0)) << 20
    }

    /// Reads what `scope` names, and returns the content of the first `rowCount` areas.
    package func read(_ scope: ReadingScope, rowCount: Int) throws(RecordError) -> [AreaContent] {
        if scope.checksOwnArea { try checkOwnArea() }
        for row in 0..<rowCount
        where scope.rows?.contains(row) != false || areas[row].copies[0].firstPage.isEmpty {
            try readArea(row)
        }
        try readNewestRecord()
        return areas.prefix(rowCount).map { area in
            if let damage = area.damage { return .damaged(damage) }
            guard var payload = area.payload else { return .blank }
            if let version = area.loggedVersion { payload.master = record(version) }
            return .payload(sequence: area.sequence, payload)
        }
    }

    private func record(_ version: RecordVersion) -> PoolRecord? {
        [ownRecord.record, adopted?.stored.record].first { $0?.version == version } ?? nil
    }

    /// Reads the newest pool record that is not damaged.
    private func readNewestRecord() throws(RecordError) {
        var hasAskedSource = false
        for _ in 0..<areas.count + Self.readingLimit {
            let versions = areas.map(\.loggedVersion)
            guard let newest = versions.compactMap(\.self).max(), record(newest) == nil,
                let row = versions.firstIndex(of: newest)
            else { return }
            // Prefer the area that gave the last record: it is the master's, and most segments are known.
            if let source = adopted?.row, versions[source] == newest || !hasAskedSource {
                hasAskedSource = true
                try readArea(source, recordFrom: newest)
            } else {
                try readArea(row, recordFrom: newest)
            }
        }
        throw .restless(row: adopted?.row ?? own)
    }

    /// Reads this host's segments again, so that damage is found while the host can still repair it.
    private func checkOwnArea() throws(RecordError) {
        for copy in areas[own].copies.indices { areas[own].copies[copy].firstPage = [] }
        do throws(RecordError) {
            for segment in areas[own].head?.logs.flatMap(\.segments) ?? [] { _ = try read(segment, of: own) }
        } catch {
            if case .device = error { throw error }
            areas[own] = AreaState()
            ownRecord = StoredRecord()
        }
        try readArea(own)
    }

    /// Reads one area until it is whole or two readings agree; and its record, from `version` on.
    ///
    /// The owner may be writing a torn copy right now. The other copies may then have been read too early to
    /// include the newest. The owner may also have reused an old head's pages after writing a newer head. Two
    /// equal readings show that neither is the case.
    func readArea(_ row: Int, recordFrom version: RecordVersion? = nil) throws(RecordError) {
        var former: [AreaState.Copy]?
        for _ in 0..<Self.readingLimit {
            var area = areas[row]
            for copy in area.copies.indices { area.copies[copy] = try readCopy(copy, of: row) }
            do throws(RecordError) {
                try decode(&area, row)
                try decodeRecord(area, row, from: version)
            } catch {
                if case .device = error { throw error }
                area = AreaState(copies: area.copies, damage: error.description)
            }
            if area.copies == former || area.damage == nil && area.copies.allSatisfy({ $0.heading != nil }) {
                if row == own, area.loggedVersion == nil { ownRecord = StoredRecord() }
                return areas[row] = area
            }
            former = area.copies
        }
        throw .restless(row: row)
    }

    func start(of row: Int, copy: Int = 0) -> Int {
        codec.geometry.recordAreaStart(of: HostIndex(row)) + copy * codec.geometry.poolCopyBytes
    }

    private func readCopy(_ index: Int, of row: Int) throws(RecordError) -> AreaState.Copy {
        let (offset, known) = (start(of: row, copy: index), areas[row].copies[index])
        var bytes = try device.read(offset..<offset + RecordHead.pageBytes)
        // A sequence is written once: the same beginning says that the rest is the same as well.
        if known.heading != nil, known.firstPage == bytes { return known }
        let size = codec.poolRecordBytes(firstBlock: bytes.span)
        if size > bytes.count { bytes = try device.read(offset..<offset + size) }
        var copy = AreaState.Copy(firstPage: Array(bytes.prefix(RecordHead.pageBytes)))
        bytes.removeLast(bytes.count - size)
        switch codec.decodePoolRecord(
            bytes.span,
            of: HostIndex(row),
            copy: index,
            authenticator: &authenticator
        ) {
        case .valid(let heading, let payload):
            copy.heading = heading
            copy.payload = Array(bytes[payload])
        case .rejected(.blank):
            copy.heading = PoolRecordHeading(
                writer: HostIndex(row),
                epoch: .zero,
                sequence: 0,
                payloadBytes: 0
            )
        case .rejected(let reason): copy.rejection = reason
        }
        return copy
    }

    private func decode(_ area: inout AreaState, _ row: Int) throws(RecordError) {
        guard let newest = area.newestCopy.map({ area.copies[$0] }) else {
            let reason = area.copies.compactMap(\.rejection).last.map { " (\($0))" } ?? ""
            throw .malformed("no copy with its last report is whole" + reason)
        }
        let bytes = newest.payload
        guard bytes != area.source || area.damage != nil else { return }
        var next = AreaState(copies: area.copies, source: bytes)
        if let head = RecordHead(bytes, pageCount: codec.geometry.poolPageCount) {
            next.head = head
            next.reportLog = try log(head.logs[0], of: row, known: area.reportLog)
            let changes = ItemChanges(next.reportLog.changes(since: area.reportLog), coding: coding)
            let report = try ManagerReport(area.payload?.report, after: changes)
            guard report.host == row else { throw .malformed("it has the report of row \(report.host)") }
            next.payload = RecordPayload(report: report, master: nil)
        } else if !bytes.isEmpty {
            throw .malformed("its head cannot be read")
        }
        area = next
    }

    private func decodeRecord(_ area: AreaState, _ row: Int, from least: RecordVersion?) throws(RecordError) {
        guard let head = area.head, let version = area.loggedVersion,
            row == own || least.map({ version >= $0 }) == true
        else { return }
        var stored = row == own ? ownRecord : adopted?.stored ?? ownRecord
        let listed = Array(head.logs[1...])
        if stored.logs.map(\.listed) != listed {
            let logs = [
                try log(listed[0], of: row, known: stored.logs[0]),
                try log(listed[1], of: row, known: stored.logs[1]),
            ]
            try stored.update(logs, hostCount: areas.count, coding)
        }
        guard stored.record?.version == version else {
            throw .malformed("it is not version \(version), as its head says")
        }
        if row == own { ownRecord = stored } else { adopted = (row, stored) }
    }

    private func log(_ listed: RecordHead.Log, of row: Int, known: ItemLog) throws(RecordError) -> ItemLog {
        try ItemLog(listed, known: known, coding) { segment throws(RecordError) in try read(segment, of: row)
        }
    }

    private func read(_ segment: RecordHead.Segment, of row: Int) throws(RecordError) -> [UInt8] {
        var bytes: [UInt8] = []
        for place in codec.geometry.places(ofPages: segment.pages) {
            bytes += try device.read(start(of: row) + place.lowerBound..<start(of: row) + place.upperBound)
        }
        bytes.removeLast(bytes.count - segment.byteCount)
        guard coding.digest(of: bytes) == segment.digest else {
            throw .malformed("a segment is not what its head says")
        }
        return bytes
    }
}
