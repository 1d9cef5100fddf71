import LivesetEngine
import PoolModel

/// Where a search of whole engines begins.
package enum PoolStart: String, Hashable, Sendable, CaseIterable {
    /// Every host has been a member and has run VMs for a long time.
    case whole
    /// The last host lost its path to the disk and lives on vouches.
    case vouched
    /// Every path is lost, and the pool lives on all-lost echoes.
    case allLost = "all-lost"
    /// The last host is dead, every path is lost, and the others live on as a majority.
    case stalled
    /// All hosts but the first have just lost their paths, and their links to the first.
    case divided
    /// The last host runs no VM and is asked to leave.
    case leaving
    /// The last host lost its power, was removed and certified dead, has booted, and asks to be let in.
    case joining
    /// The statefile is freshly formatted, and every host boots.
    case forming
    /// The last row is vacant, and the first host asks for the configuration that adds a host there.
    case growing
    /// The last host loses its power, and the first asks for the configuration that removes it for good.
    case shrinking
    /// The last host is asked for an emergency disable.
    case unguarding
    /// Every path is lost, and the last host is asked for an emergency disable.
    case unguardingAllLost = "unguarding-all-lost"
    /// The last host has disarmed and lost its network too, and the paths of the others have just returned.
    case unguarded
    /// The last host runs no VM, and has just lost its path and its network.
    case withdrawing
    /// The daemon of the last host is to be restarted, and exits as soon as it may.
    case restarting
    /// Every host has just found that it has a gate.
    case gating
    /// Every host has long been marked as gated.
    case gated
    /// The last host has just lost its path and its network.
    case isolated
    /// All hosts wait behind their gates.
    case allIsolated = "all-isolated"
    /// All hosts have just lost both channels, and the last host also its power.
    case isolatedStalled = "isolated-stalled"
    /// All others wait behind their gates, and the last one has rebooted and has its path again.
    case isolatedForming = "isolated-forming"
    /// All hosts have just lost both channels, and the last host runs no VM.
    case isolatedSpare = "isolated-spare"

    /// Enough steps to exceed every age that a rule compares, so earlier events no longer matter.
    private static func calm(_ pool: Pool) -> Int {
        Int(pool.horizon.nanoseconds / PoolTimes.step.nanoseconds) + 3
    }

    /// Whether a pool of this size can reach the state; one host of two lives on vouches only for the
    /// path-loss limit L.
    package func exists(hosts: Int) -> Bool {
        ![.vouched, .stalled, .isolatedStalled, .divided, .growing, .shrinking].contains(self) || hosts > 2
    }

    /// Brings a new pool to this state; returns false if that fails, which is a bug.
    func prepare(_ pool: Pool) -> Bool {
        let last = pool.state.hosts.count - 1
        pool.state.hosts[last].isIdle = [.leaving, .withdrawing, .isolatedSpare].contains(self)
        pool.plansRestarts = self == .restarting
        pool.hasGates = [.gated, .isolated, .allIsolated, .isolatedStalled, .isolatedForming, .isolatedSpare]
            .contains(self)
        if self == .growing || self == .shrinking { pool.configure(vacant: self == .growing ? last : nil) }
        for row in pool.state.hosts.indices where self != .growing || row != last { pool.boot(row) }
        guard self != .forming else { return true }
        guard pool.run(until: { $0.isWhole }) else { return false }
        pool.pass(steps: PoolStart.calm(pool))
        guard lead(pool, HostIndex(last)), pool.violation == nil else { return false }
        pool.state.stopped = HostSet()
        return true
    }

    private func lead(_ pool: Pool, _ last: HostIndex) -> Bool {
        switch self {
        case .forming, .whole:
            return true
        case .gating, .gated, .isolated, .allIsolated, .isolatedStalled, .isolatedForming, .isolatedSpare:
            return leadBehindGates(pool, last)
        case .growing:
            pool.wantedVacant = HostSet()
            return true
        case .shrinking:
            pool.switchOff(last.row)
            pool.wantedVacant = HostSet(last)
            return true
        case .joining:
            pool.switchOff(last.row)
            guard pool.run(until: { $0.views.last?.members.contains(last) == false }) else { return false }
            pool.pass(steps: PoolStart.calm(pool) * 2)
            pool.boot(last.row)
            return pool.run { $0.slots[last.row].slot.phase == .joining }
        case .leaving, .restarting:
            pool.request(self == .leaving ? .leave : .restart(true), of: last)
            return true
        case .withdrawing:
            pool.reportEmpty(last)
            (pool.state.hosts[last.row].pathIsLost, pool.state.hosts[last.row].cableIsOut) = (true, true)
            pool.reportLinks(last.row)
            return true
        case .vouched:
            pool.state.hosts[last.row].pathIsLost = true
            pool.pass(steps: PoolStart.calm(pool))
            return pool.ground(of: last) == .vouched
        case .stalled:
            pool.switchOff(last.row)
            for row in pool.state.hosts.indices { pool.state.hosts[row].pathIsLost = true }
            return pool.run { state in
                state.hosts.dropLast().allSatisfy { pool.ground(of: $0.row) == .majority }
            }
        case .divided:
            let first = HostIndex(0)
            for host in pool.state.hosts.dropFirst() {
                pool.state.hosts[host.row.row].pathIsLost = true
                pool.state.cutLinks |=
                    ExploredPoolState.link(first, host.row) | ExploredPoolState.link(host.row, first)
            }
            return true
        case .unguarding, .unguardingAllLost:
            guard self == .unguarding || PoolStart.allLost.lead(pool, last) else { return false }
            pool.askedToUnguard = last
            pool.request(.emergencyDisable, of: last)
            return true
        case .unguarded:
            guard PoolStart.unguardingAllLost.lead(pool, last),
                pool.run(until: { !$0.hosts[last.row].isOpen })
            else { return false }
            for row in 0..<last.row { pool.state.hosts[row].pathIsLost = false }
            pool.state.hosts[last.row].cableIsOut = true
            pool.reportLinks(last.row)
            return true
        case .allLost:
            for row in pool.state.hosts.indices { pool.state.hosts[row].pathIsLost = true }
            pool.pass(steps: PoolStart.calm(pool))
            return pool.state.hosts.allSatisfy { pool.ground(of: $0.row) == .allLost }
        }
    }

    private func leadBehindGates(_ pool: Pool, _ last: HostIndex) -> Bool {
        let all = HostSet(first: pool.state.hosts.count)
        guard self != .gating else {
            pool.hasGates = true
            for host in all { pool.request(.gate(true), of: host) }
            return true
        }
        guard pool.state.views.last?.entries.hosts(where: \.isGated) == all else { return false }
        if self == .isolatedSpare { pool.reportEmpty(last) }
        for host in self == .gated ? HostSet() : self == .isolated ? HostSet(last) : all {
            (pool.state.hosts[host.row].pathIsLost, pool.state.hosts[host.row].cableIsOut) = (true, true)
            pool.reportLinks(host.row)
        }
        if self == .isolatedStalled { pool.switchOff(last.row) }
        guard self == .allIsolated || self == .isolatedForming else { return true }
        guard pool.run(until: { state in state.hosts.allSatisfy { $0.gateUntil < state.now } }) else {
            return false
        }
        guard self == .isolatedForming else { return true }
        pool.switchOff(last.row)
        pool.state.hosts[last.row].pathIsLost = false
        pool.boot(last.row)
        return true
    }
}

extension Pool {
    func request(_ request: OperatorRequest, of host: HostIndex) {
        step(host.row) { engine, now, orders in _ = engine.requested(request, now: now, into: &orders) }
    }

    fileprivate func reportEmpty(_ host: HostIndex) {
        step(host.row) { engine, now, orders in
            engine.guestsObserved(running: false, isEmpty: true, now: now, into: &orders)
        }
    }

    /// Runs steps without deviations.
    func pass(steps: Int) {
        for _ in 0..<steps {
            var script = Script(budget: 0)
            advance(&script)
        }
    }

    /// Runs steps without deviations until `isThere` holds; returns false if it never does.
    fileprivate func run(until isThere: (ExploredPoolState) -> Bool) -> Bool {
        for _ in 0..<100 {
            if isThere(state) { return violation == nil }
            pass(steps: 1)
        }
        return false
    }

    /// What the lease of `host` rests on.
    fileprivate func ground(of host: HostIndex) -> LeaseGround {
        runs[host.row]?.engine.status(now: now).leaseGround ?? .none
    }
}

extension ExploredPoolState {
    /// Every host is a member of the newest view, the pool is active, and one host acts as master.
    var isWhole: Bool {
        guard let view = views.last, view.state == .active,
            view.members.count + view.vacant.count == hosts.count
        else {
            return false
        }
        return view.members.allSatisfy { hosts[$0.row].adopted == view.epoch }
            && hosts.count(where: \.isActing) == 1
    }
}
