import PoolModel

/// The latest time at which each other host Q may have made a promise to removed host B ([DEAD-1] (c)).
///
/// The term for (Q, B) is the time when the certifier P first saw a slot of Q in an epoch without B, minus
/// the age stated in that slot. It is kept from B's removal until its next admission.
struct DepartureBook: Sendable {
    private let hostCount: Int
    var terms: [MonotonicInstant]

    /// Marks a host that was not yet seen in an epoch that leaves B out.
    private static let unseen = MonotonicInstant.distantFuture

    init(hostCount: Int) {
        self.hostCount = hostCount
        terms = Array(repeating: DepartureBook.unseen, count: hostCount * hostCount)
    }

    /// Resets the terms for a newly removed host, because the others' promises to it are unknown.
    mutating func forget(_ removed: HostIndex) {
        for other in 0..<hostCount { terms[other * hostCount + removed.row] = DepartureBook.unseen }
    }

    /// Records what the slot of `other` states about `removed`; only the first such slot counts.
    mutating func record(
        _ other: HostIndex,
        _ record: PeerRecord,
        removed: HostIndex,
        removedIn: Epoch,
        _ mutation: Mutation = Mutation()
    ) {
        let index = other.row * hostCount + removed.row
        guard terms[index] == DepartureBook.unseen else { return }
        guard record.slot.epoch >= removedIn || mutation.departureUnseen else { return }
        guard record.verdict == .valid, record.isSlotCurrent else { return }
        guard record.slot.incarnation.number == record.newest.number else { return }
        terms[index] = record.slot.grantAges[removed].span.map { record.seenAt - $0 } ?? .distantPast
    }

    /// Whether the slot of `other` was seen in an epoch that leaves `removed` out.
    func isNoted(_ other: HostIndex, removed: HostIndex) -> Bool {
        terms[other.row * hostCount + removed.row] != DepartureBook.unseen
    }

    /// What `other` contributes to the evidence time E of `removed`.
    func term(_ other: HostIndex, _ record: PeerRecord, removed: HostIndex, fallbackGrace: TimeSpan)
        -> MonotonicInstant
    {
        let noted = terms[other.row * hostCount + removed.row]
        if noted != DepartureBook.unseen { return noted }
        guard record.wasRead else { return .distantFuture }
        // A joining run cannot promise anything before a view admits it. The host's former run ended before
        // this run was first seen (decision 0003).
        if record.verdict == .valid && record.slot.phase == .joining && record.isSlotCurrent {
            return record.joiningSince
        }
        if record.verdict == .valid && record.slot.phase == .empty { return .distantPast }
        let grace = record.largestG > .zero ? record.largestG : fallbackGrace
        return record.seenAt + grace * Timing.clockStretch
    }
}

extension DepartureBook: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        for index in terms.indices { coder.code(&terms[index]) }
    }
}

/// Certifies hosts dead (section 7).
struct CertificateRule {
    /// The certifier's own history.
    struct Certifier: BitwiseCopyable {
        /// When this run started.
        var startedAt = MonotonicInstant.distantPast
        /// When this run adopted its first view.
        var adoptedFirstAt = MonotonicInstant.distantPast
        /// When statefile rounds last resumed after a gap longer than the storage timeout.
        var gapEndedAt = MonotonicInstant.distantPast
    }

    /// The clauses that need no waiting: [DEAD-2..5].
    @inline(__always)
    static func immediate(
        _ record: PeerRecord,
        number: IncarnationNumber,
        _ mutation: Mutation = Mutation()
    ) -> CertificateClause? {
        if mutation.tombstoneOfAnotherIncarnation, record.tombstone.number != .none { return .tombstone }
        if record.tombstone.number == number && record.tombstone.nonce == record.newest.nonce
            && record.newest.number == number
        {
            return .tombstone
        }
        if record.onlyIncarnation > number { return .newBoot }
        if record.confirmed == number && number != .none { return record.confirmedBy }
        return nil
    }

    /// The evidence time E of [DEAD-1], from which the wait for a death certificate counts.
    static func evidence(
        against host: HostIndex,
        peers: [PeerRecord],
        own: HostIndex,
        departures: DepartureBook,
        certifier: Certifier,
        pathMayRepeatWrites: Bool,
        largestD: TimeSpan,
        _ mutation: Mutation = Mutation()
    ) -> MonotonicInstant {
        let record = peers[host.row]
        var evidence = record.seenAt
        if !mutation.gapIgnored { evidence = max(evidence, certifier.gapEndedAt) }
        if !mutation.ownPromiseIgnored { evidence = max(evidence, record.promisedAt) }
        if !mutation.certifierStartIgnored { evidence = max(evidence, certifier.startedAt) }
        if !mutation.certifierAdoptionIgnored { evidence = max(evidence, certifier.adoptedFirstAt) }
        if mutation.vouchersIgnored { return evidence }
        if pathMayRepeatWrites && !mutation.repeatsIgnored {
            evidence = max(evidence, record.removalLearntAt)
        }
        for row in peers.indices where row != own.row && row != host.row {
            let other = HostIndex(row)
            evidence = max(
                evidence,
                departures.term(other, peers[row], removed: host, fallbackGrace: largestD)
            )
        }
        return evidence
    }

    /// Whether a read issued at `readIssuedAt` proves the death, because `bound` has passed since `evidence`.
    static func isProven(evidence: MonotonicInstant, bound: TimeSpan, readIssuedAt: MonotonicInstant) -> Bool
    {
        evidence < .distantFuture && readIssuedAt >= evidence + bound
    }

    /// The certainly-dead time D of a removed host.
    ///
    /// This is the largest D that its incarnation was seen to publish, or the header's if its slot is
    /// invalid.
    static func bound(_ record: PeerRecord, number: IncarnationNumber, largestD: TimeSpan) -> TimeSpan {
        guard record.newest.number == number, record.largestD > .zero, record.verdict == .valid else {
            return largestD
        }
        return record.largestD
    }
}
