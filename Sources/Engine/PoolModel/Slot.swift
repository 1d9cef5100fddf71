/// What a host is doing, as its slot and its heartbeats say.
public enum HostPhase: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// The slot as *format* wrote it.
    case empty = 0
    /// The host wants to become a member ([JOIN-1]); it grants nothing and runs no guest.
    case joining = 1
    /// A member, or a restarted daemon of one ([LEASE-2]).
    case member = 2
    /// A member that runs no guest and asks for a view without it ([LEAVE-1]).
    case leaving = 3
    /// Tombstone: left cleanly ([DEAD-2]).
    case left = 4
    /// Tombstone: fenced itself after it had stopped every guest ([DEAD-2]).
    case fenced = 5
    /// Runs without a watchdog after an emergency disable ([LEAVE-2]); never certified by [DEAD-1].
    case unguarded = 6
    /// Stays out by itself: flapping or boot loop ([FAULT-7], [FAULT-8]).
    case quarantined = 7
    /// The pool is disabled, and this host disarmed ([LEAVE-2]).
    case disabled = 8
}

extension HostPhase {
    /// Whether this is a tombstone ([DEAD-2]).
    public var isTombstone: Bool { self == .left || self == .fenced }
}

/// How long ago a host last gave a grant or an all-lost echo to a host that left the view ([DEAD-1] (c)).
public struct GrantAge: BitwiseCopyable, Hashable, Sendable {
    /// The age in milliseconds.
    ///
    /// It is rounded down, because a smaller age makes a certificate wait longer. `UInt32.max` means that
    /// nothing was given within the header's largest certainly-dead time D.
    public var milliseconds: UInt32

    /// Creates an age from milliseconds.
    public init(milliseconds: UInt32) { self.milliseconds = milliseconds }

    /// Nothing was given, and the run is older than the header's largest certainly-dead time D.
    public static let none = GrantAge(milliseconds: .max)

    /// The age as a span, nil for none.
    public var span: TimeSpan? { self == .none ? nil : .milliseconds(Int(milliseconds)) }
}

/// Operator requests made through one host; its slot carries them until they are done.
public struct PoolRequests: BitwiseCopyable, Hashable, Sendable {
    /// Hosts that the operator wants fenced ([FAULT-6]).
    public var asksOut = HostSet()
    /// Where the operator wants the master to be.
    public var asksMaster: HostIndex?
    /// The operator wants the pool disabled ([LEAVE-2]).
    public var asksDisable = false
    /// The operator wants a disabled pool enabled ([JOIN-3]).
    public var asksEnable = false

    /// Nothing is asked.
    public init() {}
}

/// The machine that wrote a slot; messages show it when two hosts have the same name ([INC-2]).
public struct SlotOrigin: BitwiseCopyable, Hashable, Sendable {
    /// The first heartbeat address: IPv6, or IPv4 mapped into it (`::ffff:a.b.c.d`); 0 for unknown.
    public var address: UInt128
    /// A hash of the host's machine-id; 0 for unknown.
    ///
    /// Two hosts with the same hash are clones.
    public var machine: UInt64

    /// Creates an origin.
    public init(address: UInt128, machine: UInt64) {
        self.address = address
        self.machine = machine
    }

    /// Nothing is known.
    public static let unknown = SlotOrigin(address: 0, machine: 0)
}

/// The text that a host leaves behind, at most 216 bytes of UTF-8, stored in place.
public struct FenceReasonText: BitwiseCopyable, Sendable {
    /// The maximum byte count of text.
    public static let limit = 216
    /// The limit in groups of eight bytes.
    public static let groupCount = 27
    /// The text in little-endian groups of eight bytes, padded with zeros.
    private var groups: InlineArray<27, UInt64>
    /// How many bytes of text there are.
    public private(set) var count: Int

    /// No words.
    public init() {
        groups = InlineArray(repeating: 0)
        count = 0
    }

    /// The words of `text`, cut at the limit.
    public init(_ text: String) {
        self.init()
        for byte in text.utf8 { append(byte) }
    }

    /// Adds one byte of UTF-8; beyond the limit it is dropped.
    public mutating func append(_ byte: UInt8) {
        guard count < FenceReasonText.limit else { return }
        groups[count / 8] |= UInt64(byte) << UInt64(count % 8 * 8)
        count += 1
    }

    /// Appends the lowest `byteCount` bytes of `group`, at most 8.
    ///
    /// The text so far must fill whole groups.
    public mutating func append(group: UInt64, byteCount: Int) {
        guard byteCount > 0 else { return }
        precondition(count % 8 == 0, "a group follows whole groups")
        precondition(byteCount <= 8, "a group has eight bytes")
        groups[count / 8] = group & (UInt64.max >> UInt64(64 - byteCount * 8))
        count += byteCount
    }

    /// The byte at `index`.
    public subscript(index: Int) -> UInt8 {
        UInt8(truncatingIfNeeded: groups[index / 8] >> UInt64(index % 8 * 8))
    }

    /// The eight bytes at offset 8 x `index`, little-endian and padded with zeros.
    public subscript(group index: Int) -> UInt64 { groups[index] }

    /// The words as text; invalid UTF-8 is replaced.
    public var text: String {
        var list: [UInt8] = []
        for index in 0..<count { list.append(self[index]) }
        return String(decoding: list, as: UTF8.self)
    }
}

extension FenceReasonText: Equatable {
    /// Whether the texts are the same.
    public static func == (left: FenceReasonText, right: FenceReasonText) -> Bool {
        guard left.count == right.count else { return false }
        for index in 0..<FenceReasonText.groupCount where left.groups[index] != right.groups[index] {
            return false
        }
        return true
    }
}

/// One host's block in the statefile: one writer, everyone reads (section 10).
public struct Slot: BitwiseCopyable, Equatable, Sendable {
    /// The host that owns the slot.
    public var owner: HostIndex
    /// Grows with each write of this incarnation number, over all runs of the daemon ([INC-3]).
    public var sequence: UInt64
    /// The incarnation that wrote it.
    public var incarnation: Incarnation
    /// What the host is doing.
    public var phase: HostPhase
    /// The newest view that binds the host: the one it adopted or, while joining, the one it read.
    public var epoch: Epoch
    /// The certainly-dead time D of this host, in force or announced ([LEASE-G]).
    public var certainlyDead: TimeSpan
    /// The grace period G of this host.
    public var grace: TimeSpan
    /// The watchdog timeout W of this host.
    public var watchdog: TimeSpan
    /// The instance in which the slot's owner runs a ballot; `.zero` when none ([VIEW-1]).
    public var ballotInstance: Epoch
    /// The physical links below a heartbeat interface are up, and the ping target answers (section 6).
    public var netOK: Bool
    /// A hold of [FAULT-3] is in force.
    public var hold: Bool
    /// VIEW-3's late-write wait of this run is over.
    public var lateWriteWaitOver: Bool
    /// Guests run here.
    public var hasGuests: Bool
    /// Every incarnation of this host with a lower number was over when this one took its number ([INC-2]).
    public var isOnlyIncarnation: Bool
    /// The host gives notice that it may stop at any moment ([FAULT-10]).
    public var isGoing = false
    /// The host's weight in partitions and elections.
    public var weight: UInt16
    /// Removals within the last hour ([FAULT-7]).
    public var recentRemovals: UInt8
    /// Self-fences in a row without a stable hour between ([FAULT-8]).
    public var selfFences: UInt8
    /// Why the last incarnation fenced itself, if it did.
    public var lastFence: SelfFenceReason?
    /// The newest protocol feature level that this run supports ([VIEW-7]); 0 means 1.
    public var featureLevel: UInt16
    /// The version of Holdfast that wrote it.
    public var release = Release.unknown
    /// The id of the pool configuration that is fully in force in this run ([CONF-2]); 0 for none.
    public var configuration: UInt32 = 0
    /// What operators asked through this host.
    public var requests: PoolRequests
    /// Per host: the incarnation number heard within the network timeout Tn; `.none` for unheard.
    ///
    /// The owner lists itself while none of its heartbeat ports has a carrier ([FAULT-11]).
    public var hears: PerHost<IncarnationNumber>
    /// Per host: the incarnation number vouched for; `.none` for not vouched.
    ///
    /// The owner lists itself while it would withdraw instead of resetting ([LEAVE-5]).
    public var vouches: PerHost<IncarnationNumber>
    /// Per host that left the view: the age of the newest grant or all-lost echo to it.
    public var grantAges: PerHost<GrantAge>
    /// The host's fence reason, kept across reboots until they are replaced.
    public var fenceReason: FenceReasonText
    /// The host that wrote it.
    public var origin: SlotOrigin

    /// The slot that *format* writes for `owner`.
    public init(emptyFor owner: HostIndex) {
        self.owner = owner
        sequence = 0
        incarnation = .none
        phase = .empty
        epoch = .zero
        (certainlyDead, grace, watchdog) = (.zero, .zero, .zero)
        ballotInstance = .zero
        (netOK, hold, lateWriteWaitOver, hasGuests) = (false, false, false, false)
        isOnlyIncarnation = false
        (weight, recentRemovals, selfFences) = (0, 0, 0)
        lastFence = nil
        featureLevel = 0
        requests = PoolRequests()
        hears = PerHost(repeating: .none)
        vouches = PerHost(repeating: .none)
        grantAges = PerHost(repeating: .none)
        fenceReason = FenceReasonText()
        origin = .unknown
    }
}
