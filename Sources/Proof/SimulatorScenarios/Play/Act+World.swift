import LivesetEngine
import PoolModel
import Simulator

extension Act {
    func carryOut(in world: World) {
        switch self {
        case .each(let fault, let hosts): world.each(hosts) { fault.strike($0, in: world) }
        case .stallingDeath(let hosts, let length, let spread):
            world.powerOff(hosts, stallingStorageFor: length, spread: spread)
        case .byHand(let action, let hosts): world.each(hosts) { world.work(action, on: $0) }
        case .manager(let fault, let hosts): world.each(hosts) { world.strike(fault, on: $0) }
        case .link(let fault, let one, let other):
            world.pairs(one, other) { fault.strike($0, $1, in: world) }
        case .network(let fault, let number, let hosts):
            world.each(hosts) { fault.strike(number, of: $0, in: world) }
        case .linkOnNetwork(let number, let isCut, let senders, let receivers):
            guard (1...world.settings.network.count).contains(number) else { return }
            world.pairs(senders, receivers) {
                if isCut {
                    world.cutLink(number - 1, from: $0, to: $1)
                } else {
                    world.healLink(number - 1, from: $0, to: $1)
                }
            }
        case .corrupt(let count, let senders, let receivers):
            world.pairs(senders, receivers) { world.corruptDatagrams(from: $0, to: $1, count: count) }
        case .forge(let forgery, let receivers, let sender):
            world.pairs(HostSet(sender), receivers) { world.forgeDatagram(forgery, as: $0, to: $1) }
        case .replay(let count, let receivers, let sender):
            world.pairs(HostSet(sender), receivers) { world.replayDatagrams(of: $0, to: $1, count: count) }
        case .change(let setting): setting.change(world)
        case .configure(let hosts, let setting):
            world.each(hosts) { host in world.configure(host) { setting.apply(to: &$0) } }
        case .freeze(let hosts, let threads, let length):
            world.each(hosts) { world.freeze($0, for: length, threads) }
        case .sleep(let hosts, let length, let isPaused):
            world.each(hosts) {
                if isPaused { world.pause($0, for: length) } else { world.suspend($0, for: length) }
            }
        case .watchdogTakes(let hosts, let timeout):
            world.each(hosts) { world.setWatchdogReadBack($0, timeout) }
        case .watchdogResets(let hosts, let lateness):
            world.each(hosts) { world.setWatchdogLateness($0, lateness) }
        case .clockRuns(let hosts, let millionths):
            world.each(hosts) { world.setClockRate(of: $0, partsPerMillion: millionths) }
        case .keys(let hosts, let current, let previous):
            world.each(hosts) { host in
                world.setKeys(host, current: Act.key(current), previous: previous.map(Act.key))
            }
        case .spoilSlots(let hosts, let verdict): world.each(hosts) { world.spoilSlot(of: $0, verdict) }
        case .copyStatefile: world.copyStatefile()
        case .restoreStatefile: world.restoreStatefile()
        case .statefile(let fault): world.strike(fault)
        case .divideStatefile(let hosts): world.divideStatefile(hosts)
        case .uniteStatefile(let hosts): world.uniteStatefile(hosts)
        case .interrupt(let hosts, let interruption):
            world.each(hosts) { world.interrupt($0, interruption) }
        case .ask(let hosts, let request):
            world.each(hosts) { if world.isTrue(request, of: $0) { world.request(request, of: $0) } }
        case .changePool(let hosts, let request): world.change(request, on: hosts)
        case .portal(let number, let isCut, let hosts):
            world.each(hosts) { world.setPortal(number - 1, of: $0, isCut: isCut) }
        case .lookAfter(let length): world.lookAfter(until: world.now + length)
        case .mendEverything: world.healEverything()
        case .startLeft:
            world.restartLeft()
            world.confirmEarlierIncarnations()
        case .rebootUnguarded:
            world.each(world.all) { if world.phase(of: $0) == .unguarded { world.reboot($0) } }
        case .enableDisabled: world.enableDisabled()
        }
    }

    /// The key of this number; number 1 is the key that all hosts have at the start.
    private static func key(_ number: Int) -> UInt64 { World.keyAtStart &+ UInt64(number) &- 1 }
}

extension World {
    /// Does `body` for each of `hosts` that this world has.
    fileprivate func each(_ hosts: HostSet, _ body: (Int) -> Void) {
        for host in hosts.intersection(all) { body(host.row) }
    }

    /// Does `body` for each pair of different hosts.
    fileprivate func pairs(_ left: HostSet, _ right: HostSet, _ body: (Int, Int) -> Void) {
        for one in left.intersection(all) {
            for other in right.intersection(all) where one != other { body(one.row, other.row) }
        }
    }

    /// Whether this can truthfully be asked of a host now.
    ///
    /// A fence agent never confirms the death of a host that has power. An operator who forces a host to form
    /// a pool guarantees that no other host is alive (docs/reference/assumptions.md).
    fileprivate func isTrue(_ request: OperatorRequest, of host: Int) -> Bool {
        switch request {
        case .confirmOff(let peer): !hasPower(peer.row)
        case .forceForm: all.without(HostIndex(host)).allSatisfy { !hasPower($0.row) }
        default: true
        }
    }

    /// Does every 20 s what only an operator can do for a pool.
    fileprivate func lookAfter(until end: TimeSpan) {
        if needsRecovery { strike(.recover) }
        repeatUnansweredJoins()
        for act in [Act.startLeft, .rebootUnguarded, .enableDisabled] { act.carryOut(in: self) }
        if now + .seconds(20) < end { at(now + .seconds(20)) { $0.lookAfter(until: end) } }
    }

    /// Acts as an operator who checks whether the earlier incarnation that a host waits for is still running.
    fileprivate func confirmEarlierIncarnations() {
        each(all) { host in
            let status = status(of: host)
            let isOwnPlaceOpen =
                status?.joinObstacle == .notCertified
                && status?.joinObstacleHosts.contains(HostIndex(host)) ?? false
            guard status?.joinObstacle == .earlierIncarnation || isOwnPlaceOpen, !hasClone(host) else {
                return
            }
            request(.confirmDead(HostIndex(host)), of: host)
        }
    }

    /// Asks every host to enable the pool if any host is waiting for that.
    ///
    /// VMs are stopped only on hosts that cannot join otherwise.
    fileprivate func enableDisabled() {
        each(all) { host in
            if status(of: host)?.joinObstacle == .guestsFromBefore { setGuests(host, running: false) }
        }
        let isDisabled = all.contains { host in
            phase(of: host.row) == .disabled || obstacle(of: host.row) == .poolDisabled
        }
        guard isDisabled else { return }
        each(all) { request(.enable, of: $0) }
    }
}
