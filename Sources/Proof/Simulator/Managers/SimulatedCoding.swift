import ByteFormat
import ManagerCore
import RecordStorage

/// Stands in for JSON and compression, which would take most of a swarm's time.
///
/// The text of a value is its number in a table, padded so that heads fill up as real ones do.
final class SimulatedCoding: RecordCoding {
    // A world has one thread.
    nonisolated(unsafe) private var values: [Any] = []
    private let padding = String(repeating: " ", count: 150)

    func text(of value: some Encodable) -> String {
        unsafe values.append(value)
        return String(unsafe values.count - 1) + padding
    }

    func value<Value: Decodable>(of text: String) throws(RecordError) -> Value {
        guard let index = Int(text.prefix { $0 != " " }), let value = unsafe values[index] as? Value else {
            throw .malformed("an item has another type")
        }
        return value
    }

    func compress(_ bytes: [UInt8]) -> [UInt8] { bytes }
    func decompress(_ bytes: [UInt8]) -> [UInt8] { bytes }
    func digest(of bytes: [UInt8]) -> UInt128 { UInt128(Fingerprint.of(bytes.span)) }
}
