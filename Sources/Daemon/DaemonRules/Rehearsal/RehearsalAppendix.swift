import ByteFormat
import PoolModel
package import StatefileLayout

/// What a rehearsing host appends to its slot (docs/internals/formats.md, section 3).
///
///     offset  size  field      meaning
///     0       4     magic      HFre
///     4       8     id         of the rehearsal; a later one has a higher id
///     12      8     epoch      the pool's newest view when it began
///     20      1     sub-block  of the ballot record; plus 128 if this host ends the rehearsal
///     21      ...   parts      slot, ballot record and tally; each has 2 bytes of length first
package struct RehearsalAppendix: Equatable, Sendable {
    package var terms: RehearsalTerms
    package var subBlock = 0
    package var isLast = false
    /// The rehearsal's slot and newest ballot record, packed; empty before they were first written.
    package var slot: [UInt8] = []
    package var ballot: [UInt8] = []
    /// A `RehearsalTally` as JSON; empty if there is no room for it.
    package var tally: [UInt8] = []

    private static let magic = Array("HFre".utf8)

    package init(_ terms: RehearsalTerms) { self.terms = terms }

    /// The appendix of a valid slot record; nil if it has none of a rehearsal.
    package init?(of record: Span<UInt8>, _ codec: StatefileCodec) {
        var bytes: [UInt8] = []
        for index in codec.appendix(of: record) { bytes.append(record[index]) }
        guard bytes.starts(with: Self.magic), bytes.count >= 21 else { return nil }
        var rest = bytes.dropFirst(Self.magic.count)
        func number(_ count: Int) -> UInt64 {
            defer { rest = rest.dropFirst(count) }
            return rest.prefix(count).reversed().reduce(0) { $0 << 8 | UInt64($1) }
        }
        let (id, epoch, flags) = (number(8), number(8), Int(number(1)))
        let subBlock = flags & 127
        var parts: [[UInt8]] = []
        while parts.count < 3, rest.count >= 2 {
            let count = Int(number(2))
            guard count <= rest.count else { return nil }
            parts.append(Array(rest.prefix(count)))
            rest = rest.dropFirst(count)
        }
        guard parts.count == 3, subBlock < StatefileShape.ballotSubBlocks else { return nil }
        terms = RehearsalTerms(id: id, epoch: epoch)
        self.subBlock = subBlock
        isLast = flags & 128 != 0
        slot = parts[0]
        ballot = parts[1]
        tally = parts[2]
    }

    /// The bytes, without the tally if they exceed `room` with it; nil if they still do.
    package func bytes(room: Int) -> [UInt8]? {
        func number(_ value: UInt64, _ count: Int) -> [UInt8] {
            (0..<count).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
        }
        func part(_ bytes: [UInt8]) -> [UInt8] { number(UInt64(bytes.count), 2) + bytes }
        var head = Self.magic + number(terms.id, 8) + number(terms.epoch, 8)
        head += [UInt8(subBlock + (isLast ? 128 : 0))] + part(slot) + part(ballot)
        return [head + part(tally), head + part([])].first { $0.count <= room }
    }

    /// A record without its zeros: for every eight bytes, a mask and those that are not zero.
    ///
    /// This makes the records of 64 hosts fit beside a slot.
    package static func packed(_ record: Span<UInt8>) -> [UInt8] {
        var packed: [UInt8] = []
        var mask = 0
        for index in 0..<StatefileCodec.length(of: record) {
            if index % 8 == 0 {
                mask = packed.count
                packed.append(0)
            }
            guard record[index] != 0 else { continue }
            packed[mask] |= 1 << (index % 8)
            packed.append(record[index])
        }
        return packed
    }

    /// Reverses `packed`, and pads or cuts the result to `count` bytes.
    package static func unpacked(_ packed: [UInt8], count: Int) -> [UInt8] {
        var record = [UInt8](repeating: 0, count: count)
        var rest = packed[...]
        var start = 0
        while start + 8 <= count, let mask = rest.popFirst() {
            for bit in 0..<8 where mask & 1 << bit != 0 { record[start + bit] = rest.popFirst() ?? 0 }
            start += 8
        }
        return record
    }
}
