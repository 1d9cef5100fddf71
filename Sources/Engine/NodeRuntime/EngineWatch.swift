import LivesetEngine
public import PoolModel

/// When this host saw each step of another host's loss, on its own clock.
public struct HostLoss: BitwiseCopyable, Sendable {
    /// The lost incarnation; `none` if this run has seen no loss of the host.
    public var number = IncarnationNumber.none
    /// The view that removed the host.
    public var removedIn = Epoch.zero
    /// The host's last sign of life on the channel that failed.
    public var lastSignAt = MonotonicInstant.distantPast
    /// When the lost incarnation last sent a heartbeat that echoed this run; `distantPast` without one.
    public var lastHeardAt = MonotonicInstant.distantPast
    /// When this host noticed the silence.
    public var noticedAt = MonotonicInstant.distantPast
    /// When this host adopted the view without the lost host.
    public var removedAt = MonotonicInstant.distantPast
    /// When this host knew that the lost host was dead; `distantFuture` until then.
    public var certifiedAt = MonotonicInstant.distantFuture
    /// The host's next incarnation was heard in the same boot: it has withdrawn, and was never off
    /// ([LEAVE-5]).
    public var hasStayedUp = false
    /// Why the view left the host out; nil if the host's next incarnation has replaced the lost incarnation.
    public var removal: RemovalReason?
    /// Why the host has fenced itself, if one of its last heartbeats said so.
    public var fence: SelfFenceReason?
    /// When the first such heartbeat came; `distantFuture` without one.
    public var fencedAt = MonotonicInstant.distantFuture
    /// The last change of the lost host's slot, if its heartbeats went on afterwards; `distantFuture`
    /// otherwise.
    public var storageLostAt = MonotonicInstant.distantFuture

    /// No loss.
    public init() {}
}

/// What the engine loop measures for operators.
///
/// No decision depends on it.
public struct EngineFigures: BitwiseCopyable, Sendable {
    /// For each network: how much later than one heartbeat interval each heartbeat followed the one before.
    public var heartbeatDelays = InlineArray<4, LatencyHistogram>(repeating: LatencyHistogram())
    /// The least lease that was left at a renewal in this run; `forever` before the second renewal.
    public var lowestLease = TimeSpan.forever
    /// The least lease at a renewal in the last one to two minutes.
    public var recentLowestLease = TimeSpan.forever
    /// The newest loss of each host.
    ///
    /// A clean leave is not a loss.
    public var losses = PerHost(repeating: HostLoss())
    /// For each network: the peers from which about a tenth or more of the heartbeats are lost.
    public var lossyPeers = InlineArray<4, HostSet>(repeating: HostSet())

    /// Creates figures at zero.
    public init() {}
}

/// Derives `EngineFigures` from the heartbeats and orders that pass the engine loop.
///
/// This type reads no clock and does not allocate.
struct EngineWatch {
    private struct Silence: BitwiseCopyable {
        var lastSignAt: MonotonicInstant
        var noticedAt: MonotonicInstant
    }
    private struct Peer: BitwiseCopyable {
        var heardAs = Incarnation.none
        /// When the incarnation `heardAs` was first heard.
        var heardSince = MonotonicInstant.distantFuture
        var unheard: Silence?
        var stale: Silence?
        /// The peer's number in the adopted view; `none` unless it is a member.
        var memberNumber = IncarnationNumber.none
        /// The last heartbeat that echoed this run, of an incarnation while it was a member.
        var memberHeardAt = MonotonicInstant.distantPast
        /// The peer's newest incarnation that another one has followed in the same boot.
        var outlived = IncarnationNumber.none
        /// The peer's newest incarnation that has said that it fences itself.
        var fence: (number: IncarnationNumber, reason: SelfFenceReason, at: MonotonicInstant)?
        /// For each network, the peer's newest sequence, and which of the last 64 heartbeats came after a
        /// gap.
        var arrivals = InlineArray<4, (sequence: UInt64, gaps: UInt64)>(repeating: (0, 0))
    }

    private(set) var figures = EngineFigures()
    /// Why this host fences itself; nil while it does not.
    private(set) var ownFence: SelfFenceReason?
    private var peers = PerHost(repeating: Peer())
    private var leaseEnd: MonotonicInstant?
    private var lowestOfMinute = TimeSpan.forever
    private var nextMinute = MonotonicInstant.distantPast

    /// Notes who sent a heartbeat.
    ///
    /// The pause between two runs of a daemon is not a delay.
    mutating func heard(_ host: HostIndex, as incarnation: Incarnation, now: MonotonicInstant) {
        let former = peers[host].heardAs
        guard former != incarnation else { return }
        if former.boot == incarnation.boot, former.number != .none, former.number != incarnation.number {
            peers[host].outlived = former.number
            if figures.losses[host].number == former.number { figures.losses[host].hasStayedUp = true }
        }
        (peers[host].heardAs, peers[host].heardSince) = (incarnation, now)
        peers[host].arrivals = InlineArray(repeating: (0, 0))
    }

    /// Notes a heartbeat that echoes this run.
    mutating func answered(by host: HostIndex, as number: IncarnationNumber, at sentAt: MonotonicInstant) {
        guard number != .none, number == peers[host].memberNumber else { return }
        peers[host].memberHeardAt = max(peers[host].memberHeardAt, sentAt)
    }

    mutating func heard(_ host: HostIndex, fencing reason: SelfFenceReason, now: MonotonicInstant) {
        let number = peers[host].heardAs.number
        if peers[host].fence?.number != number { peers[host].fence = (number, reason, now) }
        recordFence(of: host)
    }

    private mutating func recordFence(of host: HostIndex) {
        guard let fence = peers[host].fence, fence.number == figures.losses[host].number else { return }
        (figures.losses[host].fence, figures.losses[host].fencedAt) = (fence.reason, fence.at)
    }

    /// Counts gaps and not their lengths, so that one outage does not look like a bad link.
    mutating func heard(_ host: HostIndex, over network: Int, sequence: UInt64) {
        let former = peers[host].arrivals[network]
        guard sequence > former.sequence else { return }
        let gaps = former.gaps << 1 | (former.sequence > 0 && sequence > former.sequence + 1 ? 1 : 0)
        peers[host].arrivals[network] = (sequence, gaps)
        if gaps.nonzeroBitCount >= 7 { figures.lossyPeers[network].insert(host) }
        if gaps & 0xFFFF_FFFF == 0 { figures.lossyPeers[network] = figures.lossyPeers[network].without(host) }
    }

    /// Counts the delay of a heartbeat; the one before it came over the same network at `former`.
    mutating func heard(
        _ host: HostIndex,
        over network: Int,
        former: MonotonicInstant,
        interval: TimeSpan,
        now: MonotonicInstant
    ) {
        guard former >= peers[host].heardSince else { return }
        figures.heartbeatDelays[network].add(now - former - interval)
    }

    mutating func observe(_ order: Order, now: MonotonicInstant) {
        switch order {
        case .renewLease(let end): renewed(until: end, now: now)
        case .disarm: disarmed()
        case .announce(let announcement): observe(announcement, now: now)
        case .selfFence(let reason): ownFence = reason
        case .permitIsolation, .keepGateOpen, .broadcastHeartbeat, .startRound, .persist, .openWatchdog,
            .fire:
            break
        }
    }

    private mutating func renewed(until end: MonotonicInstant, now: MonotonicInstant) {
        defer { leaseEnd = end }
        guard let leaseEnd else { return }
        if now >= nextMinute {
            (figures.recentLowestLease, lowestOfMinute) = (lowestOfMinute, .forever)
            nextMinute = now + .milliseconds(60_000)
        }
        let left = leaseEnd - now
        lowestOfMinute = min(lowestOfMinute, left)
        figures.recentLowestLease = min(figures.recentLowestLease, left)
        figures.lowestLease = min(figures.lowestLease, left)
    }

    /// Notes a disarm; a disarmed host needs no lease, so the time until its next lease does not count.
    private mutating func disarmed() {
        (leaseEnd, lowestOfMinute, figures.recentLowestLease) = (nil, .forever, .forever)
    }

    private mutating func observe(_ announcement: Announcement, now: MonotonicInstant) {
        if case .peerUnheard(let host, let last) = announcement {
            peers[host].unheard = Silence(lastSignAt: last, noticedAt: now)
        } else if case .peerSlotStale(let host, let last) = announcement {
            peers[host].stale = Silence(lastSignAt: last, noticedAt: now)
        } else if case .peerHeard(let host) = announcement {
            peers[host].unheard = nil
        } else if case .peerSlotFresh(let host) = announcement {
            peers[host].stale = nil
        } else if case .certified(let certificate) = announcement {
            if figures.losses[certificate.host].number == certificate.number {
                certify(certificate.host, now)
            }
        } else if case .viewAdopted(let view) = announcement {
            for row in 0..<HostIndex.limit {
                advance(HostIndex(row), view.entries[HostIndex(row)], in: view.epoch, now)
                // While high availability is off, a host may end or take a new number as it likes.
                if view.state == .disabled { peers[HostIndex(row)].memberNumber = .none }
            }
        }
    }

    private mutating func certify(_ host: HostIndex, _ now: MonotonicInstant) {
        figures.losses[host].certifiedAt = min(figures.losses[host].certifiedAt, now)
    }

    private mutating func advance(
        _ host: HostIndex,
        _ entry: ViewEntry,
        in epoch: Epoch,
        _ now: MonotonicInstant
    ) {
        let former = peers[host].memberNumber
        peers[host].memberNumber = entry.standing == .member ? entry.number : .none
        let hasLeft = entry.standing != .member && entry.reason == .left
        if former != .none, former != peers[host].memberNumber, !hasLeft {
            let silence = cause(peers[host]) ?? Silence(lastSignAt: now, noticedAt: now)
            var loss = HostLoss()
            (loss.number, loss.removedIn, loss.removedAt) = (former, epoch, now)
            (loss.lastSignAt, loss.noticedAt) = (silence.lastSignAt, silence.noticedAt)
            loss.lastHeardAt = peers[host].memberHeardAt
            loss.hasStayedUp = peers[host].outlived == former
            loss.removal = entry.standing == .member ? nil : entry.reason
            if let stale = peers[host].stale, peers[host].unheard?.lastSignAt ?? now > stale.noticedAt {
                loss.storageLostAt = stale.lastSignAt
            }
            figures.losses[host] = loss
            recordFence(of: host)
        }
        // A view that no longer carries the incarnation proves its death as well ([SAFE-1]).
        if entry.standing == .absent || entry.number != figures.losses[host].number { certify(host, now) }
    }

    /// The silence that led to the removal: the network's, unless the host lived on without its network.
    private func cause(_ peer: Peer) -> Silence? {
        guard let unheard = peer.unheard else { return peer.stale }
        guard let stale = peer.stale, stale.lastSignAt > unheard.noticedAt else { return unheard }
        return stale
    }
}
