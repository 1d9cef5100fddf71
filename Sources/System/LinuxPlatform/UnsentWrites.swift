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
struct UnsentWrites {
    private var awaited: Set<String>?
    private var dueAt = MonotonicInstant.distantPast
    private(set) var mayArrive = false

    mutating func look(now: MonotonicInstant, table: () -> String? = TCPConnection.table) {
        guard now >= dueAt else { return }
        dueAt = now + .seconds(1)
        guard let found = table().map(UnsentWrites.closedSockets) else { return mayArrive = true }
        awaited = awaited ?? found
        mayArrive = awaited?.isDisjoint(with: found) == false
    }

    /// The closed sockets that still hold data, by their two addresses.
    private static func closedSockets(in table: String) -> Set<String> {
        Set(TCPConnection.all(in: table).filter { $0.isOrphan && $0.unacknowledgedCount > 1 }.map(\.name))
    }
}
