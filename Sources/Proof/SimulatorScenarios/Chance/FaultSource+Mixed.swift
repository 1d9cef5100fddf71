import LivesetEngine
import PoolModel
import Simulator

/// The faults that only mixed worlds have.
extension FaultSource {
    mutating func change(_ host: HostSet) {
        let other = anyHost()
        guard let subject = other.first else { return }
        guard other != host, chance.oneIn(3) else {
            act(.changePool(request: setting(of: subject), on: host))
            return disturb(anyHost(), within: timing.grace)
        }
        // The pool refuses to give up a host that may be alive, so some of these requests come too early.
        let leaves = chance.oneIn(3)
        let delay = span(.zero, leaves ? timing.grace * 2 : timing.certainlyDead * 2)
        if leaves { act(.manager(.beginMaintenance, other)) } else { fault(.powerOff, other) }
        if leaves { act(.ask(other, .leave)) }
        act(
            .changePool(request: chance.oneIn(2) ? .remove(subject) : .replace(subject), on: host),
            after: delay
        )
        // A removed host that comes back must stay out.
        fault(.powerOn, other, after: delay + length())
    }

    /// A change that takes no host out.
    mutating func setting(of host: HostIndex) -> PoolRequest {
        switch chance.below(6) {
        case 0: .add
        case 1: .moveAddress(host)
        case 2: .profile([.fast, .fast, .standard, .standard, .conservative][chance.below(5)])
        case 3: .majorityLease(.seconds([0, 30, 120, 300][chance.below(4)]))
        case 4: .rotateKey
        default: .rotateHostKey
        }
    }

    mutating func lostStatefile(_ host: HostSet) {
        var delay = span(.zero, timing.certainlyDead)
        if chance.oneIn(3) {
            act(.copyStatefile)
            act(.changePool(request: .rotateKey, on: host))
            act(.statefile(.restoreCold), after: delay)
            fault(.powerOn, HostNames.all, after: delay + timing.roundInterval)
        } else {
            act(.statefile(.lose))
            if chance.oneIn(4) { act(.statefile(.find), after: length() * 2) }
        }
        for _ in 0..<chance.below(3) {
            delay = delay + span(timing.roundInterval, timing.certainlyDead)
            act(.statefile(chance.oneIn(4) ? .recoverHalf : .recover), after: delay)
        }
    }

    /// The pool is recovered without `absent`, and changes its keys before that host returns.
    mutating func missedRecovery(_ absent: HostSet) {
        fault(.powerOff, absent)
        act(.statefile(.lose))
        var delay = timing.storageTimeout + span(.zero, timing.certainlyDead)
        act(.statefile(.recover), after: delay)
        for _ in 0..<1 + chance.below(2) {
            delay = delay + span(.seconds(5), .seconds(15))
            act(
                .changePool(request: chance.oneIn(2) ? .rotateKey : .rotateHostKey, on: anyHost()),
                after: delay
            )
        }
        fault(.powerOn, absent, after: delay + span(.zero, .seconds(10)))
    }

    mutating func movedStatefile() {
        // The delay lets the move meet the next fault.
        let delay = span(.zero, timing.certainlyDead)
        act(.statefile(chance.oneIn(4) ? .moveHalf : .move), after: delay)
        if chance.oneIn(2) { act(.statefile(.move), after: delay + length()) }
    }

    mutating func portal(_ host: HostSet) {
        let (number, struck) = (
            1 + chance.below(settings.storage.portals), chance.oneIn(2) ? HostNames.all : host
        )
        act(.portal(number, isCut: true, struck))
        act(.portal(number, isCut: false, struck), after: length() * 2)
    }

    mutating func wholeArray() {
        let all = HostNames.all
        switch chance.below(6) {
        case 0, 1: strike(all, .failStorage, thenMend: .plugStorage)
        case 2:
            fault(.cutStorage, all)
            fault(.plugStorage, all, after: min(settings.majorityLease, timing.certainlyDead * 2) + length())
        default:
            // Another controller takes over: I/O hangs for a moment, and no session survives.
            let back = span(.zero, timing.storageTimeout)
            fault(.cutStorage, all)
            fault(.loseSession, all, after: back)
            fault(.plugStorage, all, after: back)
        }
    }
}

extension Act {
    /// The act as its sentence reads; a new machine asks no host.
    static func changePool(request: PoolRequest, on host: HostSet) -> Act {
        switch request {
        case .add, .replace: .changePool(HostSet(), request)
        case .remove, .moveAddress, .profile, .majorityLease, .rotateKey, .rotateHostKey:
            .changePool(host, request)
        }
    }
}
