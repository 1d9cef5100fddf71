import ClusterStack
import LivesetEngine
package import PoolModel
package import Simulator

/// A simulated pool under XAPI: the shipped engines and `StackRule`, below a model of XAPI's monitor.
///
/// Like XAPI, a coordinator believes every answer, and never checks that it still is the coordinator.
package final class XAPIPool {
    /// A deliberate bug, which the oracles must find.
    package enum Flaw: CaseIterable, Sendable {
        /// The engines elect a master, as they do under libvirt.
        case electedMaster
        /// A host counts as dead from its removal.
        case deadWhenRemoved
        /// A restarted daemon answers before it has a view.
        case answersAtOnce
        /// The lock is released while the former XAPI lives.
        case releasesFirst
        /// A disarmed host is excluded although its VMs run.
        case excludesGuests
        /// A disarmed host is excluded although its XAPI still is the coordinator.
        case excludesCoordinator
        /// The liveset shows this host as master although its last proposal was refused.
        case showsRefusedLock
    }

    /// What a host loses when it is reset.
    private struct Boot {
        var memory = StackMemory()
        /// The daemon answers from the status of the last step, which stays while its engine is frozen.
        var published: EngineStatus?
        var frozenUntil = TimeSpan.zero
        var script = StackRequest.join
        var dueAt = TimeSpan.zero
        var isCoordinator = false
        var vms: Set<Int> = []
        var isShuttingDown = false
        /// The last proposal got FALSE, so XAPI looks for the master in the next liveset.
        var seeksMaster = false
        var polls = PollCount()
    }

    package let world: World
    package private(set) var startCount = 0
    package private(set) var promotionCount = 0
    /// VMs that a host found halted after its boot, because the coordinator never saw it dead.
    ///
    /// XAPI does not restart those that are *best-effort*.
    package private(set) var unnoticedHaltCount = 0
    private let flaw: Flaw?
    private var boots: [Boot]
    /// Whom each host's XAPI takes for the coordinator; it survives a reset.
    private var believed: [Int]
    /// XAPI's database: where each VM runs.
    private var residents: [Int?]
    private var broken: String?

    package init(_ settings: WorldSettings, flaw: Flaw? = nil) {
        var settings = settings
        settings.hosts.provesGuestStop = false
        // The times under XAPI have h = T/30.
        settings.majorityLease =
            TimingChoice.xapi(settings.timing.heartbeatInterval * 30).xapiMajorityLease ?? .zero
        (world, self.flaw) = (World(settings), flaw)
        boots = Array(repeating: Boot(), count: settings.hostCount)
        believed = boots.map { _ in settings.hostCount - 1 }
        residents = boots.map { _ in nil }
        for host in boots.indices {
            world.configure(host) {
                $0.hasMasterLock = flaw != .electedMaster
                $0.channelLimit = $0.timing.heartbeatInterval * 30
                $0.storageLossLimit = $0.channelLimit
            }
        }
    }

    /// The first promise that was broken.
    package var violation: String? { broken ?? world.violation }
    package var coordinator: Int? { boots.firstIndex(where: \.isCoordinator) }

    /// Whether this host's XAPI has a proposal open, which blocks its other scripts.
    package func isProposing(_ host: Int) -> Bool {
        boots[host].script == .propose && world.now >= boots[host].dueAt
    }

    /// Every host is online, one is the coordinator, and every VM runs.
    package var isWhole: Bool {
        coordinator != nil && world.isWhole && boots.allSatisfy { $0.script == .query && !$0.seeksMaster }
            && boots.reduce(0) { $0 + $1.vms.count } == residents.count
    }

    /// Runs for `limit`, or until the condition holds; returns whether it does.
    @discardableResult
    package func run(for limit: TimeSpan, until condition: (XAPIPool) -> Bool = { _ in false }) -> Bool {
        let end = world.now + limit
        while world.now < end, violation == nil, !condition(self) {
            world.run(for: world.settings.timing.roundInterval / 4)
            for host in boots.indices where !world.isUp(host) { boots[host] = Boot() }
            for host in boots.indices { turn(host) }
        }
        return violation == nil && condition(self)
    }

    package func restartToolstack(_ host: Int) {
        guard boots[host].script != .disarm else { return }
        (boots[host].script, boots[host].isCoordinator, boots[host].seeksMaster) = (.join, false, false)
    }
    package func hangToolstack(_ host: Int, for span: TimeSpan) { boots[host].dueAt = world.now + span }

    package func freezeEngine(_ host: Int, for span: TimeSpan) {
        world.freeze(host, for: span, .engine)
        boots[host].frozenUntil = world.now + span
    }

    /// The next daemon has only the stored memory, and like the shipped one it ends if that says *disarmed*.
    package func crashDaemon(_ host: Int) {
        let last = boots[host].published.take()
        if let last, boots[host].memory.isDisarmed { end(host, last) } else { world.crashDaemon(host) }
    }

    /// What the daemon does when XAPI keeps failing; a new XAPI starts at the worst moment.
    package func handOver(_ host: Int) {
        guard boots[host].published?.view.master?.row == host, boots[host].script != .disarm else { return }
        boots[host].memory.isHandingOver = true
        if flaw != .releasesFirst { restartToolstack(host) }
    }

    /// `xe host-emergency-ha-disable`, or with `shuttingDown` the end of a clean shutdown.
    package func disarm(_ host: Int, evacuated: Bool, shuttingDown: Bool) {
        guard boots[host].script == .query else { return }
        (boots[host].script, boots[host].isShuttingDown) = (.disarm, shuttingDown)
        guard evacuated || shuttingDown else { return }
        for vm in boots[host].vms { residents[vm] = nil }
        boots[host].vms = []
    }

    /// `xe pool-ha-disable`.
    package func disable() {
        if let coordinator, boots[coordinator].script == .query { boots[coordinator].script = .invalidate }
    }

    /// The daemon exits, so XAPI sees code 14 and may detach the statefile.
    ///
    /// After a disarming it excludes the host.
    private func end(_ host: Int, _ status: EngineStatus) {
        if world.isArmed(host) { fail("XAPI-1", "host \(host) says that HA is off while it is armed") }
        world.stopDaemon(host)
        if boots[host].vms.isEmpty { world.setGuests(host, running: false) }
        if boots[host].isShuttingDown { boots[host].isCoordinator = false }
        let views = boots.indices.map { world.ballotOnDisk(of: $0).decided }
        guard let view = views.max(by: { $0.epoch < $1.epoch }), view.state == .active,
            world.reachesStorage(host)
        else { return }
        let rule = ExclusionRule(
            own: status.own,
            view: view,
            mayRunGuests: !boots[host].vms.isEmpty && flaw != .excludesGuests,
            xapiMayAct: !boots[host].isShuttingDown && flaw != .excludesCoordinator
        )
        let slot = world.slotOnDisk(of: host)
        if rule == .leave, slot.incarnation.number == status.incarnation.number {
            world.leave(host, with: slot.excluded)
        }
    }

    private func turn(_ host: Int) {
        guard let fresh = world.status(of: host) else { return }
        let old = boots[host].published
        let status = old?.incarnation.nonce == fresh.incarnation.nonce ? old ?? fresh : fresh
        if world.now >= boots[host].frozenUntil { boots[host].published = fresh }
        if status.phase == .member, !status.peers[status.own].hasGuests {
            world.setGuests(host, running: true)
        }
        if isProposing(host) { boots[host].memory.wasRefused = false }
        let rule = StackRule(
            status,
            memory: boots[host].memory,
            isWatchdogOpen: status.watchdog != nil,
            isFencing: false,
            now: fresh.takenAt
        )
        boots[host].memory = rule.memory
        let isNeeded = rule.isPoolDisabled && rule.isPeerBehind || rule.isStaying
        if rule.memory.isDisarmed && !isNeeded {
            return end(host, status)
        }
        if rule.memory.isHandingOver { world.request(.releaseMaster, of: host) }
        guard world.now >= boots[host].dueAt else { return }
        let script = boots[host].script
        switch flaw == .answersAtOnce && script == .query ? .liveset : rule.step(script) {
        case .wait: break
        case .ask(let request): world.request(request, of: host)
        case .liveset where boots[host].seeksMaster:
            sync(flaw == .showsRefusedLock ? status.view.master : rule.shownMaster, on: host)
        case .liveset:
            if let shown = boots[host].polls.answered(from: status.view, own: status.own) {
                world.request(shown, of: host)
            }
            monitor(status.view, master: rule.shownMaster, on: host)
        case .reply(let reply) where script == .invalidate && reply.code == .cannotAccessStatefile:
            for other in boots.indices { (boots[other].script, boots[other].dueAt) = (.disarm, .zero) }
        case .reply where script == .invalidate || script == .disarm: break
        case .stop where script == .invalidate || script == .disarm: end(host, status)
        case .reply(let reply) where reply.code == .success:
            script == .join ? joined(host) : proposed(reply.text == "TRUE\n", on: host)
        case .reply, .stop, .restart:
            fail("XAPI-1", "\(script) failed on host \(host), which stops XAPI's monitor")
        }
    }

    /// A starting XAPI marks the VMs that it does not find on its host as halted.
    private func joined(_ host: Int) {
        for vm in residents.indices where residents[vm] == host && !boots[host].vms.contains(vm) {
            residents[vm] = nil
            unnoticedHaltCount += 1
        }
        boots[host].script = believed[host] == host ? .propose : .query
    }

    private func proposed(_ isGranted: Bool, on host: Int) {
        (boots[host].script, boots[host].seeksMaster) = (.query, !isGranted)
        guard isGranted else { return }
        if let other = coordinator { fail("XAPI-2", "hosts \(other) and \(host) are both coordinators") }
        if believed[host] != host { promotionCount += 1 }
        (believed[host], boots[host].isCoordinator) = (host, true)
    }

    private func sync(_ master: HostIndex?, on host: Int) {
        boots[host].seeksMaster = false
        guard let master else {
            return (boots[host].script, boots[host].dueAt) = (.propose, world.now + .seconds(5))
        }
        if master.row == host { fail("XAPI-2", "host \(host) becomes its own supporter") }
        believed[host] = master.row
    }

    private func monitor(_ view: View, master: HostIndex?, on host: Int) {
        guard boots[host].isCoordinator else {
            // While HA is being enabled, the supporters wait for the coordinator.
            if master?.row != believed[host], startCount > 0 || master != nil {
                boots[host].script = .propose
            }
            return boots[host].dueAt = world.now + .seconds(host % 2 == 0 ? 5 : 20)
        }
        // The coordinator can be woken at any time, so it asks at every step.
        let live = (flaw == .deadWhenRemoved ? view.members : view.liveness).map(\.row)
        for vm in residents.indices {
            if let home = residents[vm], live.contains(home) { continue }
            if let runner = boots.firstIndex(where: { $0.vms.contains(vm) }) {
                return fail("XAPI-1", "host \(host) restarts vm\(vm), which still runs on host \(runner)")
            }
            residents[vm] = live.filter { boots[$0].script == .query }.min {
                boots[$0].vms.count < boots[$1].vms.count
            }
            guard let target = residents[vm] else { continue }
            boots[target].vms.insert(vm)
            startCount += 1
        }
    }

    private func fail(_ rule: String, _ message: String) {
        broken = broken ?? "[\(rule)] \(message), at \(world.now)"
    }
}
