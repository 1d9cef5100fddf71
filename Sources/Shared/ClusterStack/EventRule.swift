package import LivesetEngine
package import PoolModel

/// Something that an administrator should find among XAPI's messages.
package enum StackEvent: Equatable, Sendable {
    /// The reason is nil if this host did not see the removal. `fenceReason` is empty if this incarnation
    /// left none.
    case fenced(HostIndex, RemovalReason?, fenceReason: String, hadStorage: Bool)
    /// Nil stands for all hosts.
    case storageLost(HostIndex?)
    /// In a handover, the former holder of the master lock lives on.
    case lockMoved(from: HostIndex, to: HostIndex, isHandover: Bool)
}

/// The pool as `EventRule` last saw it; it is kept across boots, so that an outage of all hosts is reported.
package struct EventMemory: Equatable, Sendable {
    package struct HostIncarnation: Equatable, Sendable {
        package var number: UInt64
        /// Identifies the fence reason of an earlier incarnation, which stay in the host's slot.
        package var formerMessage: String

        package init(number: UInt64, formerMessage: String) {
            (self.number, self.formerMessage) = (number, formerMessage)
        }
    }

    /// The hosts that XAPI sees as live.
    package var incarnations: [HostIndex: HostIncarnation] = [:]
    package var withoutStorage = HostSet()
    /// The newest holder of the master lock, and the number of that incarnation.
    package var holder: HostIndex?
    package var holderNumber: UInt64 = 0

    package init() {}
}

/// Finds the events of the pool, and decides which of them this host reports.
///
/// Every host finds them, but only the holder of the master lock reports them. The others keep an event until
/// the holder has outlived it. So the next holder reports what a dead one could not.
package struct EventRule: Sendable {
    package private(set) var memory: EventMemory
    private var kept: [(event: StackEvent, at: MonotonicInstant)] = []
    private var reasons: [HostIndex: RemovalReason] = [:]

    /// How often `step` must be called.
    package static let interval = TimeSpan.seconds(2)

    package init(memory: EventMemory) { self.memory = memory }

    /// The events to report now, with their times; `status` is that of a host that is online.
    package mutating func step(_ status: EngineStatus) -> [(event: StackEvent, at: MonotonicInstant)] {
        let isWitnessed = hasReturnedToSurvivors(status)
        let events = fences(status) + storageLosses(status) + lockMoves(status)
        guard !isWitnessed else { return [] }
        kept = Array((kept + events.map { ($0, status.takenAt) }).suffix(2 * HostIndex.limit))
        guard let master = status.view.master else { return [] }
        guard master != status.own else { return exchange(&kept, with: []) }
        // Only a heartbeat shows that the master has outlived an event. Its slot is no proof: after a stall,
        // a dead host's last write looks new.
        let heardAt = status.peers[master].lastHeartbeat ?? .distantPast
        kept.removeAll { heardAt > $0.at + EventRule.interval * 3 }
        return []
    }

    /// Whether this is the first step of a new incarnation, and another member has lived through its absence.
    ///
    /// That member has found what changed meanwhile, and when it did.
    private func hasReturnedToSurvivors(_ status: EngineStatus) -> Bool {
        func isRemembered(_ host: HostIndex) -> Bool {
            memory.incarnations[host]?.number == UInt64(status.view.entries[host].number.rawValue)
        }
        return !isRemembered(status.own) && status.view.members.contains(where: isRemembered)
    }

    private mutating func fences(_ status: EngineStatus) -> [StackEvent] {
        var events: [StackEvent] = []
        for host in status.view.liveness.union(
            memory.incarnations.keys.reduce(HostSet()) { $0.union(HostSet($1)) }
        ) {
            let (entry, words) = (status.view.entries[host], status.peers[host].fenceReason.text)
            // A fence reason begins with its date and time.
            let incarnation = EventMemory.HostIncarnation(
                number: UInt64(entry.number.rawValue),
                formerMessage: String(words.filter(\.isNumber).prefix(20))
            )
            if let former = memory.incarnations[host],
                former.number != incarnation.number || entry.standing == .absent
            {
                let reason = former.number == incarnation.number ? entry.reason : reasons[host]
                if reason != .left, status.peers[host].phase != .left {
                    let own = former.formerMessage == incarnation.formerMessage ? "" : words
                    let hadStorage = !memory.withoutStorage.contains(host)
                    events.append(.fenced(host, reason, fenceReason: own, hadStorage: hadStorage))
                }
                memory.incarnations[host] = nil
                memory.withoutStorage.remove(host)
            }
            reasons[host] = entry.standing == .removed ? entry.reason : nil
            if entry.standing != .absent, memory.incarnations[host] == nil {
                memory.incarnations[host] = incarnation
            }
        }
        return events
    }

    /// The new losses of storage.
    ///
    /// A loss counts once it has lasted for the grace period G, when only the peers' promises keep the host
    /// alive.
    private mutating func storageLosses(_ status: EngineStatus) -> [StackEvent] {
        let (members, grace) = (status.view.members, status.timing.grace)
        var (lost, isGeneral) = (HostSet(), false)
        if status.isStorageLive {
            for host in members {
                let peer = status.peers[host]
                if peer.isStorageLive { memory.withoutStorage.remove(host) }
                // Count only a host that was heard long after its last write; a dead host stops both at once.
                if let heard = peer.lastHeartbeat, let wrote = peer.lastSlotChange, heard - wrote >= grace {
                    lost.insert(host)
                }
            }
        } else if let round = status.lastGoodRound, status.takenAt - round >= grace {
            // Peers that lost the storage at the same time still grant for the storage timeout Ts, and a
            // grant lasts for the grace period G.
            let grantsEnd = round + status.timing.roundInterval + status.timing.storageTimeout + grace
            if status.leaseGround != .vouched {
                // A host that has died in the meantime has not lost its storage.
                for host in members where host == status.own || status.peers[host].isHeard {
                    lost.insert(host)
                }
                isGeneral = true
            } else if status.takenAt > grantsEnd {
                lost = HostSet(status.own)
            }
        }
        let new = lost.subtracting(memory.withoutStorage)
        memory.withoutStorage = memory.withoutStorage.union(lost)
        return (isGeneral || lost == members) && !new.isEmpty
            ? [.storageLost(nil)] : new.map { .storageLost($0) }
    }

    private mutating func lockMoves(_ status: EngineStatus) -> [StackEvent] {
        guard let master = status.view.master else { return [] }
        defer { (memory.holder, memory.holderNumber) = (master, memory.incarnations[master]?.number ?? 0) }
        guard let former = memory.holder, former != master else { return [] }
        return [
            .lockMoved(
                from: former,
                to: master,
                isHandover: memory.incarnations[former]?.number == memory.holderNumber
            )
        ]
    }
}
