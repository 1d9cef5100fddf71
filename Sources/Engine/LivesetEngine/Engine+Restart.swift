import PoolModel

/// How far this host has prepared a restart of its daemon.
enum RestartStage: UInt8, BitwiseCopyable {
    /// The watchdog has its usual timeout, or is not open.
    case none
    /// The adopted view marked nobody, and this host asks for the restart mark.
    case asked
    /// A view marks this host, and the long timeout is being set.
    case lengthening
    /// The watchdog may have the long timeout.
    case long
    /// The restart was called off, and the usual timeout is being set.
    case shortening
}

// A planned restart of the daemon ([RESTART-1] to [RESTART-3], decision 0230).
extension Engine {

    /// What a restart's long watchdog timeout adds to the certainly-dead time D.
    ///
    /// This is twice the allowance, and a second for a longer feed period.
    var restartTerm: TimeSpan {
        mutation.restartNotInD ? .zero : (settings.restartAllowance * 2 + .seconds(1)) * Timing.clockStretch
    }

    private func restartTerm(of host: HostIndex) -> TimeSpan {
        known.restarting == host || adopted.restarting == host ? restartTerm : .zero
    }

    /// The certainly-dead time D of the incarnation that `entry` names, as far as this host has seen it
    /// ([RESTART-2], [GATE-4]).
    func certainlyDead(_ host: HostIndex, _ entry: ViewEntry) -> TimeSpan {
        let usual = CertificateRule.bound(peers[host.row], number: entry.number, largestD: settings.largestD)
        guard hasGatedBound(host, entry) else { return usual + restartTerm(of: host) }
        let gated =
            timing.certainlyDead(isGated: true) - (mutation.gatedDeadEarly ? timing.roundInterval : .zero)
        return min(usual, gated) + restartTerm(of: host)
    }

    /// The largest certainly-dead time D that any incarnation of `host` can have.
    func largestD(of host: HostIndex) -> TimeSpan { settings.largestD + restartTerm(of: host) }

    /// Whether `host` writes no slot, and its restart may still be under way.
    func isAwayForRestart(_ host: HostIndex, at now: MonotonicInstant) -> Bool {
        adopted.restarting == host && !isStorageLive(host, at: now) && !peers[host.row].gaveNotice
            && stillness(of: host, at: now) < timing.grace + settings.restartAllowance
    }

    private var canMark: Bool { lifecycle == .member && adopted.state == .active }

    /// Whether the daemon may exit for the restart that was requested.
    ///
    /// While the pool is being enabled, the restart gets only the usual watchdog timeout W.
    func mayRestart(at now: MonotonicInstant) -> Bool {
        guard wantsRestart else { return false }
        // A run without a lease may exit at once, because the restart loses nothing.
        guard lease.hasStarted, lifecycle.isBound || watchdog != .closed else { return true }
        return isStorageLive(at: now) && (!canMark || restart == .long && proposer.stage == .idle)
    }

    /// Asks for the restart mark, and changes the watchdog's timeout while a view has that mark.
    mutating func advanceRestart(now: MonotonicInstant, into orders: inout Orders) {
        guard wantsRestart || restart != .none, canMark, watchdog.isOpen else { return }
        switch restart {
        case .none:
            // Only a new mark counts, because this host may already have proposed to clear an older one.
            if canDecide(now: now), adopted.restarting != own { restart = .asked }
        case .asked where !wantsRestart:
            restart = .none
        case .asked:
            guard adopted.restarting == own || mutation.restartUnmarked, lease.until > now else { return }
            mark(.restart1Lengthened)
            restart = .lengthening
            orders.append(.openWatchdog(timeout: timing.watchdog + settings.restartAllowance))
        case .long:
            guard !wantsRestart, lease.until > now, now >= nextArmingAt else { return }
            mark(.restart3CalledOff)
            restart = .shortening
            orders.append(.openWatchdog(timeout: settings.timing.watchdog))
        case .lengthening, .shortening:
            break
        }
    }

    /// Takes the device's answer to a change of its timeout; after a refusal the old timeout stays.
    mutating func timeoutChanged(_ outcome: WatchdogOutcome, now: MonotonicInstant) {
        guard restart == .lengthening || restart == .shortening else { return }
        if restart == .shortening {
            if case .opened(let readBack) = outcome, readBack <= timing.watchdog { return restart = .none }
            nextArmingAt = now + timing.grace
        }
        restart = .long
    }

    /// Sets or clears this host's restart mark in the next view, and returns whether it did.
    mutating func markRestart(in view: inout View) -> Bool {
        dropMarkOfTheDead(in: &view)
        guard view.state == .active, watchdog.isOpen else { return false }
        if restart == .asked, view.restarting == nil {
            view.restarting = own
        } else if view.restarting == own, restart == .none || restart == .long && mutation.markClearedEarly {
            mark(.restart3Cleared)
            view.restarting = nil
        } else {
            if restart == .asked, view.restarting != own { mark(.restart1Waits) }
            return false
        }
        return true
    }

    /// Clears the restart mark once the incarnation that it is for has ended.
    func dropMarkOfTheDead(in view: inout View) {
        guard let host = view.restarting else { return }
        let entry = view.entries[host]
        if entry.standing == .absent || entry.number != known.entries[host].number { view.restarting = nil }
    }
}
