import PoolModel

/// How many bytes may wait in the kernel behind one heartbeat socket.
///
/// Linux holds a datagram back while it asks for the hardware address of its receiver (ARP, IPv6 neighbour
/// discovery). A host without power never answers: its datagrams wait for 3 s and are dropped then. All that
/// time they fill the buffer of the socket that sent them. A full socket takes no datagram for anybody, so
/// living peers would not hear this host for up to 3 s (EAGAIN).
///
/// What can wait for one receiver, or for one gateway, is bounded: beyond that the kernel drops the oldest.
/// A socket with so much room for every host of the largest pool is never full.
public enum SendRoom {
    /// The most that waits for one receiver: `net.ipv4.neigh.default.unres_qlen_bytes`, and the same for
    /// IPv6.
    public static let ofOneReceiver = 212_992

    /// What a heartbeat socket gets.
    public static let ofSocket = HostIndex.limit * ofOneReceiver

    /// What the kernel gives a socket that asks for nothing (`net.core.wmem_default`): 92 heartbeats of a
    /// pool of 64.
    public static let ofOrdinarySocket = 212_992
}
