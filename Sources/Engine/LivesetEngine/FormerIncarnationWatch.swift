public import PoolModel

/// Another incarnation under this host's name, as its slot showed it ([INC-2]).
public struct OtherIncarnation: BitwiseCopyable, Equatable, Sendable {
    /// The other incarnation's number, boot and run.
    public var incarnation: Incarnation
    /// Where the other incarnation runs.
    public var origin: SlotOrigin

    /// Creates the description of another incarnation.
    public init(incarnation: Incarnation, origin: SlotOrigin) {
        self.incarnation = incarnation
        self.origin = origin
    }
}

/// Watches this host's own row while this run writes nothing to it ([INC-2]).
///
/// Any incarnation under this host's name writes that row. It can be a former run of this host, or another
/// host that got the same name from a copied disk or configuration.
struct FormerIncarnationWatch: BitwiseCopyable {
    /// Whether the row was read.
    private var wasRead = false
    private var fingerprint: UInt64 = 0
    /// When the earlier incarnation could last have had a lease without writing the row.
    private(set) var doubtedAt = MonotonicInstant.distantPast
    /// When the earlier incarnation could last have had a majority ([LEASE-Q]).
    var majorityAt = MonotonicInstant.distantPast
    /// Since when the row has not changed.
    private(set) var quietSince = MonotonicInstant.distantPast
    /// How often the row changed, up to 255.
    ///
    /// A single change can be a late write of a run that is over.
    private var changeCount: UInt8 = 0
    /// The incarnation that wrote the row last; nil before a change was seen.
    private var writer: OtherIncarnation?
    /// This run gave up its number after it found another incarnation in its row.
    private(set) var metOther = false
    /// A round passed after this incarnation's first slot, and nobody else had written the row.
    var isAlone = false
    /// When the watch ended and this run took its number.
    var endedAt = MonotonicInstant.distantPast
    /// VMs run here that an earlier incarnation in this boot may have started.
    var waitsForGuests = false

    /// Records a read of the row.
    mutating func observe(_ reading: SlotReading, at now: MonotonicInstant) {
        let hasChanged = wasRead && reading.fingerprint != fingerprint
        if !wasRead || hasChanged { quietSince = now }
        (wasRead, fingerprint) = (true, reading.fingerprint)
        guard hasChanged else { return }
        if changeCount < .max { changeCount += 1 }
        guard reading.verdict == .valid else { return }
        writer = OtherIncarnation(incarnation: reading.slot.incarnation, origin: reading.slot.origin)
    }

    /// The silence so far proves nothing, so the wait begins again.
    mutating func startAgain(at now: MonotonicInstant) { doubtedAt = now }

    /// Starts again after this run found `other` in its row.
    mutating func restart(at now: MonotonicInstant, after other: OtherIncarnation?) {
        self = FormerIncarnationWatch()
        (changeCount, quietSince, metOther) = (2, now, true)
        writer = other
    }

    /// The incarnation that keeps writing the row; nil if the row has been unchanged for at least `span`.
    func living(at now: MonotonicInstant, for span: TimeSpan) -> OtherIncarnation? {
        changeCount > 1 && now - quietSince < span ? writer : nil
    }
}

extension FormerIncarnationWatch: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&wasRead)
        coder.code(&fingerprint, .slots)
        coder.code(&quietSince)
        coder.code(&doubtedAt)
        coder.code(&majorityAt)
        coder.code(&endedAt)
        coder.code(&changeCount)
        coder.code(&metOther)
        coder.code(&isAlone)
        coder.code(&waitsForGuests)
        coder.code(&writer, blank: OtherIncarnation(incarnation: .none, origin: .unknown))
    }
}

extension OtherIncarnation: StateCodable {
    /// Codes incarnation and origin.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&incarnation)
        coder.code(&origin)
    }
}
