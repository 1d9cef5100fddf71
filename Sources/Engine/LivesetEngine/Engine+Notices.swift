public import PoolModel

/// How a peer made known that it may stop at any moment ([FAULT-10]).
public enum NoticeKind: UInt8, BitwiseCopyable, Sendable {
    /// Its daemon said so: it fences itself, or its power button was pressed.
    case going = 1
    /// Its kernel reported a panic or an oops.
    case panic = 2
}

/// What this host has to give notice of.
struct OwnNotice: BitwiseCopyable {
    /// Until when the power may go because of a pressed button.
    var buttonUntil = MonotonicInstant.distantPast
    /// No port below any heartbeat network has a carrier.
    var hasNoLinks = false
}

extension OwnNotice: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&buttonUntil)
        coder.code(&hasNoLinks)
    }
}

// Notices shorten the wait for a removal. No lease and no certificate depends on one
// (docs/decisions/0151).
extension Engine {
    /// The newest daemon run of `host` that this engine knows.
    public func newestRun(of host: HostIndex) -> RunNonce { peers[host.row].newest.nonce }

    /// Whether this host's slot and heartbeats give notice ([FAULT-10]).
    ///
    /// After a button, the host may well live on. Without storage only its heartbeats would show that.
    func isGoing(at now: MonotonicInstant) -> Bool {
        if life == .fencing { return fence.reason != .removedFromView && !fence.isSpent }
        return now < notice.buttonUntil && life == .member && isStorageLive(at: now)
    }

    /// Records the notice of a peer's newest run, if this host's view has that life as a member.
    mutating func takeNotice(_ kind: NoticeKind, of host: HostIndex, now: MonotonicInstant) {
        let number = peers[host.row].newest.number
        guard life == .member, adopted.state == .active, adopted.includes(host, number) else { return }
        (peers[host.row].notice, peers[host.row].noticeAt) = (kind, now)
        if mutation.noticeIsProof { peers[host.row].confirmed = number }
    }

    /// Cancels a peer's notice if the sign of life that was just seen cannot be older than the notice.
    ///
    /// A tombstone ends it as well, because it says more.
    mutating func reviewNotice(of host: HostIndex, saying phase: HostPhase, now: MonotonicInstant) {
        guard peers[host.row].notice != nil, !mutation.noticeNeverEnds else { return }
        guard phase.isTombstone || now - peers[host.row].noticeAt > timing.noticeLife else { return }
        peers[host.row].notice = nil
    }
}

extension PeerRecord {
    /// The silence after which this peer is unheard: Tn, or less after a notice ([FAULT-10]).
    ///
    /// A peer that got a promise stays heard for Tn, because a clone must be able to see that ([INC-2]).
    func silenceLimit(at now: MonotonicInstant, _ timing: Timing) -> TimeSpan {
        guard notice != nil, now - promisedAt >= timing.networkTimeout else { return timing.networkTimeout }
        return timing.noticeTimeout
    }
}
