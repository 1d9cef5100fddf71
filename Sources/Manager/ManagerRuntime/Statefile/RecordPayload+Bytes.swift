import Control
import FoundationEssentials
import ManagerAPI
package import ManagerCore

/// Format 1, which a pool uses until all of its hosts read format 2.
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
        guard bytes.count > 5 else { throw RecordError.malformed("it is cut off") }
        let size = (0..<4).reduce(0) { $0 | Int(bytes[$1 + 1]) << ($1 * 8) }
        guard size <= largestBytes, let plain = LZ4Block.decompress(Array(bytes[5...]), byteCount: size)
        else { throw RecordError.malformed("its compressed data is damaged") }
        return plain
    }

    /// Encodes the payload, without old lines of the ledger if it would not fit into `limitBytes`.
    package func encoded(limitBytes: Int) throws -> [UInt8] {
        var payload = self
        var lines = payload.master?.ledger.entries.count ?? 0
        while true {
            let bytes = try payload.encoded()
            guard bytes.count > limitBytes else { return bytes }
            guard lines > 0 else {
                throw RecordError.tooLarge(bytes: bytes.count, limitBytes: limitBytes)
            }
            lines /= 2
            payload.master?.ledger.shorten(to: lines)
        }
    }

    /// Reads the bytes of host `row`'s area.
    package init(decoding bytes: [UInt8], of row: Int, hostCount: Int) throws {
        let payload: RecordPayload
        do {
            payload = try RecordKey.decoder().decode(
                RecordPayload.self,
                from: Data(try RecordPayload.plain(bytes))
            )
        } catch let error as RecordError {
            throw error
        } catch {
            throw RecordError.malformed("\(error)")
        }
        guard payload.format <= RecordPayload.currentFormat else {
            throw RecordError.newerFormat(payload.format)
        }
        guard payload.report.host == row else {
            throw RecordError.malformed(
                "a report of row \(payload.report.host) is in the area of row \(row)"
            )
        }
        try payload.master?.check(hostCount: hostCount)
        self = payload
    }
}
