package import DaemonAPI

/// Decides when a host may take a unit's reservation, and when it may give one up.
///
/// The danger is a removed host A that does not know of its removal yet. After the master has shut A out, the
/// unit must stay reserved until A is certified dead, and A must never take it back.
package struct ReservationRule: Sendable {
    /// Why this host looks at a unit.
    package enum Occasion: Sendable {
        case start
        /// The VM starts before its former host is certified dead.
        case earlyStart
        /// The VM has migrated here, and its source has reported that its own copy is gone.
        case arrival
        /// The VM runs here.
        case upkeep
    }

    package enum Verdict: Equatable, Sendable {
        case take
        /// The guest goes on without a reservation.
        case leave
        case wait
    }

    private let lives: IncarnationsReport
    /// The key of this host's present life.
    package let own: ReservationKey

    /// Nil if the report does not list this host.
    package init?(_ lives: IncarnationsReport) {
        guard let host = lives.hosts.first(where: { $0.name == lives.own }) else { return nil }
        (self.lives, own) = (lives, ReservationKey(row: host.row, number: host.number))
    }

    /// Whether no removed host awaits its certificate.
    ///
    /// Only then may a unit become free.
    package var isSettled: Bool {
        !lives.isActive
            || !lives.hosts.contains {
                !$0.isMember && !$0.isCertified && $0.reason != nil && $0.reason != .left
            }
    }

    /// Whether this host looks for what dead lives have left on the units of VMs that it does not run.
    ///
    /// Two hosts do, because LIO does not let a host preempt its own former session.
    package var sweeps: Bool { lives.hosts.filter(\.isMember).prefix(2).contains { $0.row == own.row } }

    /// What to do about a unit whose reservation `holder` has.
    ///
    /// `canHold` is false if this host cannot keep a reservation, and can only remove one. `hasWaited` means
    /// that this start has seen the same holder for D. A removed host does not live that long.
    package func verdict(holder: UInt64?, _ occasion: Occasion, wants: Bool, canHold: Bool, hasWaited: Bool)
        -> Verdict
    {
        guard let key = holder.flatMap(ReservationKey.init) else {
            // The old copy was shut out by a reservation that is gone.
            if occasion == .earlyStart, !isSettled { return .wait }
            return holder == nil && wants && canHold ? .take : .leave
        }
        guard let host = lives.hosts.first(where: { $0.row == key.row }) else { return .take }
        let isOver = host.number > key.number || host.number == key.number && host.isCertified
        if isOver || hasWaited && isSettled { return .take }
        guard canHold || isSettled else { return .wait }
        if key.isBarrier {
            return key.row != own.row && !host.isMember && canHold && occasion != .upkeep ? .take : .wait
        }
        if key.row == own.row || occasion == .arrival { return .take }
        // An early start that failed on a member has left its reservation, so that the old copy stays out.
        return occasion == .earlyStart && host.isMember && !isSettled ? .take : .wait
    }

    /// Who has a key, in words.
    package func name(of holder: UInt64?) -> String {
        guard let holder else { return "nobody" }
        guard let key = ReservationKey(rawValue: holder),
            let host = lives.hosts.first(where: { $0.row == key.row })
        else { return "the key " + ReservationKey.text(holder) }
        return key.isBarrier ? "a master that shuts \(host.name) out" : host.name
    }
}
