import NodeRuntime
import PoolModel

/// Models the datagrams that a kernel queues for unresponsive peers, which fill its sockets (`SendRoom`).
///
/// Linux caches the hardware address of a powered-off host for up to 50 s, and datagrams to it are lost.
/// Linux then tries to resolve the address three times, one second apart. It queues datagrams meanwhile and
/// drops them if there is no answer. The next datagram restarts the resolution.
struct SendBuffers: Sendable {
    private struct Wait: BitwiseCopyable, Sendable {
        var bytes = 0
        var end: Int64 = 0
        /// Until when the kernel knows the address of a receiver that is gone; 0 for one that answers.
        var knownUntil: Int64 = 0
    }

    /// The duration of an address resolution.
    private static let asking = TimeSpan.seconds(3)
    /// How long the kernel caches an unconfirmed address.
    ///
    /// The time is the remainder of 15 to 45 s since the last answer (0.5 to 1.5 times base_reachable_time),
    /// plus 8 s of probing.
    private static let knowing = TimeSpan.seconds(3)...TimeSpan.seconds(50)

    private let hostCount: Int
    /// A separate generator, so that this model does not affect the rest of the world.
    private var random: SeededRandom
    /// Per network, sender and receiver.
    private var waits: [Wait]
    /// Per network and sender: the sum of its waits, and when the first of them ends.
    private var sockets: [Wait]

    init(hostCount: Int, networkCount: Int, seed: UInt64) {
        self.hostCount = hostCount
        random = SeededRandom(seed: seed)
        waits = Array(repeating: Wait(), count: networkCount * hostCount * hostCount)
        sockets = Array(repeating: Wait(end: .max), count: networkCount * hostCount)
    }

    /// Whether the socket currently refuses datagrams for all receivers.
    mutating func isFull(_ network: Int, of sender: HostIndex, room: Int, at time: Int64) -> Bool {
        let socket = network * hostCount + sender.row
        if sockets[socket].end <= time { drop(socket, at: time) }
        return sockets[socket].bytes >= room
    }

    /// The receiver is there: the kernel knows its address.
    mutating func recordAnswer(_ network: Int, from sender: HostIndex, to peer: HostIndex) {
        let place = (network * hostCount + sender.row) * hostCount + peer.row
        if waits[place].knownUntil != 0 { waits[place].knownUntil = 0 }
    }

    /// A datagram goes to a receiver that does not answer.
    mutating func hold(
        _ byteCount: Int,
        _ network: Int,
        from sender: HostIndex,
        to peer: HostIndex,
        at time: Int64
    ) {
        let socket = network * hostCount + sender.row
        let place = socket * hostCount + peer.row
        if waits[place].knownUntil == 0 {
            let known = random.span(SendBuffers.knowing.lowerBound, SendBuffers.knowing.upperBound)
            waits[place].knownUntil = time + known.nanoseconds
        }
        guard time >= waits[place].knownUntil else { return }
        if waits[place].bytes == 0 {
            waits[place].end = time + SendBuffers.asking.nanoseconds
            sockets[socket].end = min(sockets[socket].end, waits[place].end)
        }
        let charge = SendBuffers.charge(for: byteCount)
        // At the per-receiver limit, the new datagram replaces the oldest one.
        guard waits[place].bytes + charge <= SendRoom.ofOneReceiver else { return }
        waits[place].bytes += charge
        sockets[socket].bytes += charge
    }

    /// Drops the datagrams whose address resolution has timed out.
    private mutating func drop(_ socket: Int, at time: Int64) {
        sockets[socket] = Wait(end: .max)
        for place in socket * hostCount..<(socket + 1) * hostCount where waits[place].bytes > 0 {
            if waits[place].end <= time {
                waits[place].bytes = 0
            } else {
                sockets[socket].bytes += waits[place].bytes
                sockets[socket].end = min(sockets[socket].end, waits[place].end)
            }
        }
    }

    /// The memory that the kernel charges for a datagram: a power of two plus 256 bytes of metadata.
    ///
    /// Measured on Linux 6.18: 832 for 200 bytes, 1,280 for 600, 2,304 for 900 and for 1,472.
    private static func charge(for byteCount: Int) -> Int {
        byteCount <= 640 ? 1280 : 2304
    }
}
