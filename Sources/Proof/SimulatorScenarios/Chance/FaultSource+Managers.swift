import LivesetEngine
import PoolModel
import Simulator

/// Faults of managers, hypervisors and VMs.
extension FaultSource {
    mutating func manager(_ host: HostSet, _ fault: ManagerFault, then repair: ManagerFault) {
        act(.manager(fault, host))
        act(.manager(repair, host), after: length())
    }

    mutating func managerFault(_ host: HostSet) {
        if chance.oneIn(2) { return act(.manager(.crashManager, host)) }
        manager(host, .stopManager, then: .continueManager)
    }

    mutating func vmFault(_ host: HostSet) {
        if chance.oneIn(3) { act(.manager(.failStart, host)) }
        act(.manager(chance.oneIn(2) ? .crashVM : .cycleVMs, host))
        disturb(host, within: .seconds(2))
        act(.manager(.cycleByHand, host), after: .seconds(8))
        act(.manager(.stallDisks, host), after: .seconds(14))
        act(.manager(.resumeDisks, host), after: .seconds(24))
    }

    /// Rules come, failback has time to act, and then hosts fail.
    mutating func rules(_ host: HostSet) {
        act(.manager(.addRules, host))
        let calm = span(.seconds(5), .seconds(60))
        for victim in chance.oneIn(3) ? [host, anyHost()] : [host] {
            let delay = calm + span(.zero, timing.certainlyDead)
            fault(.powerOff, victim, after: delay)
            fault(.powerOn, victim, after: delay + timing.certainlyDead + length())
        }
        // WHAT-IF judges only a death that nothing disturbs, which a mix of faults hardly ever has.
        if Set(kinds) == [.rules] { pause(calm + timing.certainlyDead * 4) }
    }

    mutating func hungWrite(_ host: HostSet) {
        let kind = chance.below(4)
        act(.manager(kind < 2 ? .crashInWrite : .hangWrite, host))
        if kind == 2 { act(.manager(.cycleVMs, host)) }
        if kind == 3 { act(.ask(host, .shutDown)) }
        let back = span(.seconds(5), .seconds(90))
        if kind == 3 { surely(.each(.reboot, host), after: back) }
        disturb(host, within: back)
        act(.manager(.completeWrites, host), after: back)
    }

    /// A few commands in a row, which do not wait for the pool.
    mutating func byHand(_ host: HostSet) {
        let victim = chance.oneIn(2) ? host : anyHost()
        switch chance.below(8) {
        case 0: strike(victim, .failStorage, thenMend: .plugStorage)
        case 1: manager(victim, .stopManager, then: .continueManager)
        case 2: manager(victim, .fillDisk, then: .freeDisk)
        case 3:
            act(.ask(victim, .disable))
            act(.enableDisabled, after: .seconds(20) + length())
        case 4: migrationWithoutMaster(host, victim)
        default: break
        }
        if habits.isEmpty { habits = drawHabits() }
        var delay = TimeSpan.zero
        for _ in 0..<2 + chance.below(5) {
            delay = delay + span(.zero, chance.oneIn(2) ? .milliseconds(300) : .seconds(6))
            let place = [host, anyHost(), HostSet(first: hosts)][chance.below(3)]
            act(
                chance.oneIn(6)
                    ? .manager(.startByHand, place) : .byHand(habits[chance.below(habits.count)], place),
                after: delay
            )
        }
        if chance.oneIn(4) {
            let death = span(.zero, delay + .seconds(5))
            fault(.powerOff, host, after: death)
            fault(.powerOn, host, after: death + length())
        } else {
            disturb(host, within: delay + .seconds(5))
        }
        // In a pool that is always broken, most commands find no VM to work on.
        pause(delay)
    }

    /// The pool begins migrations, and perhaps no master sees their end.
    private mutating func migrationWithoutMaster(_ source: HostSet, _ victim: HostSet) {
        act(.manager(.migrateVMs, source))
        let (delay, isDisabled) = (span(.zero, .seconds(3)), chance.oneIn(2))
        act(isDisabled ? .ask(victim, .disable) : .manager(.stopManager, victim), after: delay)
        act(isDisabled ? .enableDisabled : .manager(.continueManager, victim), after: .seconds(20) + length())
    }

    /// The commands of two kinds of work, and two others.
    ///
    /// Commands meet more often if a seed has only a few.
    private mutating func drawHabits() -> [HandAction] {
        let kinds: [[HandAction]] = [
            [.migrate, .migrate, .edit],
            [.migrateOut, .migrateBack, .migrate],
            [.destroy, .migrateOffline, .edit, .undefine],
            [.copyDisk, .defineOld, .destroy],
            [.beginCopy, .copyDisk, .addDisk],
            [.clone, .destroy, .override],
            [.replaceDisk, .forgetSnapshot, .migrate],
        ]
        return (0..<2).flatMap { _ in
            kinds[chance.below(kinds.count)] + [HandAction.allCases[chance.below(HandAction.allCases.count)]]
        }
    }

    mutating func migration(_ host: HostSet) {
        act(.manager(.migrateVMs, host))
        disturb(anyHost(), within: .seconds(6))
    }

    mutating func mirror(_ host: HostSet) {
        act(.manager(.mirrorDisks, host))
        pause(span(.seconds(2), .seconds(25)))
        if chance.oneIn(3) { act(.manager(.migrateVMs, host)) }
        let victim = chance.oneIn(2) ? host : HostSet(bits: 1 << UInt64(chance.below(hosts)))
        let delay = span(.zero, .seconds(6))
        let faults: [ManagerFault] = [.failVolumes, .cutMirrors, .cutMirrors, .hangVolumes, .dropLargeFrames]
        act(.manager(faults[chance.below(faults.count)], victim), after: delay)
        act(.manager(.repairMirrors, victim), after: delay + span(.seconds(1), .seconds(60)))
        if chance.oneIn(2) {
            let death = span(.zero, .seconds(20))
            fault(.powerOff, host, after: death)
            fault(.powerOn, host, after: death + length())
        }
        pause(delay)
    }

    /// The death mostly comes before the checks can know; `CalmPhases` waits for them.
    mutating func brokenStandby(_ host: HostSet) {
        act(.manager(ManagerFault.ofStandbys[chance.below(ManagerFault.ofStandbys.count)], host))
        let (victim, death) = (anyHost(), span(.zero, .seconds(chance.oneIn(2) ? 20 : 110)))
        fault(.powerOff, victim, after: death)
        fault(.powerOn, victim, after: death + length())
        act(.manager(.repairStandby, host), after: death + timing.certainlyDead + length())
    }

    mutating func diskMove(_ host: HostSet) {
        if chance.oneIn(3) { act(.manager(.cycleVMs, host)) }
        let start = span(.zero, .seconds(3))
        act(.manager(.moveDisks, host), after: start)
        let delay = start + span(.zero, .seconds(6))
        switch chance.below(6) {
        case 0: act(.manager(.cancelDiskMoves, host), after: delay)
        case 1: act(.manager(.crashVM, host), after: delay)
        case 2:
            act(.ask(host, .disable), after: delay)
            act(.enableDisabled, after: delay + length())
        case 3:
            fault(.powerOff, host, after: delay)
            fault(.powerOn, host, after: delay + length())
        default: disturb(host, within: start + .seconds(6))
        }
        pause(delay)
    }

    mutating func agentFault(_ host: HostSet) {
        guard settings.hosts.hasFenceAgents else { return }
        let faults: [ManagerFault] = [.hangAgent, .slowAgent, .breakAgent, .repairAgent]
        act(.manager(faults[chance.below(faults.count)], host))
        act(.manager(.repairAgent, host), after: timing.networkTimeout + length())
        switch chance.below(4) {
        case 0: strike(host, .powerOff, thenMend: .powerOn)
        case 1: act(.freeze(host, .all, length()))
        case 2:
            strike(host, .cutStorage, thenMend: .plugStorage)
            strike(host, .silenceNetwork, thenMend: .plugNetwork)
        default: break
        }
    }

    mutating func deathWithLocks(_ host: HostSet) {
        guard settings.hosts.hasNFSLocks || settings.hosts.hasRBDDisks else { return }
        fault(.powerOff, host)
        // Often the host returns just while its locks are being freed.
        fault(.powerOn, host, after: timing.certainlyDead / 2 + length())
    }

    /// In most cases, a second fault strikes while the managers still work on the first one.
    mutating func disturb(_ host: HostSet, within longest: TimeSpan) {
        let delay = span(.zero, longest)
        switch chance.below(5) {
        case 0: act(.manager(.crashManager, host), after: delay)
        case 1: fault(.reboot, host, after: delay)
        case 2: act(.ask(host, .moveMaster(HostIndex(chance.below(hosts)))), after: delay)
        case 3: fault(.crashDaemon, host, after: delay)
        default: act(.manager(.startByHand, HostSet(first: hosts)), after: delay)
        }
    }
}
