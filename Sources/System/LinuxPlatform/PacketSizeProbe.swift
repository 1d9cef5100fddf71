import CLinux
import PoolModel

/// Finds out with ICMP echo whether a packet of some size reaches a host in one piece.
package enum PacketSizeProbe {
    package enum Outcome: Sendable {
        case passes
        /// Small packets are answered, and large ones are not.
        case tooLarge
        /// Nothing is answered, so nothing is known.
        case silent
    }

    private static let attempts = 3
    private static let timeout = TimeSpan.milliseconds(200)
    private static let (smallSequence, largeSequence): (UInt16, UInt16) = (1, 2)

    /// The MTU of an interface; nil if it does not exist.
    ///
    /// The call asks through a socket, because /sys/class/net may show another network namespace.
    package static func mtu(of interface: String) -> Int? {
        // Reads the name up to its 0.
        let mtu = unsafe hf_link_mtu(interface)
        return mtu > 0 ? Int(mtu) : nil
    }

    /// Sends packets as large as a UDP datagram of `byteCount` bytes (even, 1492 at most).
    ///
    /// Blocks for up to 0.6 s.
    package static func send(_ byteCount: Int, to peer: SocketAddress, from own: SocketAddress) -> Outcome {
        var (target, source, isRaw) = (peer.native, own.native, false)
        // Every address in this function is read for the time of the call only.
        let number = unsafe hf_echo_open(target.family, &source, &isRaw)
        guard number >= 0 else { return .silent }
        defer { _ = hf_close(number) }
        let identifier = UInt16(truncatingIfNeeded: KernelRandom.bits64())
        var outcome = Outcome.silent
        for _ in 0..<attempts {
            _ = unsafe hf_echo_send(number, &target, identifier, smallSequence)
            // The headers of ICMP echo and UDP both have 8 bytes.
            _ = unsafe hf_echo_send_whole(number, &target, identifier, largeSequence, byteCount + 8)
            let deadline = BootClock().now() + timeout
            while BootClock().now() < deadline {
                var sequence: UInt16 = 0
                let result = unsafe hf_echo_receive(
                    number,
                    target.family,
                    isRaw,
                    &target,
                    identifier,
                    &sequence
                )
                if result < 0 { _ = hf_poll(number, true, false, 20) }
                guard result == 1 else { continue }
                if sequence == largeSequence { return .passes }
                outcome = .tooLarge
            }
        }
        return outcome
    }
}

extension SocketAddress {
    /// The local address from which this host sends to this address; nil if there is no route.
    package var routeSource: SocketAddress? {
        var (target, source) = (native, hf_address())
        // Reads the first address and fills in the second.
        return unsafe hf_route_source(&target, &source) == 0 ? SocketAddress(source) : nil
    }
}
