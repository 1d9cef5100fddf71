/// What an echo promises besides "I received this sequence" (section 5).
public enum EchoKind: UInt8, BitwiseCopyable, Sendable {
    /// Nothing was received from that host's current run.
    case none = 0
    /// Received.
    case plain = 1
    /// Received, and the sender vouches for that host on disk: a grant.
    case grant = 2
    /// Received, and the sender has lost its storage as well.
    case allLost = 3
}

/// A heartbeat's reply to one peer.
public struct Echo: BitwiseCopyable, Hashable, Sendable {
    /// What the echo promises.
    public var kind: EchoKind
    /// The peer's incarnation number that the echo refers to.
    public var number: IncarnationNumber
    /// The peer's daemon run that the echo refers to.
    public var nonce: RunNonce
    /// The highest sequence received from that run.
    public var sequence: UInt64

    /// Creates the echo from its fields.
    public init(kind: EchoKind, number: IncarnationNumber, nonce: RunNonce, sequence: UInt64) {
        self.kind = kind
        self.number = number
        self.nonce = nonce
        self.sequence = sequence
    }

    /// Nothing was received.
    public static let none = Echo(kind: .none, number: .none, nonce: .none, sequence: 0)
}

/// The network's sign of life: one datagram to every peer over every network (section 11).
public struct Heartbeat: BitwiseCopyable, Equatable, Sendable {
    /// The host that sends the heartbeat.
    public var sender: HostIndex
    /// The incarnation that sends it.
    public var incarnation: Incarnation
    /// Grows with each heartbeat of this run; every network carries the same sequence.
    public var sequence: UInt64
    /// What the sender is doing; a tombstone phase counts as a tombstone ([DEAD-2]).
    public var phase: HostPhase
    /// The newest view that the sender is bound by (as in its slot).
    public var epoch: Epoch
    /// The sender's newest good round is older than two round intervals.
    public var isRoundOld: Bool
    /// The sender is storage-lost.
    public var isStorageLost: Bool
    /// The sender asks for a grant.
    ///
    /// Peers grant only on request, so that death certificates come sooner.
    public var wantsGrant: Bool
    /// The same as `Slot.netOK`.
    public var netOK: Bool
    /// The same as `Slot.hold`.
    public var hold: Bool
    /// The same as `Slot.isGoing`.
    public var isGoing = false
    /// The sender's echoes do not confirm an emergency disable, which it could still forget ([LEAVE-4]).
    public var mayForgetUnguarded = false
    /// The sender has no lease, and waits behind its closed gate ([GATE-5]).
    public var isIsolated = false
    /// Why the sender fences itself; it is for the history, and no engine reads or writes it.
    public var fence: SelfFenceReason?
    /// The sequence of the sender's slot that it read back last.
    public var acknowledgedSlot: UInt64
    /// The certainly-dead time D of the sender, as in the slot.
    public var certainlyDead: TimeSpan
    /// Per peer: what was received from it and what that promises.
    public var echoes: PerHost<Echo>
    /// The sender's adopted view, while a peer shows an older epoch ([VIEW-4]).
    public var view: View?

    /// Creates a heartbeat with initial values and no echoes.
    public init(sender: HostIndex, incarnation: Incarnation) {
        self.sender = sender
        self.incarnation = incarnation
        sequence = 0
        phase = .joining
        epoch = .zero
        (isRoundOld, isStorageLost, wantsGrant, netOK, hold) = (true, true, false, false, false)
        acknowledgedSlot = 0
        certainlyDead = .zero
        echoes = PerHost(repeating: .none)
        view = nil
    }
}
