/// A line of the kernel's table of TCP sockets, see proc_net_tcp in its documentation.
package struct TCPConnection {
    private let words: [Substring]

    package static func all(in table: String) -> [TCPConnection] {
        table.split(separator: "\n").map { TCPConnection(words: $0.split(separator: " ")) }.filter {
            $0.words.count > 9 && $0.words[0].hasSuffix(":")
        }
    }

    /// The kernel's table for IPv4 and IPv6; nil if it cannot be read.
    package static func table() -> String? {
        var text = ""
        for path in ["/proc/net/tcp", "/proc/net/tcp6"] where path.hasSuffix("tcp") || SmallFile.exists(path)
        {
            guard
                let bytes = (try? SmallFile.read(path, limit: 1 << 20))
                    ?? (try? SmallFile.read(path, limit: 64 << 20))
            else { return nil }
            text += String(decoding: bytes, as: UTF8.self)
        }
        return text
    }

    /// The ends of the connections that wait for their next retransmission.
    package static func backedOff(in table: String? = table()) -> [(
        local: SocketAddress, remote: SocketAddress
    )] {
        all(in: table ?? "").filter(\.isBackedOff).compactMap(\.ends)
    }

    /// The connection's two addresses, as the table has them.
    var name: String { "\(words[1]) \(words[2])" }
    /// No process has the socket open any more.
    var isOrphan: Bool { words[9] == "0" }
    /// How many bytes the peer has not acknowledged; FIN counts as one.
    var unacknowledgedCount: Int { Int(words[4].prefix(8), radix: 16) ?? 0 }

    /// The connection is established, and has data for which it has retransmitted or probed in vain.
    private var isBackedOff: Bool {
        words[3] == "01" && unacknowledgedCount > 0 && (Int(words[6], radix: 16) != 0 || words[8] != "0")
    }

    package var ends: (local: SocketAddress, remote: SocketAddress)? {
        Self.address(words[1]).flatMap { local in Self.address(words[2]).map { (local, $0) } }
    }

    /// An address is printed in words of 32 bits, each in the processor's byte order.
    private static func address(_ word: Substring) -> SocketAddress? {
        let parts = word.split(separator: ":")
        guard parts.count == 2, let bits = UInt128(parts[0], radix: 16),
            let port = UInt16(parts[1], radix: 16)
        else { return nil }
        let ordered = (0..<parts[0].count / 8).reversed().reduce(0 as UInt128) {
            $0 << 32 | UInt128(UInt32(truncatingIfNeeded: bits >> (32 * $1)).bigEndian)
        }
        let address = SocketAddress(mapped: parts[0].count == 8 ? 0xFFFF << 32 | ordered : ordered)
        return address.flatMap { SocketAddress(bytes: $0.bytes, port: port) }
    }
}
