import CBPF
import LinuxPlatform

/// Ends the waits that an outage has left behind.
///
/// Use it only while the gate is open.
package enum WakeUp {
    /// Sends a tickle ACK on each connection that has backed off; the peer's answer makes the connection send
    /// again.
    ///
    /// The seal keeps retransmissions frequent. But data that it has refused at the first try waits for a
    /// timer of up to two minutes.
    package static func connections() {
        for (local, remote) in TCPConnection.backedOff() {
            // No sequence numbers, a header of 5 words, ACK, and a window of 1.
            var segment = bytes(local.port) + bytes(remote.port) + zeros(8) + [0x50, 0x10, 0, 1] + zeros(4)
            segment[16..<18] = checksum(local.bytes + remote.bytes + [0, 6, 0, 20] + segment)[...]
            _ = unsafe hf_send_segment(
                local.bytes,
                remote.bytes,
                Int32(local.bytes.count),
                segment,
                segment.count
            )
        }
    }

    /// Asks each guest on a bridge for its multicast groups, so that a snooping switch learns them again.
    ///
    /// The queries go straight into the taps. A bridge that saw them would take this host for the querier.
    package static func multicast() {
        for (tap, address) in (try? Links().taps) ?? [] {
            let source = Array(bytes(address).suffix(6))
            for frame in [
                [0x33, 0x33, 0, 0, 0, 1] + source + mldQuery, [1, 0, 0x5E, 0, 0, 1] + source + igmpQuery,
            ] {
                _ = unsafe hf_send_frame(tap, frame, frame.count)
            }
        }
    }

    /// A general query of MLDv2 (RFC 3810), from its EtherType on, to be answered within 1 s.
    private static var mldQuery: [UInt8] {
        // Send from the highest link-local address, which loses every querier election.
        let from: [UInt8] = [0xFE, 0x80] + zeros(6) + Array(repeating: 0xFF, count: 8)
        let addresses: [UInt8] = from + [0xFF, 2] + zeros(13) + [1]
        var query: [UInt8] = [130, 0, 0, 0] + bytes(1000 as UInt16) + zeros(22)
        query[2..<4] = checksum(addresses + [0, 58, 0, 28] + query)[...]
        let routerAlert: [UInt8] = [58, 0, 5, 2, 0, 0, 1, 0]
        return [0x86, 0xDD, 0x60, 0, 0, 0, 0, 36, 0, 1] + addresses + routerAlert + query
    }

    /// The query of IGMPv3 (RFC 3376).
    private static var igmpQuery: [UInt8] {
        var header: [UInt8] = [
            0x46, 0xC0, 0, 36, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 0, 0, 224, 0, 0, 1, 0x94, 4, 0, 0,
        ]
        var query: [UInt8] = [0x11, 10] + zeros(10)
        header[10..<12] = checksum(header)[...]
        query[2..<4] = checksum(query)[...]
        return [8, 0] + header + query
    }

    /// The Internet checksum (RFC 1071) of an even number of bytes.
    private static func checksum(_ data: [UInt8]) -> [UInt8] {
        var sum = 0
        for (index, byte) in data.enumerated() { sum += index.isMultiple(of: 2) ? Int(byte) << 8 : Int(byte) }
        while sum > 0xFFFF { sum = sum >> 16 + sum & 0xFFFF }
        return bytes(~UInt16(sum))
    }

    private static func bytes(_ number: some FixedWidthInteger) -> [UInt8] {
        stride(from: number.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> $0) }
    }

    private static func zeros(_ count: Int) -> [UInt8] { Array(repeating: 0, count: count) }
}
