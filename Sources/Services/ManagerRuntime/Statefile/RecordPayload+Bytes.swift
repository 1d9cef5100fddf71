import AdminSocket
import FoundationEssentials
import ManagerCore

extension RecordPayload {
    /// JSON up to this size stays uncompressed, so that people can read it.
    private static let plainLimit = 4096
    /// The first byte of compressed JSON, which no JSON begins with; its size follows in four bytes.
    private static let compressedMark: UInt8 = 0x04
    private static let largestBytes = 64 << 20

    /// The bytes; the same value gives the same bytes.
    package func encoded() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.keyEncodingStrategy = FormerKeys.recordEncoding
        let plain = Array(try encoder.encode(self))
        guard plain.count > RecordPayload.plainLimit else { return plain }
        let size = (0..<4).map { UInt8(truncatingIfNeeded: plain.count >> ($0 * 8)) }
        return [RecordPayload.compressedMark] + size + BlockCompression.compress(plain)
    }

    private static func plain(_ bytes: [UInt8]) throws -> [UInt8] {
        guard bytes.first == compressedMark else { return bytes }
        guard bytes.count > 5 else { throw RecordPayloadError.malformed("it is cut off") }
        let size = (0..<4).reduce(0) { $0 | Int(bytes[$1 + 1]) << ($1 * 8) }
        guard size <= largestBytes, let plain = BlockCompression.decompress(bytes[5...], byteCount: size)
        else { throw RecordPayloadError.malformed("its compressed data is damaged") }
        return plain
    }

    /// Encodes the payload, dropping the oldest ledger lines until it fits into `limitBytes`.
    package func encoded(limitBytes: Int) throws -> [UInt8] {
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

    /// Reads the bytes of host `row`'s area.
    package init(decoding bytes: [UInt8], of row: Int, hostCount: Int) throws {
        let payload: RecordPayload
        do {
            payload = try FormerKeys.recordDecoder().decode(
                RecordPayload.self,
                from: Data(try RecordPayload.plain(bytes))
            )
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
                + " definitions or format a larger statefile"
        case .malformed(let reason): "the pool record cannot be read: \(reason)"
        case .newerFormat(let format):
            "the pool record has format \(format), this manager reads up to \(RecordPayload.currentFormat);"
                + " update holdfast-manager on this host"
        }
    }
}
