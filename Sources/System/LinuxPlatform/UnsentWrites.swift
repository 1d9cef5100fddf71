import PoolModel

/// Waits until the kernel has sent or dropped what a dead emulator left in its TCP sockets.
///
/// Without this, a write can outlive its guest:
/// 1. Host A is cut off from an NBD server. A write of the guest waits in a socket.
/// 2. The emulator ends. A's kernel keeps trying to send the write, for about 100 s.
/// 3. Host B restarts the VM, which writes to the same block.
/// 4. A's network returns, and the old write replaces the new one.
///
/// A closed socket has no owner, so all count that exist at the first look.
struct UnsentWrites {
    private var awaited: Set<String>?
    private var dueAt = MonotonicInstant.distantPast
    private(set) var mayArrive = false

    mutating func look(now: MonotonicInstant, table: () -> String? = UnsentWrites.table) {
        guard now >= dueAt else { return }
        dueAt = now + .seconds(1)
        guard let found = table().map(UnsentWrites.closedSockets) else { return mayArrive = true }
        awaited = awaited ?? found
        mayArrive = awaited?.isDisjoint(with: found) == false
    }

    /// The closed sockets that still hold data, by their two addresses.
    private static func closedSockets(in table: String) -> Set<String> {
        Set(
            table.split(separator: "\n").compactMap { line in
                // Word 4 begins with the unacknowledged bytes, where FIN counts as one. Word 9 is the inode.
                let words = line.split(separator: " ")
                guard words.count > 9, words[9] == "0", let bytes = Int(words[4].prefix(8), radix: 16),
                    bytes > 1
                else { return nil }
                return "\(words[1]) \(words[2])"
            }
        )
    }

    /// Nil if it cannot be read.
    static func table() -> String? {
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
}
