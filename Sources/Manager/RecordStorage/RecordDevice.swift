package import ManagerCore

/// The statefile, as `RecordAreas` uses it; every call may block.
///
/// Offsets are bytes from the start of the statefile. Reads and writes cover whole blocks within one copy.
package protocol RecordDevice: AnyObject {
    func read(_ place: Range<Int>) throws(RecordError) -> [UInt8]
    /// The bytes are on the medium when it returns. After an error, any part of them may be.
    func write(_ bytes: [UInt8], at offset: Int) throws(RecordError)
    /// Where writes of this run may still land; a write that has succeeded can be among them ([VIEW-3]).
    func unsettledPlaces() -> [Range<Int>]
}

/// The libraries that the record areas need, and that the core cannot import.
package protocol RecordCoding: ItemCoding, Sendable {
    func compress(_ bytes: [UInt8]) -> [UInt8]
    func decompress(_ bytes: [UInt8]) throws(RecordError) -> [UInt8]
    /// A hash for which nobody can find other bytes.
    func digest(of bytes: [UInt8]) -> UInt128
}
