import PoolModel

/// Waits until the kernel has sent or dropped what a dead emulator left in its TCP sockets.
///
/// Without this, a write can outlive its guest:
/// 1. Host A is cut off from an NBD server. A write of the guest waits in a socket.
/// 2. The emulator ends. A's kernel keeps trying to send the write, for about 100 s.
/// 3. Host B restarts the VM, which writes to the same block.
/// 4. A's network returns, and the old write replaces the new one.
///
/// A closed socket has no owner, so every closed socket that exists at the first look counts.
/// But a host that has just died leaves such sockets on its peers, which would delay every restart there.
struct UnsentWrites {
    /// As in `WriteRoutes`; the connections between hosts then do not count.
    var avoidsHostPorts = false
    private var awaited: Set<String>?
    private var dueAt = MonotonicInstant.distantPast
    private(set) var mayArrive = false

    mutating func look(now: MonotonicInstant, table: () -> String? = TCPConnection.table) {
        guard now >= dueAt else { return }
        dueAt = now + .seconds(1)
        guard let found = table().map(closedSockets) else { return mayArrive = true }
        awaited = awaited ?? found
        mayArrive = awaited?.isDisjoint(with: found) == false
    }

    /// The closed sockets that still hold data, by their two addresses.
    private func closedSockets(in table: String) -> Set<String> {
        let closed = TCPConnection.all(in: table).filter { $0.isOrphan && $0.unacknowledgedCount > 1 }
        return Set(closed.filter { !avoidsHostPorts || !Self.isBetweenHosts($0) }.map(\.name))
    }

    private static func isBetweenHosts(_ connection: TCPConnection) -> Bool {
        guard let (local, remote) = connection.ends else { return false }
        // The kernel may give an emulator a local port in the range of the migrations.
        return WriteRoutes.isHostPort(remote.port) || WriteRoutes.isHostPort(local.port) && local.port < 32768
    }
}
