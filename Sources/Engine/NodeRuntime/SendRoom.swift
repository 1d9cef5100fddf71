import PoolModel

/// The kernel send buffer sizes for a heartbeat socket.
///
/// Linux queues a datagram while it resolves the receiver's hardware address (ARP, IPv6 neighbour discovery).
/// A powered-off host never answers, so its datagrams occupy the socket's buffer for 3 s before they are
/// dropped. A full socket refuses all datagrams (EAGAIN), so live peers would not hear this host for up to 3
/// s.
///
/// The queue per receiver or gateway is limited; beyond the limit the kernel drops the oldest datagram. A
/// socket with that much room for every host of the largest pool is never full.
public enum SendRoom {
    /// The queue limit per receiver: `net.ipv4.neigh.default.unres_qlen_bytes`, and the same for IPv6.
    public static let ofOneReceiver = 212_992

    /// The send buffer size of a heartbeat socket.
    public static let ofSocket = HostIndex.limit * ofOneReceiver

    /// The default send buffer size (`net.core.wmem_default`): 92 heartbeats in a pool of 64.
    public static let ofOrdinarySocket = 212_992
}
