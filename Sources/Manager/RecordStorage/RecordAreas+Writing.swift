import ByteFormat
import ManagerAPI
package import ManagerCore
import PoolModel
import StatefileLayout

/// A write puts new segments into free pages, and then a head into another copy than the newest.
///
/// So nothing that the newest head needs is touched, and a torn write leaves that head in force. No place is
/// used while an earlier write may still land there ([VIEW-3]).
extension RecordAreas where Authenticator: ~Copyable {
    /// Writes this host's area durably, and returns the sequence that it has then.
    package func write(_ payload: RecordPayload) throws(RecordError) -> UInt64 {
        var payload = payload
        while true {
            do throws(RecordError) {
                try attempt(payload)
                return lastSequence
            } catch {
                guard case .tooLarge = error else { throw error }
                if try makeRoom() { continue }
                guard payload.shed(size: size(of:)) else { throw error }
            }
        }
    }

    /// The room in this host's area.
    package var budget: RecordBudget {
        // The needs that are stored with a definition add a third.
        var budget = RecordBudget(bytes: areaBytes) { [coding] in coding.compress($0).count / 3 * 4 }
        budget.definitionFactor = 2
        let log = ownRecord.logs[1]
        if definitionBytes?.log != log.listed { definitionBytes = (log.listed, log.usedBytes) }
        budget.stored = (ownRecord.record?.definitions ?? [:], definitionBytes?.count ?? 0)
        return budget
    }

    private var areaBytes: Int { codec.geometry.poolPageCount * RecordHead.pageBytes }

    /// Writes the present content again in fewer pages; false if that is impossible.
    private func makeRoom() throws(RecordError) -> Bool {
        // Do not rewrite while a head may still land; that would take the head back.
        guard pinnedPages.isEmpty, var present = areas[own].payload, areas[own].head != nil
        else { return false }
        present.master = ownRecord.record
        // If another area has a newer record, this host's old record can be dropped to make room.
        let isOutdated = areas.contains { $0.loggedVersion ?? .zero > present.master?.version ?? .zero }
        repeat {
            do throws(RecordError) {
                try attempt(present, cleansAll: true)
                return true
            } catch {
                guard case .tooLarge = error else { throw error }
            }
        } while isOutdated && present.master.take() != nil || present.shed(size: size(of:))
        return false
    }

    private func size(of request: HostRequest) -> Int { (try? coding.text(of: request))?.utf8.count ?? 0 }

    private func attempt(_ payload: RecordPayload, cleansAll: Bool = false) throws(RecordError) {
        var taken = mutation.unsettledPagesReused ? [] : device.unsettledPlaces()
        // Read first: a failed write may have landed, or the storage may have gone back to a snapshot.
        try readArea(own)
        if taken.isEmpty { pinnedPages = [] }
        var area = areas[own]
        if let copy = area.newestCopy {
            let size = codec.poolRecordBytes(payloadBytes: area.copies[copy].payload.count)
            taken.append(start(of: own, copy: copy)..<start(of: own, copy: copy) + size)
        }
        let next = (1...area.copies.count).map { ((area.newestCopy ?? 0) + $0) % area.copies.count }
        guard let copy = next.first(where: { isFree(start(of: own, copy: $0), RecordHead.pageBytes, taken) })
        else {
            throw .unsettled
        }
        var stored = ownRecord
        area.reportLog.add(try payload.report.changes(since: area.payload?.report, coding), coding)
        try stored.update(payload.master, coding)
        var logs = [area.reportLog] + stored.logs
        let head = try writeSegments(&logs, payload.master?.version, besides: taken, cleansAll: cleansAll)
        area.reportLog = logs[0]
        stored.logs = Array(logs[1...])
        area.head = head
        area.source = head.bytes
        area.payload = RecordPayload(report: payload.report, master: nil)
        pinnedPages.formUnion(head.pages)
        area.copies[copy] = try write(area.source, to: copy, epoch: payload.master?.version.epoch ?? 0)
        area.damage = nil
        areas[own] = area
        ownRecord = stored
        pinnedPages = []
    }

    private func isFree(_ offset: Int, _ byteCount: Int, _ taken: [Range<Int>]) -> Bool {
        !taken.contains { $0.overlaps(offset..<offset + byteCount) }
    }

    /// Moves tails into segments until the rest fits into a head, and returns that head.
    ///
    /// With `cleansAll` it drops what it can, and throws unless that frees a page.
    private func writeSegments(
        _ logs: inout [ItemLog],
        _ version: RecordVersion?,
        besides taken: [Range<Int>],
        cleansAll: Bool
    ) throws(RecordError) -> RecordHead {
        var head = RecordHead(recordSequence: version?.sequence ?? 0, logs: logs.map(\.listed))
        guard cleansAll || head.bytes.count > RecordHead.limitBytes else { return head }
        let (geometry, used) = (codec.geometry, pinnedPages.union(areas[own].head?.pages ?? []))
        var free = (0..<geometry.poolPageCount).filter {
            !used.contains($0)
                && isFree(start(of: own) + geometry.offset(ofPage: $0), RecordHead.pageBytes, taken)
        }
        var (writes, missing) = ([(pages: [Int], bytes: [UInt8])](), 0)
        let largestFirst = logs.indices.sorted { logs[$0].tail.bytes.count > logs[$1].tail.bytes.count }
        for index in largestFirst where cleansAll || head.bytes.count > RecordHead.limitBytes {
            let tails = logs.reduce(0) { $0 + RecordHead.pageCount(for: $1.tail.bytes.count) }
            logs[index].flush(
                segmentBytes: max(areaBytes / 16, 4 * RecordHead.pageBytes),
                spareBytes: max(free.count - tails, 0) * RecordHead.pageBytes / 2,
                wasteShare: cleansAll ? 100 : used.count * 2 > geometry.poolPageCount ? 8 : 2,
                coding
            ) { batch in
                let count = RecordHead.pageCount(for: batch.bytes.count)
                let pages = Self.allocate(count, from: &free)
                writes.append((pages, batch.bytes))
                missing += count - pages.count
                return RecordHead.Segment(
                    digest: coding.digest(of: batch.bytes),
                    byteCount: batch.bytes.count,
                    pages: pages
                )
            }
            head.logs[index] = logs[index].listed
        }
        guard missing == 0, !cleansAll || head.pages.count < used.count,
            head.bytes.count <= RecordHead.limitBytes
        else {
            throw .tooLarge(bytes: areaBytes + max(missing, 1) * RecordHead.pageBytes, limitBytes: areaBytes)
        }
        for (pages, bytes) in writes {
            var rest = (bytes + repeatElement(0, count: pages.count * RecordHead.pageBytes - bytes.count))[
                ...
            ]
            for place in geometry.places(ofPages: pages) {
                try device.write(Array(rest.prefix(place.count)), at: start(of: own) + place.lowerBound)
                rest.removeFirst(place.count)
            }
        }
        return head
    }

    /// Takes the first run of pages that is long enough, or else the longest ones; fewer if `free` runs out.
    private static func allocate(_ count: Int, from free: inout [Int]) -> [Int] {
        let runs = RecordHead.runs(free, step: 1).sorted { min($0.count, count) > min($1.count, count) }
        let pages = Array(runs.joined().prefix(count))
        free.removeAll(where: Set(pages).contains)
        return pages
    }

    private func write(_ payload: [UInt8], to copy: Int, epoch: UInt64) throws(RecordError) -> AreaState.Copy
    {
        lastSequence = max(lastSequence, areas[own].sequence) + 1
        let heading = PoolRecordHeading(
            writer: HostIndex(own),
            epoch: Epoch(epoch),
            sequence: lastSequence,
            payloadBytes: payload.count
        )
        var bytes = [UInt8](repeating: 0, count: codec.poolRecordBytes(payloadBytes: payload.count))
        do throws(PoolRecordTooLarge) {
            var room = bytes.mutableSpan
            _ = try codec.encode(
                heading,
                copy: copy,
                payload: payload.span,
                into: &room,
                authenticator: &authenticator
            )
        } catch {
            throw .tooLarge(bytes: error.payloadBytes, limitBytes: error.limitBytes)
        }
        try device.write(bytes, at: start(of: own, copy: copy))
        return AreaState.Copy(
            firstPage: Array(bytes.prefix(RecordHead.pageBytes)),
            heading: heading,
            payload: payload
        )
    }
}
