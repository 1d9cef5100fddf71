import DRBDModel
import ManagerAPI
import ManagerCore
package import PoolModel

/// One mirror of a world; times are in nanoseconds of the world.
struct SimulatedMirror {
    /// What can be wrong with the disk below a host's mirrors, or with their link.
    enum Fault { case badVolumes, hungVolumes, cutLink, smallFrames }

    var pair = DRBDPair()
    let machines: [SimulatedHost]
    /// The boot in which each side was last seen; nil without power.
    var boots: [BootID?] = [nil, nil]
    /// When each side notices a cut or ends its resync.
    var dueAt: [Int64?] = [nil, nil]
    /// When a volume or the link last failed while both machines were up.
    var failedAt: Int64?
    /// When a guest's write was last acknowledged.
    var writtenAt: Int64 = 0

    func has(_ fault: Fault) -> Bool { machines.contains { $0.mirrorFaults.contains(fault) } }

    /// Whether no data passes between the two disks, although DRBD may be connected.
    var isClogged: Bool { has(.hungVolumes) || has(.smallFrames) }

    /// The counters as if a primary always had a write under way.
    func counters(of side: Int) -> MirrorCounters {
        var counters = MirrorCounters()
        let (own, peer) = (pair[side], machines[1 - side].mirrorFaults)
        let isWritten = own.isPrimary && !own.isFrozen || pair.isLinked && own.isPeerPrimary
        if isWritten, own.disk != .diskless, machines[side].mirrorFaults.contains(.hungVolumes) {
            counters.atDisk = 1
        }
        if own.isPrimary, own.link == .connected, own.peerDisk != .diskless,
            !pair.isLinked || has(.smallFrames) || peer.contains(.hungVolumes)
        {
            counters.atPeer = 1
        }
        return counters
    }
}

/// A manager's way to the mirrors of its host; each action takes one turn.
final class SimulatedDRBD: MirrorDriver {
    private unowned let world: World
    private unowned let host: SimulatedHost
    private var actions: [String: MirrorAction] = [:]

    init(of host: SimulatedHost, in world: World) { (self.host, self.world) = (host, world) }

    /// Nil on a clone, which has no volume.
    private func side(_ path: String) -> Int? { world.mirrors[path]?.machines.firstIndex { $0 === host } }

    func status() -> [String: (device: MirrorDevice, counters: MirrorCounters)]? {
        world.mirrors.reduce(into: [:]) { all, entry in
            all[entry.key] = side(entry.key).map { (entry.value.pair[$0], entry.value.counters(of: $0)) }
        }
    }

    func permit(_ mirror: DiskMirror, _ isPermitted: Bool) -> Bool {
        if let side = side(mirror.path) {
            world.mirrors[mirror.path]?.pair.sides[side].isPermitted = isPermitted
        }
        return true
    }

    func begin(_ action: MirrorAction, on mirror: DiskMirror) {
        let machines = mirror.hosts.compactMap(world.hostNames.firstIndex).map { world.hosts[$0] }
        if world.mirrors[mirror.path] == nil {
            world.mirrors[mirror.path] = SimulatedMirror(machines: machines)
        }
        actions[mirror.path] = action
        if action != .connect { world.wakeManagers() }
    }

    func consumeOutcome(of path: String) -> MirrorAction.Outcome? {
        guard let action = actions.removeValue(forKey: path), let side = side(path) else {
            return .failed("no volume")
        }
        if case .attach = action, !host.mirrorFaults.isDisjoint(with: [.badVolumes, .hungVolumes]) {
            return .failed("I/O error")
        }
        if action == .connect, let mirror = world.mirrors[path], mirror.has(.smallFrames),
            mirror.pair[side].isPrimary, mirror.pair[side].link == .off,
            mirror.pair[1 - side].link == .connecting
        {
            return .failed("large packets are lost")
        }
        let isOpen = host.hypervisor?.user(of: path) != nil
        return world.mirrors[path]?.pair.perform(action, on: side, isOpen: isOpen) == true
            ? .done : .failed("DRBD refuses")
    }
}

extension SimulatedHypervisor {
    /// The domain that has this disk open.
    fileprivate func user(of path: String) -> Domain? {
        running.first { $0.definition.diskName($0.unlistedDisk ?? $0.definition.disk) == path }
    }
}

/// DRBD's own work, the guests' writes, and the oracle MIRROR.
extension World {
    func advanceMirrors() {
        for (path, var mirror) in mirrors.sorted(by: { $0.key < $1.key }) {
            let former = mirror.pair
            for (side, host) in mirror.machines.enumerated() {
                let boot = host.isUp ? host.boot : nil
                if exchange(&mirror.boots[side], with: boot) != boot { mirror.pair.losePower(side) }
                if host.mirrorFaults.contains(.badVolumes) { mirror.pair.dropDisk(side) }
            }
            let isCut = zip(mirror.machines, mirror.machines.reversed()).contains {
                $0.mirrorFaults.contains(.cutLink) || $0.gate?.isClosed == true || $0.asleepUntil > time
                    || fabric.isCut(0, from: $0.index, to: $1.index)
            }
            if isCut { mirror.pair.cut() } else { mirror.pair.shakeHands() }
            for side in 0..<2 { advance(side, of: &mirror, path) }
            if mirror.pair.isSplit { broken("MIRROR", "\(path) has a split brain") }
            let hasFailed = former.isRedundant && !mirror.pair.isRedundant
            if mirror.isClogged || hasFailed && mirror.machines.allSatisfy(\.isUp) {
                mirror.failedAt = time
            }
            mirrors[path] = mirror
            let isStalled = (0..<2).contains { mirror.counters(of: $0) != MirrorCounters() }
            let mayClaimSoon = (0..<2).contains { mirror.pair[$0].isFrozen && mirror.pair[$0].link == .off }
            if mirror.pair != former || mirror.dueAt != [nil, nil] || isStalled || mayClaimSoon {
                wakeManagers()
            }
        }
    }

    private func advance(_ side: Int, of mirror: inout SimulatedMirror, _ path: String) {
        var next = mirror.pair
        next.noticeCut(side)
        if !mirror.isClogged { next.endResync(side) }
        mirror.dueAt[side] =
            next == mirror.pair
            ? nil : mirror.dueAt[side] ?? time + managerRandom.span(.zero, .seconds(7)).nanoseconds
        if mirror.dueAt[side] ?? .max <= time { (mirror.pair, mirror.dueAt[side]) = (next, nil) }
        mirror.pair.runHandler(side)
        let host = mirror.machines[side]
        guard let guest = host.hypervisor?.user(of: path)?.guest,
            guest.state == .running || guest.state == .leaving
        else { return }
        if let source = mirror.pair.source(for: side), !mirror.pair.sides[source].hasAllWrites {
            broken(
                "MIRROR",
                "\(guest.name) runs on \(host.index) from a copy that lacks an acknowledged write"
            )
        }
        guard mirror.counters(of: side) == MirrorCounters(), mirror.pair.write(side) else { return }
        mark(.mirror)
        mirror.writtenAt = time
    }

    /// Whether an emulator on this host can open the disk; any disk but a mirror is shared.
    func canOpen(_ definition: SimulatedDefinition, on host: SimulatedHost) -> Bool {
        guard !mirrors.isEmpty, let mirror = mirrors[definition.diskName(definition.disk)] else {
            return true
        }
        return mirror.machines.firstIndex { $0 === host }.map { mirror.pair[$0].isPrimary } == true
    }

    /// The mirrors that a guest has open, each with whether both copies are current.
    package var usedMirrors: [String: Bool] {
        mirrors.filter { path, mirror in mirror.machines.contains { $0.hypervisor?.user(of: path) != nil } }
            .mapValues { $0.pair.isRedundant && !$0.isClogged }
    }

    /// The longest time for which a mirror has acknowledged no write, up to now.
    package func mirrorStall() -> TimeSpan {
        advanceMirrors()
        return TimeSpan(nanoseconds: mirrors.values.map { time - $0.writtenAt }.max() ?? 0)
    }

    /// Whether one of the two hosts of the mirror at this path was removed from the pool.
    func lacksHost(mirror path: String) -> Bool {
        mirrors[path]?.machines.contains { !poolHosts.contains($0.index) } == true
    }

    /// Whether the VM's mirror has lost a copy without a host failure, too late for a promise at `instant`.
    func hasLostCopy(_ vm: VMEntry, since instant: Int64) -> Bool {
        let noticed = instant - ManagerState.beatInterval.nanoseconds
        return mirrors.contains { vm.needs?.disks?[$0] != nil && $1.failedAt ?? .min > noticed }
    }
}

extension DRBDPair {
    fileprivate var isRedundant: Bool { isLinked && self[0].isInSync }
}
