import Control
import FoundationEssentials
import ManagerAPI
package import ManagerCore

extension RecordPayload {
    /// JSON up to this size stays uncompressed, so that people can read it.
    private static let plainLimit = 4096
    /// The first byte of compressed JSON, which no JSON begins with; its size follows in four bytes.
    private static let compressedMark: UInt8 = 0x04
    private static let largestBytes = 64 << 20

    /// The bytes; the same value gives the same bytes.
    package func encoded() throws -> [UInt8] {
        let plain = Array(try RecordKey.encoder().encode(self))
        guard plain.count > RecordPayload.plainLimit else { return plain }
        let size = (0..<4).map { UInt8(truncatingIfNeeded: plain.count >> ($0 * 8)) }
        return [RecordPayload.compressedMark] + size + LZ4Block.compress(plain)
    }

    private static func plain(_ bytes: [UInt8]) throws -> [UInt8] {
        guard bytes.first == compressedMark else { return bytes }
        guard bytes.count > 5 else { throw RecordPayloadError.malformed("it is cut off") }
        let size = (0..<4).reduce(0) { $0 | Int(bytes[$1 + 1]) << ($1 * 8) }
        guard size <= largestBytes, let plain = LZ4Block.decompress(Array(bytes[5...]), byteCount: size)
        else { throw RecordPayloadError.malformed("its compressed data is damaged") }
        return plain
    }

    /// Encodes the payload so that it fits into `limitBytes`.
    ///
    /// Requests, audits and live definitions that do not fit wait for a later write. VMs and orders are
    /// never left out.
    package func encoded(limitBytes: Int) throws -> [UInt8] {
        var payload = self
        while true {
            do { return try payload.withShorterLedger(limitBytes: limitBytes) } catch {
                let sizes = try payload.report.requests.map { try $0.jsonBytes().count }
                let drifts =
                    payload.report.hypervisor?.drifts.enumerated().filter { $1.definition != nil } ?? []
                if let largest = sizes.indices.max(by: { sizes[$0] < sizes[$1] }),
                    sizes[largest] > RecordPayload.plainLimit || drifts.isEmpty
                {
                    payload.report.requests.remove(at: largest)
                } else if payload.report.answers?.contains(where: { $0.audit != nil }) == true {
                    payload.report.answers?.removeAll { $0.audit != nil }
                } else if !drifts.isEmpty {
                    for (index, _) in drifts.dropFirst(drifts.count / 2) {
                        payload.report.hypervisor?.drifts[index].shed()
                    }
                } else if payload.report.hypervisor?.edits.popLast() != nil {
                    // No start may go ahead without the edit.
                    payload.report.hypervisor?.checked = .zero
                } else if payload.report.hypervisor?.inspection.obstacles.isEmpty == false {
                    payload.report.hypervisor?.inspection.obstacles = [:]
                } else if payload.report.hypervisor?.homes?.others != nil {
                    payload.report.hypervisor?.homes?.others = nil
                } else if payload.report.hypervisor?.inspection.homes != nil {
                    payload.report.hypervisor?.inspection.homes = nil
                } else {
                    throw error
                }
            }
        }
    }

    private func withShorterLedger(limitBytes: Int) throws -> [UInt8] {
        var payload = self
        var lines = payload.master?.ledger.entries.count ?? 0
        while true {
            let bytes = try payload.encoded()
            guard bytes.count > limitBytes else { return bytes }
            guard lines > 0 else {
                throw RecordPayloadError.tooLarge(bytes: bytes.count, limitBytes: limitBytes)
            }
            lines /= 2
            payload.master?.ledger.shorten(to: lines)
        }
    }

    /// A payload without the bulk of its record.
    private struct Outline: Decodable {
        struct Record: Decodable { var version: RecordVersion }
        var format: Int
        var report: AgentReport
        var master: Record?
    }

    /// Reads the bytes of host `row`'s area.
    ///
    /// A record with the version of `known` is not decoded again.
    package init(decoding bytes: [UInt8], of row: Int, hostCount: Int, known: PoolRecord? = nil) throws {
        var payload: RecordPayload
        do {
            let (decoder, data) = (RecordKey.decoder(), Data(try RecordPayload.plain(bytes)))
            if let known, let outline = try? decoder.decode(Outline.self, from: data),
                outline.master?.version == known.version
            {
                payload = RecordPayload(report: outline.report, master: known)
                payload.format = outline.format
            } else {
                payload = try decoder.decode(RecordPayload.self, from: data)
            }
        } catch let error as RecordPayloadError {
            throw error
        } catch {
            throw RecordPayloadError.malformed("\(error)")
        }
        guard payload.format <= RecordPayload.currentFormat else {
            throw RecordPayloadError.newerFormat(payload.format)
        }
        guard payload.report.host == row else {
            throw RecordPayloadError.malformed(
                "a report of row \(payload.report.host) is in the area of row \(row)"
            )
        }
        if let master = payload.master { try RecordPayload.check(master, hostCount: hostCount) }
        self = payload
    }

    private static func check(_ record: PoolRecord, hostCount: Int) throws {
        for vm in record.vms {
            for startOrder in vm.startOrders where !(0..<hostCount).contains(startOrder.host) {
                throw RecordPayloadError.malformed(
                    "\(vm.name) has a start order for row \(startOrder.host) of \(hostCount)"
                )
            }
        }
        for (one, next) in zip(record.vms, record.vms.dropFirst()) where one.name >= next.name {
            throw RecordPayloadError.malformed(
                "\(next.name) appears twice in the record, or out of order"
            )
        }
    }
}

/// Why the content of a record area cannot be used.
package enum RecordPayloadError: Error, Hashable, Sendable, CustomStringConvertible {
    /// It is larger than an area's copy.
    case tooLarge(bytes: Int, limitBytes: Int)
    /// It is not what this program writes.
    case malformed(String)
    /// A newer program wrote it.
    case newerFormat(Int)

    /// The message for the operator.
    package var description: String {
        switch self {
        case .tooLarge(let bytes, let limit):
            "the pool record needs \(bytes) bytes and a record area holds \(limit); remove VMs, shorten their"
                + " definitions or move to a larger statefile"
        case .malformed(let reason): "the pool record cannot be read: \(reason)"
        case .newerFormat(let format):
            "the pool record has format \(format), this manager reads up to \(RecordPayload.currentFormat);"
                + " update holdfast-manager on this host"
        }
    }
}
