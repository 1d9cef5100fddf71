import CZstd
import Control
import FoundationEssentials
import ManagerCore
import MessageAuthentication
import RecordStorage

/// JSON, Zstandard and SHA-256 for the record areas.
struct LibraryCoding: RecordCoding {
    private static let level: Int32 = 9
    private static let largestBytes: UInt64 = 1 << 30

    func text(of value: some Encodable) throws(RecordError) -> String {
        try converting { String(decoding: try value.jsonBytes(), as: UTF8.self) }
    }

    func value<Value: Decodable>(of text: String) throws(RecordError) -> Value {
        try converting { try JSONDecoder().decode(Value.self, from: Data(text.utf8)) }
    }

    /// The corresponding C function is `ZSTD_compress`.
    func compress(_ bytes: [UInt8]) -> [UInt8] {
        let room = ZSTD_compressBound(bytes.count)
        var output = [UInt8](repeating: 0, count: room)
        // Both sizes are those of the arrays.
        let count = unsafe ZSTD_compress(&output, room, bytes, bytes.count, LibraryCoding.level)
        precondition(ZSTD_isError(count) == 0, "with this much room, compression fails only without memory")
        return Array(output.prefix(count))
    }

    /// The corresponding C function is `ZSTD_decompress`.
    func decompress(_ bytes: [UInt8]) throws(RecordError) -> [UInt8] {
        // Both calls stay within the given sizes, whatever the bytes hold.
        let size = unsafe ZSTD_getFrameContentSize(bytes, bytes.count)
        if size <= LibraryCoding.largestBytes {
            var output = [UInt8](repeating: 0, count: Int(size))
            if unsafe ZSTD_decompress(&output, Int(size), bytes, bytes.count) == size { return output }
        }
        throw .malformed("its compressed data is damaged")
    }

    func digest(of bytes: [UInt8]) -> UInt128 { HMACAuthenticator.digest(of: bytes.span) }

    private func converting<Result>(_ body: () throws -> Result) throws(RecordError) -> Result {
        do { return try body() } catch { throw error as? RecordError ?? .malformed("\(error)") }
    }
}
