import ManagerAPI

/// An Ethernet frame with which hosts check that their bridges lead to one network segment.
///
/// It is an IPv4 datagram, because a host's firewall lets other types of frames pass where it drops a
/// guest's. docs/reference/libvirt.md describes the exchange.
struct ProbeFrame: Equatable {
    var isAnswer: Bool
    /// The sender's row.
    var host: Int
    /// The sender's MAC address.
    var source: [UInt8]
    /// Chosen by the asking host for one round, so that a recorded answer proves nothing later.
    var nonce: UInt64
    /// The length of the IP packet.
    var size = ProbeFrame.smallSize

    /// The port of the discard service.
    static let port: UInt16 = 9
    static let smallSize = 128
    static let broadcast = [UInt8](repeating: 0xFF, count: 6)
    private static let magic = Array("holdfast".utf8)
    /// Where the payload begins, and the length of its signed part.
    private static let layout = (start: 42, signed: 26)

    /// The frame for the MAC address `destination`; only a tap of the same `segment` accepts it.
    func bytes(to destination: [UInt8], segment: String, _ digest: KeyedDigest) -> [UInt8] {
        var header: [UInt8] = [0x45, 0] + Self.bigEndian(size, 2) + [0, 0, 0x40, 0, 64, 17, 0, 0]
        // No host may choose a link-local address in 169.254.0.0/24 for itself (RFC 3927).
        header += [169, 254, 0, UInt8(host + 1), 255, 255, 255, 255]
        let sum = stride(from: 0, to: 20, by: 2).reduce(0) { $0 + Int(header[$1]) << 8 + Int(header[$1 + 1]) }
        let folded = sum & 0xFFFF + sum >> 16
        header[10..<12] = Self.bigEndian(~(folded + folded >> 16), 2)[...]
        let ports = Self.bigEndian(Self.port, 2) + Self.bigEndian(Self.port, 2)
        var frame = destination + source + [8, 0] + header
        frame += ports + Self.bigEndian(size - 20, 2) + [0, 0]
        frame += payload(segment: segment, digest)
        return frame + repeatElement(0, count: size + 14 - frame.count)
    }

    private func payload(segment: String, _ digest: KeyedDigest) -> [UInt8] {
        var signed = Self.magic + [isAnswer ? 1 : 0, UInt8(host)] + source
        signed += Self.bigEndian(nonce, 8) + Self.bigEndian(size, 2)
        return signed + digest(Array("probe ".utf8) + signed + segment.utf8).utf8
    }

    private static func bigEndian(_ number: some BinaryInteger, _ count: Int) -> [UInt8] {
        (0..<count).reversed().map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) }
    }
}

extension ProbeFrame {
    /// Nil unless a host of this pool has made the frame for this segment, and all of it has arrived.
    init?(_ bytes: ArraySlice<UInt8>, segment: String, _ digest: KeyedDigest) {
        let rest = bytes.dropFirst(Self.layout.start)
        guard bytes.count >= Self.smallSize + 14, rest.starts(with: Self.magic) else { return nil }
        let fields = Array(rest.prefix(Self.layout.signed))
        func number(_ range: Range<Int>) -> UInt64 { fields[range].reduce(0) { $0 << 8 | UInt64($1) } }
        self.init(
            isAnswer: fields[8] == 1,
            host: Int(fields[9]),
            source: Array(fields[10..<16]),
            nonce: number(16..<24),
            size: Int(number(24..<26))
        )
        guard host < 64, size >= Self.smallSize, bytes.count >= size + 14 else { return nil }
        let expected = payload(segment: segment, digest)
        // Compare all bytes, so that the time does not show how many are right.
        guard zip(expected, rest).reduce(0, { $0 | ($1.0 ^ $1.1) }) == 0 else { return nil }
    }
}
