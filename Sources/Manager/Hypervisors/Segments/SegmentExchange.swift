import ManagerAPI
import PoolModel

/// Decides what one tap sends, and remembers which hosts have answered it.
///
/// A round begins with a short broadcast. Each host that answers then gets a request of the full size, so
/// guests see no large frame. An answer has the size of its request.
struct SegmentExchange {
    typealias Sending = (frame: ProbeFrame, destination: [UInt8])

    private struct Peer {
        var smallAt = MonotonicInstant.distantPast
        var fullAt = MonotonicInstant.distantPast
        /// When this host last asked the peer outside a round.
        var askedAt = MonotonicInstant.distantPast
    }

    let host: Int
    private let address: [UInt8]
    /// The MTU of the bridge.
    var fullSize = 1500
    /// Since when the bridge forwards the tap's frames; nil while it does not.
    var forwardingSince: MonotonicInstant?
    private var nonces: [UInt64] = []
    private var roundAt = MonotonicInstant.distantPast
    private var peers: [Int: Peer] = [:]

    static let interval = TimeSpan.seconds(10)
    /// How long an answer counts; it outlasts a restart of the peer's manager, with the delay of STP.
    static let memory = TimeSpan.seconds(60)
    /// How long a new tap asks every second, before a missing answer means something.
    static let settlingTime = TimeSpan.seconds(4)

    init(host: Int, address: [UInt8]) {
        self.host = host
        self.address = address
    }

    /// When the next round is due.
    var dueAt: MonotonicInstant {
        guard let forwardingSince else { return .distantFuture }
        guard roundAt >= forwardingSince else { return forwardingSince }
        return roundAt + (roundAt - forwardingSince < Self.settlingTime ? .seconds(1) : Self.interval)
    }

    mutating func beginRound(nonce: UInt64, now: MonotonicInstant) -> Sending {
        nonces = nonces.suffix(1) + [nonce]
        roundAt = now
        return (frame(nonce: nonce), ProbeFrame.broadcast)
    }

    mutating func receive(_ received: ProbeFrame, now: MonotonicInstant) -> [Sending] {
        guard received.host != host else { return [] }
        var peer = peers[received.host] ?? Peer()
        defer { peers[received.host] = peer }
        guard received.isAnswer else {
            var frames = [frame(nonce: received.nonce, size: received.size, isAnswer: true)]
            // Ask a new host at once, or it would report that it has settled before this host knows it.
            if let nonce = nonces.last, now - peer.smallAt > Self.interval * 2,
                now - peer.askedAt >= .seconds(1)
            {
                peer.askedAt = now
                frames.append(frame(nonce: nonce))
            }
            return frames.map { ($0, received.source) }
        }
        guard nonces.contains(received.nonce) else { return [] }
        if received.size >= fullSize { peer.fullAt = now }
        guard received.size == ProbeFrame.smallSize else { return [] }
        peer.smallAt = now
        return peer.fullAt == now ? [] : [(frame(nonce: received.nonce, size: fullSize), received.source)]
    }

    /// The hosts that answer, as bit masks of their rows.
    func reach(now: MonotonicInstant) -> (full: UInt64, small: UInt64, isSettled: Bool) {
        var (full, small, isSettled) = (UInt64(0), UInt64(0), false)
        if let forwardingSince { isSettled = roundAt - forwardingSince >= Self.settlingTime }
        for (row, peer) in peers {
            if now - peer.fullAt < Self.memory { full |= 1 << row }
            if now - peer.smallAt < Self.memory { small |= 1 << row }
        }
        return (full, small, isSettled)
    }

    private func frame(nonce: UInt64, size: Int = ProbeFrame.smallSize, isAnswer: Bool = false) -> ProbeFrame
    {
        ProbeFrame(isAnswer: isAnswer, host: host, source: address, nonce: nonce, size: size)
    }
}
