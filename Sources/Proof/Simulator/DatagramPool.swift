import ByteFormat
import NodeRuntime
import PoolModel

/// The bytes of all datagrams in flight; entries are reused.
final class DatagramPool {
    private struct Facts: BitwiseCopyable {
        var byteCount = 0
        var network = 0
        var addressOwner: HostIndex?
        /// The datagram comes from its stated sender and is neither altered nor replayed.
        var isGenuine = false
    }

    /// The maximum size of a datagram, in bytes.
    let room: Int
    private var arena: AlignedBuffer
    private var facts: [Facts] = []
    private var free: [Int] = []

    init(largestBytes: Int) {
        room = (largestBytes + 64) / 64 * 64
        arena = AlignedBuffer(minimumByteCount: room * 64)
    }

    /// Keeps a copy of `bytes`, until it is taken or dropped.
    func add(_ bytes: Span<UInt8>, over network: Int, from address: HostIndex?, isGenuine: Bool) -> Int {
        precondition(bytes.count <= room, "a datagram of the world has room in its place")
        let place = nextPlace()
        arena.copy(bytes, to: place * room)
        facts[place] = Facts(
            byteCount: bytes.count,
            network: network,
            addressOwner: address,
            isGenuine: isGenuine
        )
        return place
    }

    private func nextPlace() -> Int {
        if let place = free.popLast() { return place }
        facts.append(Facts())
        if facts.count * room > arena.byteCount {
            var larger = AlignedBuffer(minimumByteCount: arena.byteCount * 2)
            larger.copy(0..<arena.byteCount, of: arena, to: 0)
            arena = larger
        }
        return facts.count - 1
    }

    func isGenuine(_ place: Int) -> Bool { facts[place].isGenuine }

    /// Lends the bytes of a datagram.
    func withBytes<Result>(of place: Int, _ body: (Span<UInt8>) -> Result) -> Result {
        arena.withBytes(in: place * room..<place * room + facts[place].byteCount, body)
    }

    /// Changes one byte of a datagram in flight.
    func change(byte index: Int, of place: Int, by bits: UInt8) {
        facts[place].isGenuine = false
        guard facts[place].byteCount > 0 else { return }
        let offset = place * room + index % facts[place].byteCount
        arena.withMutableBytes(in: offset..<offset + 1) { bytes in bytes[0] ^= bits }
    }

    /// Truncates a datagram in flight, or extends it with the bytes that follow it.
    func setLength(of place: Int, to byteCount: Int) {
        precondition(byteCount <= room, "a datagram of the world has room in its place")
        facts[place].isGenuine = false
        facts[place].byteCount = byteCount
    }

    /// Delivers a datagram and frees its entry.
    func deliver(_ place: Int, into bytes: inout MutableSpan<UInt8>) -> ReceivedDatagram {
        let facts = facts[place]
        let start = place * room
        arena.copy(start..<start + min(facts.byteCount, bytes.count), into: &bytes)
        free.append(place)
        return ReceivedDatagram(
            byteCount: facts.byteCount,
            network: facts.network,
            addressOwner: facts.addressOwner
        )
    }

    /// Discards a datagram and frees its entry.
    func drop(_ place: Int) { free.append(place) }
}
