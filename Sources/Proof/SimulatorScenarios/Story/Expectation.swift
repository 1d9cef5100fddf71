package import LivesetEngine
package import PoolModel

/// Why a host was stopped by fencing.
package enum FenceReason: Hashable, Sendable {
    /// The host stopped itself, for this reason.
    case own(SelfFenceReason)
    /// Nobody fed the host's watchdog.
    case notFed
}

/// What keeps a host alive that lost its storage.
package enum Lifeline: Equatable, Sendable {
    /// A peer vouches for the host ([LEASE-M]).
    case vouches
    /// All members have lost their storage ([LEASE-A]).
    case allLost
    /// The host is part of a majority ([LEASE-Q]).
    case majority
}

/// Something that has to happen in a run, or must not.
package enum EventClaim: Equatable, Sendable {
    /// Each of these hosts is fenced, and for this reason where one is given.
    case fence(HostSet, FenceReason?)
    /// These hosts are fenced and nobody else.
    case onlyFence(HostSet)
    /// Exactly one of these hosts is fenced, and nobody else.
    case oneFences(HostSet)
    /// Not more hosts than this are fenced.
    case fewFence(Int)
    /// None of these hosts is fenced.
    case spared(HostSet)
    /// Somebody certifies each of these hosts dead, by this clause where one is given.
    case certified(HostSet, CertificateClause?)
    /// Nobody certifies any of these hosts dead.
    case notCertified(HostSet)
    /// Each of these hosts lives on this at some time.
    case livesOn(HostSet, Lifeline)
    /// A hold begins.
    case hold
    /// No hold begins.
    case noHold
    /// Every VM that these hosts lost restarts, on a host of the second set if one is given.
    case restart(HostSet, HostSet?)
    /// No VM of these hosts restarts anywhere.
    case noRestart(HostSet)
    /// This host becomes master.
    case becomesMaster(HostIndex)
}

/// A condition that must hold at an instant.
package enum StateClaim: Equatable, Sendable {
    /// These hosts agree on a view of exactly themselves, one is master, and no other host is in doubt.
    case oneView(HostSet)
    /// Every host is a member with working storage, and one is master ([LIVE-1]).
    case whole
    /// This host acts as master.
    case master(HostIndex)
    /// None of these hosts acts as master.
    case notMaster(HostSet)
    /// Nobody acts as master.
    case noMaster
    /// Each of these hosts counts itself storage-lost, or not.
    case storageLost(HostSet, Bool)
    /// The watchdog of each of these hosts is armed, or not.
    case armed(HostSet, Bool)
    /// Each of these hosts said last that it is in this phase.
    case phase(HostSet, HostPhase)
    /// Each of these hosts waits for this before it joins.
    case waits(HostSet, JoinObstacle)
    /// No daemon of the pool counts any of these hosts as possibly alive.
    case inNoLiveset(HostSet)
    /// Like `inNoLiveset`, except for a host that was lost in a planned restart, whose certainly-dead time D
    /// is longer ([RESTART-2]).
    case inNoLivesetUnlessRestarting(HostSet)
    /// Every protected VM runs somewhere.
    case vmsRun
}

/// An expected outcome of a scenario.
package enum Expectation: Equatable, Sendable {
    /// This happens within the period, or does not.
    case event(EventClaim, Period)
    /// The condition holds at the instant.
    case state(StateClaim, Instant)

    /// The latest instant that it names; zero when it names none.
    var latest: TimeSpan {
        switch self {
        case .event(_, let period): period.latest
        case .state(_, let instant): instant.latest
        }
    }

    /// The expectation without its time, which shrinking does not change.
    package var kind: String {
        switch self {
        case .event(let claim, _):
            return ExpectationSentences.all.text(of: .event(claim, .ever))
        case .state(let claim, _):
            let text = ExpectationSentences.all.text(of: .state(claim, .end))
            return String(text.dropLast(Instant.end.text.count + 1))
        }
    }

    /// The text in scenario syntax.
    package var text: String { ExpectationSentences.all.text(of: self) }
}
