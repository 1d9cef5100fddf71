import LivesetEngine
import PoolModel
import Simulator

/// Faults of a host's parts, of single I/O and single datagrams.
extension FaultSource {
    // MARK: Storage

    mutating func storageMishap(_ host: HostSet) {
        let mishaps: [HostFault] = [.loseSession, .tearWrite, .failWrite, .failRead]
        for _ in 0...chance.below(4) {
            fault(mishaps[chance.below(mishaps.count)], host, after: span(.zero, timing.storageTimeout))
        }
    }

    mutating func poorArray() {
        let length = length()
        if chance.oneIn(2) {
            act(.change(.make("storage-fails {chance}", .number(UInt64(2 + chance.below(12))))))
            let usual = UInt64(settings.storage.failsOneIn)
            surely(.change(.make("storage-fails {chance}", .number(usual))), after: length)
        } else {
            let template = "storage-latency {span} to {span}"
            let slow = span(timing.ioDeadline / 8, timing.ioDeadline)
            act(.change(.make(template, .span(.milliseconds(1)), .span(slow))))
            let usual = settings.storage.latency
            let mended = Setting.make(template, .span(usual.lowerBound), .span(usual.upperBound))
            surely(.change(mended), after: length)
        }
    }

    mutating func stallingDeath(_ host: HostSet) {
        let victims = chance.oneIn(4) ? host.union(anyHost()) : host
        let stall = span(.seconds(5), .seconds(110))
        act(
            .stallingDeath(
                victims,
                length: stall,
                spread: chance.oneIn(4) ? .zero : span(.zero, timing.grace * 2)
            )
        )
        fault(.powerOn, victims, after: chance.oneIn(2) ? length() : stall + length())
    }

    /// About half of the hosts are cut off, one shortly after another, so that the view may shrink in steps.
    mutating func island() {
        var inside = HostSet()
        while inside.count < min(hosts, hosts / 2 + chance.below(3)) { inside = inside.union(anyHost()) }
        let outside = HostSet(first: hosts).subtracting(inside)
        guard !outside.isEmpty else { return }
        let back = length() + (chance.oneIn(2) ? settings.majorityLease : timing.certainlyDead * 2)
        for host in inside {
            let delay = chance.oneIn(2) ? .zero : span(.zero, timing.networkTimeout)
            fault(.cutStorage, HostSet(host), after: delay)
            act(.link(.split, HostSet(host), outside), after: delay)
        }
        guard !inside.isEmpty else { return }
        fault(.plugStorage, inside, after: back)
        act(.link(.join, inside, outside), after: chance.oneIn(2) ? back : length())
    }

    // MARK: Networks

    mutating func oneNetwork(_ host: HostSet) {
        let network = 1 + chance.below(settings.network.count)
        let length = length()
        if chance.oneIn(3), let peer = peer(of: host) {
            act(.linkOnNetwork(network, isCut: true, from: host, to: peer))
            return act(.linkOnNetwork(network, isCut: false, from: host, to: peer), after: length)
        }
        let struck = chance.oneIn(3) ? HostNames.all : host
        act(.network(chance.oneIn(2) ? .cut : .silence, network, struck))
        act(.network(.plug, network, struck), after: length)
    }

    mutating func clog(_ host: HostSet) {
        if chance.oneIn(2) {
            let struck = chance.oneIn(4) ? HostNames.all : host
            return strike(struck, .clogNetwork, thenMend: .unclogNetwork)
        }
        guard let peer = peer(of: host) else { return }
        act(.link(.clog, host, peer))
        act(.link(.unclog, host, peer), after: length())
    }

    mutating func datagrams(to host: HostSet) {
        guard let peer = peer(of: host), let sender = peer.first else { return }
        for _ in 0...chance.below(6) {
            let delay = span(.zero, timing.networkTimeout)
            switch chance.below(3) {
            case 0: act(.corrupt(1 + chance.below(8), from: peer, to: host), after: delay)
            case 1:
                let forgeries = Forgery.allCases
                act(.forge(forgeries[chance.below(forgeries.count)], to: host, as: sender), after: delay)
            default: act(.replay(1 + chance.below(8), to: host, of: sender), after: delay)
            }
        }
    }

    mutating func poorNetwork() {
        let length = length()
        let manners: [(template: String, usual: Int)] = [
            ("network-loses {chance}", settings.network.losesOneIn),
            ("network-delays {chance}", settings.network.delaysOneIn),
            ("network-repeats {chance}", settings.network.repeatsOneIn),
        ]
        let (template, usual) = manners[chance.below(manners.count)]
        act(.change(.make(template, .number(UInt64(2 + chance.below(3))))))
        surely(.change(.make(template, .number(UInt64(usual)))), after: length)
    }

    // MARK: Devices

    mutating func watchdog(_ host: HostSet) {
        switch chance.below(4) {
        case 0: strike(host, .failWatchdog, thenMend: .mendWatchdog)
        case 1: strike(host, .failFeeds, thenMend: .mendFeeds)
        case 2: strike(host, .lockWatchdog, thenMend: .unlockWatchdog)
        default: act(.watchdogResets(host, chance.oneIn(2) ? .full : .none))
        }
    }

    mutating func ownFile(_ host: HostSet) {
        switch chance.below(3) {
        case 0: fault(.failFile, host)
        case 1: strike(host, .fillDisk, thenMend: .clearDisk)
        default:
            fault(.spoilFile, host)
            // The file is read at the next start.
            fault(chance.oneIn(2) ? .reboot : .crashDaemon, host, after: span(.zero, timing.grace))
        }
    }

    /// Destroys state that the host's next run reads: the incarnation file, the slot, or both.
    mutating func lostTraces(_ host: HostSet) {
        let isSlotTorn = chance.oneIn(2)
        if !isSlotTorn || chance.oneIn(3) { fault(.loseFile, host) }
        fault(chance.oneIn(3) ? .reboot : .crashDaemon, host)
        if isSlotTorn {
            act(.spoilSlots(host, .torn))
            // Until the new run writes, nobody repairs the slot.
            act(.spoilSlots(host, .torn), after: .milliseconds(20))
        }
        guard chance.oneIn(4) else { return }
        act(.freeze(host, .all, span(timing.watchdog / 4, timing.watchdog)), after: span(.zero, timing.grace))
    }

    /// A clone starts while the original lives, is frozen, or has lost something.
    mutating func clone(_ host: HostSet) {
        let kinds: [HostFault] = [.startClone, .startOfflineClone, .startNamesake]
        fault(kinds[chance.below(kinds.count)], host)
        let up = settings.hosts.bootTime.upperBound
        switch chance.below(4) {
        case 0: act(.freeze(host, .all, span(timing.watchdog / 2, timing.watchdog)), after: span(.zero, up))
        case 1: fault(.crashDaemon, host, after: span(.zero, up * 2))
        case 2: strike(host, .powerOff, thenMend: .powerOn)
        default: break
        }
        fault(.removeClones, host, after: length() * 2)
    }

    // MARK: Operators

    /// During a key rotation, every host accepts both keys and signs with either.
    static let bothKeys = Act.keys(HostNames.all, current: 1, previous: 2)

    mutating func keys(_ host: HostSet) {
        act(.keys(host, current: 2, previous: 1))
        fault(.restartDaemon, host, after: span(.zero, timing.grace))
        guard chance.oneIn(2) else { return }
        let back = length()
        act(.keys(host, current: 1, previous: 2), after: back)
        fault(.restartDaemon, host, after: back + span(.zero, timing.grace))
    }

    /// An operator edits configurations and restarts the daemons one by one, but forgets some.
    ///
    /// The change is never undone, so policies differ between hosts from then on.
    mutating func configuration(of struck: HostSet) {
        act(.configure(struck, policy(for: struck)))
        for host in struck.intersection(HostSet(first: hosts)) where !chance.oneIn(4) {
            fault(.restartDaemon, HostSet(host), after: span(.zero, timing.grace * 2))
        }
    }

    private mutating func policy(for hosts: HostSet) -> Setting {
        switch chance.below(4) {
        case 0: .make("on-storage-loss {storage-loss}", .phrase(chance.oneIn(2) ? "fence" : "stay"))
        case 1: .make("on-even-partition {even-partition}", .phrase(chance.oneIn(2) ? "tie-break" : "hold"))
        case 2: .make("storage-loss-limit {span}", .span(.seconds(10) + length()))
        default: .weight(of: hosts, UInt64(1 + chance.below(1000)))
        }
    }

    /// A host is disarmed in an emergency, and stays so until the repair; often its peers lose sight of it.
    mutating func unguard(_ host: HostSet) {
        // One draw decides everything, so that this fault can change without changing the others of a seed.
        var own = SeededRandom(seed: UInt64(length().nanoseconds))
        let step = TimeSpan.milliseconds(own.span(.zero, timing.grace).inMilliseconds)
        let others = HostSet(first: hosts).subtracting(host)
        let kind = own.below(4)
        if kind < 2 { fault(.cutStorage, kind == 0 ? host : HostNames.all) }
        act(.ask(host, .emergencyDisable))
        guard kind < 3, !others.isEmpty else { return }
        fault(.cutStorage, host, after: step)
        fault(.cutNetwork, host, after: step)
        if kind == 1 { fault(.plugStorage, others, after: step) }
        if kind == 2 { act(.spoilSlots(host, .torn), after: step) }
        fault(own.oneIn(2) ? .crashDaemon : .reboot, others, after: step * (1 + own.below(2)))
        fault(.plugStorage, host, after: step + timing.certainlyDead * 4)
        fault(.plugNetwork, host, after: step + timing.certainlyDead * 4)
    }

    /// The operator sees that all others are without power, and will be for a while.
    mutating func forceForming(_ host: HostSet) {
        fault(.powerOff, HostNames.all)
        let back = span(.milliseconds(500), timing.grace)
        fault(.powerOn, host, after: back)
        let up = back + settings.hosts.bootTime.upperBound
        act(.ask(host, .forceForm), after: up + span(.zero, timing.grace))
        fault(.powerOn, HostNames.all, after: up + span(.zero, timing.certainlyDead * 2))
    }
}
