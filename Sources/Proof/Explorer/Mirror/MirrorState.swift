import DRBDModel
import ManagerAPI
import PoolModel

/// What a search of mirrors has besides cuts, power losses and a statefile that is away.
package enum MirrorFaults: String, Sendable {
    case migrations
    case areas = "lost record areas"
    case disks = "lost disks"

    fileprivate var leftOut: [MirrorState.Step] {
        switch self {
        case .migrations: [.dropDisk, .replaceDisk, .disconnectByHand, .loseArea, .restartManager]
        case .areas: [.dropDisk, .replaceDisk, .disconnectByHand, .orderMigration, .dropPeer]
        case .disks: [.loseArea, .restartManager]
        }
    }
}

/// Two managers with the shipped `MirrorRule`, their record areas, one DRBD resource and one VM.
struct MirrorState: Hashable {
    enum Step: CaseIterable {
        case cutLink, reboot, restartManager, loseArea, dropDisk, replaceDisk, disconnectByHand
        case noticeCut, runHandler, shakeHands, endResync
        case decide, setPermit, writeArea, readAreas, actFirst, actLast, dropPeer
        case order, orderMigration, open, endSource, resume, write, stop
    }

    private struct Host: Hashable {
        enum Progress { case unwritten, written, recorded }

        var claim = MirrorClaim.shared
        var progress = Progress.unwritten
        /// What the host's area says, and what it has last read in the other.
        var area = MirrorClaim.shared
        var peerClaim = MirrorClaim.shared
        /// The manager has permitted the fence handler to succeed; the handler may not see that yet.
        var isPermitted = false
        var use = MirrorRule.Use.nothing
        var isFresh = true
        /// The peer has admitted the present state of the host's disk.
        var isAdmitted = false

        var isOpen: Bool { use == .run || use == .incoming }
    }

    private var hosts = [Host(), Host()]
    private var drbd = DRBDPair()
    /// The source of the migration has reported its end.
    private var hasWord = false

    private init() {
        for side in 0..<2 {
            for action in [MirrorAction.attach(mayCreate: true), .connect] { drbd.perform(action, on: side) }
        }
        drbd.shakeHands()
        drbd.perform(.skipFirstSync, on: 0)
    }

    static func search(_ faults: MirrorFaults, _ mutation: Mutation) -> StateSearch<Self, Step> {
        let leftOut = faults.leftOut
        return StateSearch(
            hostCount: 2,
            starts: [("both copies are current", Self())],
            take: { !leftOut.contains($1) && $0.apply($1, $2, mutation) },
            violation: { $0.violation(mutation) }
        )
    }

    /// Hashes a state and its mirror image alike, because the two hosts are interchangeable.
    func hash(into hasher: inout Hasher) {
        let (one, other) = (key(0), key(1))
        hasher.combine(min(one, other))
        hasher.combine(max(one, other))
    }

    private func key(_ own: Int) -> UInt64 {
        let host = hosts[own]
        var key = drbd.key(own)
        for claim in [host.claim, host.area, host.peerClaim] {
            key = key * 3 + (claim == .shared ? 0 : claim == .sole ? 1 : 2)
        }
        let flags = [
            host.progress == .written, host.progress == .recorded, host.isPermitted, host.isFresh, hasWord,
            host.isOpen, host.use == .nothing, host.use == .start || host.use == .run, host.isAdmitted,
        ]
        return flags.reduce(key) { $0 * 2 + ($1 ? 1 : 0) }
    }

    private func rule(_ own: Int, _ mutation: Mutation) -> MirrorRule {
        let host = hosts[own]
        var rule = MirrorRule(drbd[own], use: host.use, claim: host.claim, peerClaim: host.peerClaim)
        (rule.isRecorded, rule.wasPermitted) = (host.progress == .recorded, host.isPermitted)
        (rule.isFresh, rule.isAdmitted, rule.mutation) = (host.isFresh, host.isAdmitted, mutation)
        (rule.peerHasData, rule.peerLacksVolume) = (
            drbd[1 - own].disk == .upToDate, drbd[1 - own].disk == .diskless
        )
        return rule
    }

    private func violation(_ mutation: Mutation) -> String? {
        for own in 0..<2 {
            if hosts[own].use == .run, let source = drbd.source(for: own), !drbd.sides[source].hasAllWrites {
                return "the guest reads old data"
            }
            if rule(own, mutation).isPermitted, !drbd.sides[own].hasAllWrites {
                return "host \(own) may start from a copy that lacks an acknowledged write"
            }
        }
        return drbd.isSplit ? "split brain" : nil
    }

    private mutating func apply(_ step: Step, _ own: Int, _ mutation: Mutation) -> Bool {
        let disks = (drbd[0].disk, drbd[1].disk)
        guard replicate(step, own) || manage(step, own, mutation) || run(step, own, mutation) else {
            return false
        }
        // To save states, a peer admits at the first chance, and only where the rule can use that.
        for side in 0..<2 {
            let device = drbd[side]
            let isKept = hosts[side].isAdmitted && device.disk == (side == 0 ? disks.0 : disks.1)
            hosts[side].isAdmitted =
                (device.disk == .consistent || device.disk == .diskless && device.link == .connected)
                && (isKept || rule(1 - side, mutation).admitsPeer)
        }
        return true
    }

    private mutating func replicate(_ step: Step, _ own: Int) -> Bool {
        switch step {
        case .cutLink: drbd.cut()
        case .reboot:
            drbd.losePower(own)
            hosts[own] = Host(claim: hosts[own].area, area: hosts[own].area, peerClaim: hosts[1 - own].area)
            hasWord = hasWord && hosts[1 - own].use == .incoming
        case .dropDisk: drbd.dropDisk(own)
        case .replaceDisk: drbd.loseVolume(own)
        case .disconnectByHand: drbd.leave(own)
        case .noticeCut: drbd.noticeCut(own)
        case .runHandler: drbd.runHandler(own)
        case .shakeHands: drbd.shakeHands()
        case .endResync: drbd.endResync(own)
        default: return false
        }
        return true
    }

    private mutating func manage(_ step: Step, _ own: Int, _ mutation: Mutation) -> Bool {
        guard hosts[own].isPermitted == drbd.sides[own].isPermitted else {
            if step == .setPermit { drbd.sides[own].isPermitted = hosts[own].isPermitted }
            return step == .setPermit
        }
        switch step {
        case .restartManager:
            (hosts[own].claim, hosts[own].progress) = (hosts[own].area, .unwritten)
            hosts[own].peerClaim = hosts[1 - own].area
        case .loseArea: hosts[own].area = .unknown
        case .decide:
            let next = rule(own, mutation).nextClaim
            if next != hosts[own].claim { (hosts[own].claim, hosts[own].progress) = (next, .unwritten) }
            hosts[own].isPermitted = rule(own, mutation).isPermitted
        case .writeArea:
            hosts[own].area = hosts[own].claim
            if hosts[own].claim == .sole, hosts[own].progress == .unwritten { hosts[own].progress = .written }
        case .readAreas:
            hosts[own].peerClaim = hosts[1 - own].area
            if hosts[own].progress == .written { hosts[own].progress = .recorded }
        case .dropPeer:
            guard drbd[own].isPrimary, drbd[own].link == .connected, drbd[own].disk == .upToDate else {
                return false
            }
            drbd.perform(.disconnect, on: own)
        case .actFirst, .actLast:
            let actions = rule(own, mutation).actions
            guard let action = step == .actFirst ? actions.first : actions.last else { return false }
            if action == .abandon, drbd[own].isFrozen, mutation.mirrorLoserWrites { drbd.goAlone(own) }
            drbd.perform(action, on: own, isOpen: hosts[own].isOpen)
            if !drbd[own].isPrimary { hosts[own].isFresh = true }
        default: return false
        }
        return true
    }

    /// Takes a step of the VM, assuming that `Ownership` and fencing let it run on one host at most.
    private mutating func run(_ step: Step, _ own: Int, _ mutation: Mutation) -> Bool {
        let former = hosts[own].use
        switch (step, former, hosts[1 - own].use) {
        case (.order, .nothing, .nothing): hosts[own].use = .start
        case (.orderMigration, .nothing, .run): hosts[own].use = .arrival
        case (.open, .start, _), (.open, .arrival, _):
            if rule(own, mutation).isReady { hosts[own].use = former == .start ? .run : .incoming }
        case (.endSource, .run, .incoming) where hosts[own].area == hosts[own].claim:
            (hosts[own].use, hosts[1 - own].peerClaim, hasWord) = (.nothing, hosts[own].area, true)
        case (.resume, .incoming, .nothing) where hasWord && rule(own, mutation).isReady:
            (hosts[own].use, hasWord) = (.run, false)
        case (.write, .run, _): drbd.write(own)
        case (.stop, _, _): (hosts[own].use, hasWord) = (.nothing, false)
        default: return false
        }
        if hosts[own].use != former { hosts[own].isFresh = !drbd[own].isPrimary }
        return true
    }
}
