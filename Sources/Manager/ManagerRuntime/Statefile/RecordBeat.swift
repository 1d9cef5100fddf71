/// A payload that says only "alive, and nothing has changed", so that an idle pool writes one block per host.
struct RecordBeat {
    /// The sequence of the full payload that is still in force.
    var base: UInt64
    var beat: UInt64
    var wallSeconds: Int64

    private static let mark: UInt8 = 0x05

    var bytes: [UInt8] {
        let words = [base, beat, UInt64(bitPattern: wallSeconds)]
        return [RecordBeat.mark]
            + words.flatMap { word in (0..<8).map { UInt8(truncatingIfNeeded: word >> ($0 * 8)) } }
    }
}

extension RecordBeat {
    /// Nil for any other payload.
    init?(_ bytes: [UInt8]) {
        guard bytes.count == 25, bytes[0] == RecordBeat.mark else { return nil }
        func word(_ start: Int) -> UInt64 {
            bytes[start..<start + 8].reversed().reduce(0) { $0 << 8 | UInt64($1) }
        }
        self.init(base: word(1), beat: word(9), wallSeconds: Int64(bitPattern: word(17)))
    }
}
