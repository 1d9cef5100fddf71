import ByteFormat
import PoolModel

/// Datagrams recorded for replay attacks.
///
/// The archive keeps a sample from all incarnations of each host and favours recent datagrams.
final class DatagramArchive {
    private static let placesPerHost = 16
    private let room: Int
    private var bytes: AlignedBuffer
    private var counts: [Int]

    init(hostCount: Int, room: Int) {
        self.room = room
        bytes = AlignedBuffer(minimumByteCount: hostCount * DatagramArchive.placesPerHost * room)
        counts = Array(repeating: 0, count: hostCount * DatagramArchive.placesPerHost)
    }

    /// Records a datagram of `sender` in a random entry.
    func record(_ datagram: Span<UInt8>, of sender: HostIndex, _ random: inout SeededRandom) {
        let place = sender.row * DatagramArchive.placesPerHost + random.below(DatagramArchive.placesPerHost)
        bytes.copy(datagram, to: place * room)
        counts[place] = datagram.count
    }

    /// Lends a random recorded datagram of `sender`; returns nil if the chosen entry is empty.
    func withRecorded<Result>(
        of sender: HostIndex,
        _ random: inout SeededRandom,
        _ body: (Span<UInt8>) -> Result
    ) -> Result? {
        let first = sender.row * DatagramArchive.placesPerHost
        let used = (first..<first + DatagramArchive.placesPerHost).filter { counts[$0] > 0 }
        guard !used.isEmpty else { return nil }
        let place = used[random.below(used.count)]
        return bytes.withBytes(in: place * room..<place * room + counts[place], body)
    }
}
