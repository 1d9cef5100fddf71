import PoolModel

// A notice shortens the wait for a removal. No lease and no certificate depends on a notice (decision 0151).
extension Engine {
    /// Whether this host's slot and heartbeats give notice ([FAULT-10]).
    var isGoing: Bool { lifecycle == .fencing && fence.reason != .removedFromView && !fence.isSpent }

    /// Records the notice of a peer's newest run, if this host's view has that incarnation as a member.
    mutating func recordNotice(of host: HostIndex) {
        let number = peers[host.row].newest.number
        guard lifecycle == .member, adopted.state == .active, adopted.includes(host, number) else { return }
        peers[host.row].gaveNotice = true
        if mutation.noticeIsProof { peers[host.row].confirmed = number }
    }
}

extension PeerRecord {
    /// The silence after which this peer is unheard: the network timeout Tn, or less after a notice
    /// ([FAULT-10]).
    ///
    /// A peer that got a promise stays heard for Tn, because a clone must be able to see that ([INC-2]).
    func silenceLimit(at now: MonotonicInstant, _ timing: Timing) -> TimeSpan {
        guard gaveNotice, now - promisedAt >= timing.networkTimeout else { return timing.networkTimeout }
        return timing.noticeTimeout
    }

    /// The silence after which this peer's lease is over, or it has given the lease up ([FAULT-1]).
    func removalWait(at now: MonotonicInstant, _ timing: Timing) -> TimeSpan {
        gaveNotice ? silenceLimit(at: now, timing) : max(timing.networkTimeout, slot.grace)
    }
}
