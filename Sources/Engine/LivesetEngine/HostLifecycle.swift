import PoolModel

/// The stage of this daemon run's life cycle.
///
/// The `Engine` holds it, and alone changes it, on its own thread. A new incarnation goes from `surveying`
/// through the cases up to `arming`, and becomes a `member`. A restarted daemon of a member comes through
/// `resuming` instead. Other hosts and operators see the coarser `HostPhase`.
///
/// Each step that must survive a crash has a case of its own, which lasts until the write is confirmed. So a
/// host records its number before it uses it, and is armed before it counts as a member.
enum HostLifecycle: UInt8, BitwiseCopyable, Equatable {
    /// Reading the statefile for the first time; no number yet.
    case surveying
    /// A new number is being written to the incarnation file ([INC-1]).
    case numbering
    /// Waiting for admission ([JOIN-1]), or quarantined.
    case joining
    /// Admitted: *held* is being written to the incarnation file.
    case holding
    /// Admitted and held: the watchdog is being opened.
    case arming
    /// Arming failed or the admission was revoked: *spent* is being written, and a new number follows.
    case renouncing
    /// A restarted daemon of a member: keeps its number, has no view and no lease yet ([LEASE-2]).
    case resuming
    /// Has adopted a view.
    case member
    /// The host was removed at its own request, and records *spent*, writes the tombstone, then disarms
    /// ([LEAVE-1]).
    case departing
    /// The host has left and disarmed.
    case gone
    /// The pool is disabled and this host disarmed ([LEAVE-2]).
    case disabled
    /// Disarmed by the operator's emergency disable ([LEAVE-2]).
    case unguarded
    /// The host is fencing itself.
    case fencing
}

extension HostLifecycle {
    /// Whether [VIEW-5] applies: this run has adopted a view, or an earlier run of this boot may have.
    var isBound: Bool { self == .member || self == .resuming }

    /// Whether the host runs statefile rounds.
    ///
    /// The host runs no round after it has left, or while it writes a new number to its incarnation file.
    var doesRounds: Bool {
        switch self {
        case .gone, .numbering: false
        case .surveying, .joining, .holding, .arming, .renouncing, .resuming, .member, .departing, .disabled,
            .unguarded, .fencing:
            true
        }
    }
}
