public import PoolModel

/// The result of sending one datagram.
public enum SendOutcome: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// The kernel took it.
    case sent = 0
    /// The peer has no address on this network.
    case noAddress = 1
    /// The socket's buffer is full: dropped, as the network might have done.
    case full = 2
    /// There is no path to the peer (interface down, address gone, no route).
    ///
    /// The next heartbeat tries again.
    case unreachable = 3
    /// Another error of the network stack; the next heartbeat tries again.
    case failed = 4
}

/// A datagram that was received into the loop's buffer.
public struct ReceivedDatagram: BitwiseCopyable, Sendable {
    /// The datagram's length; a truncated datagram exceeds the buffer's size and is not a heartbeat.
    public var byteCount: Int
    /// The network that it arrived on.
    public var network: Int
    /// The host whose configured address sent it; nil if no host has that address.
    public var addressOwner: HostIndex?

    /// Describes a received datagram.
    public init(byteCount: Int, network: Int, addressOwner: HostIndex?) {
        self.byteCount = byteCount
        self.network = network
        self.addressOwner = addressOwner
    }
}

/// The networks that carry heartbeats (section 11).
///
/// No method blocks or allocates, and no error ends the loop.
public protocol HeartbeatTransport: ~Copyable {
    /// How many networks are configured: 1..4.
    var networkCount: Int { get }
    /// Sends one datagram; errors are only returned and counted.
    mutating func send(_ bytes: Span<UInt8>, to peer: HostIndex, over network: Int) -> SendOutcome
    /// Receives the next datagram, polling the networks in turn; nil if none is waiting.
    mutating func receive(into bytes: inout MutableSpan<UInt8>) -> ReceivedDatagram?
}
