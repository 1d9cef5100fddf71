public import ByteFormat
public import PoolModel

/// The verifier's verdict on one datagram.
public enum HeartbeatVerdict: BitwiseCopyable, Hashable, Sendable {
    /// A new heartbeat of a peer, to be passed to the engine.
    case accepted
    /// A valid heartbeat of the given host that already arrived over another network.
    case duplicate(HostIndex)
    /// Dropped and counted.
    case rejected(RejectionCause)
}

/// Filters datagrams so that the engine gets each authentic heartbeat of a peer once, in order.
///
/// Cheap checks come first, so that a flood of garbage costs little: length, magic, version, generation and
/// sender. The message code is next. Incarnation, run and sequence come last, so only authentic datagrams can
/// change them. Each daemon has one verifier, used by the engine's thread. It never blocks or allocates, and
/// no input makes it trap.
public struct HeartbeatVerifier: ~Copyable, Sendable {
    /// The format.
    public let codec: HeartbeatCodec
    /// Counts of all datagrams so far, by verdict.
    public private(set) var counters = HeartbeatCounters()
    private let own: HostIndex
    private let nonce: RunNonce
    private var peers = PerHost(repeating: PeerRuns())

    /// The verifier of the daemon run `nonce` of host `own`.
    public init(codec: HeartbeatCodec, own: HostIndex, nonce: RunNonce) {
        precondition(own.row < codec.hostCount, "a host is in its own host table")
        self.codec = codec
        self.own = own
        self.nonce = nonce
    }

    /// Checks one datagram and decodes it into `heartbeat`, which is valid only if the datagram is accepted.
    ///
    /// `addressOwner` is the host whose configured address sent the datagram, or nil if that is unknown.
    public mutating func admit<Authenticator: MessageAuthenticator & ~Copyable>(
        _ datagram: Span<UInt8>,
        from addressOwner: HostIndex?,
        into heartbeat: inout Heartbeat,
        authenticator: inout Authenticator
    ) -> HeartbeatVerdict {
        var sender: UInt8 = 0
        if let cause = codec.rejectionBeforeCode(datagram, sender: &sender) { return reject(cause) }
        if sender == own.rawValue { return reject(.ownSender) }
        if let addressOwner, addressOwner.rawValue != sender { return reject(.otherAddress) }
        guard let key = codec.key(of: datagram, authenticator: &authenticator) else {
            return reject(.wrongCode)
        }
        guard codec.decodeAuthentic(datagram, into: &heartbeat) else { return reject(.wrongContent) }
        let echo = heartbeat.echoes[own]
        let isOurs = echo.kind != .none && echo.nonce == nonce
        let judgement = peers[heartbeat.sender].judge(
            heartbeat.incarnation,
            sequence: heartbeat.sequence,
            echo: isOurs ? echo.sequence : nil
        )
        switch judgement {
        case .rejected(let cause):
            return reject(cause)
        case .duplicate:
            counters.duplicates &+= 1
            if key == .previous { counters.underPreviousKey &+= 1 }
            return .duplicate(heartbeat.sender)
        case .fresh:
            counters.accepted &+= 1
            if key == .previous { counters.underPreviousKey &+= 1 }
            return .accepted
        }
    }

    /// Lets the heartbeats of `host` under `number` pass again, after the engine has forgotten a higher
    /// number.
    public mutating func forget(_ host: HostIndex, above number: IncarnationNumber) {
        peers[host].forget(above: number)
    }

    private mutating func reject(_ cause: RejectionCause) -> HeartbeatVerdict {
        counters.count(cause)
        return .rejected(cause)
    }
}
