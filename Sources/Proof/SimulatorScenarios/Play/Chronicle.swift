import LivesetEngine
package import PoolModel
package import Simulator

/// A host that was stopped by fencing.
package struct Fence: Equatable, Sendable {
    package let host: HostIndex
    /// When the host was reset, since the world's start.
    package let time: TimeSpan
    package let reason: FenceReason
}

/// A VM that its host lost, and its restart if any.
package struct LostVM: Equatable, Sendable {
    package let vm: Int
    /// Where the VM ran.
    package let host: HostIndex
    /// When the VM's host went down, or had stopped it.
    package let time: TimeSpan
    /// When the VM started again, and where; nil until then.
    package var restart: (time: TimeSpan, host: HostIndex)?

    package static func == (left: LostVM, right: LostVM) -> Bool {
        left.vm == right.vm && left.host == right.host && left.time == right.time
            && left.restart?.time == right.restart?.time && left.restart?.host == right.restart?.host
    }
}

/// A start of a VM that has run before.
package struct Restart: Equatable, Sendable {
    package let vm: Int
    /// The VM's previous host, where it may still be running.
    package let from: HostIndex
    /// Where the VM starts.
    package let host: HostIndex
    package let time: TimeSpan
}

/// The decisions of a run, copied from the trace before the trace drops them.
package struct Chronicle: Sendable {
    /// The trace entries that record a decision.
    ///
    /// The entries cover views (each once), fences, death certificates, masters, holds, storage loss and
    /// recovery, lifelines and VMs.
    package private(set) var decisions: [TraceEntry] = []
    /// Every fence.
    package private(set) var fences: [Fence] = []
    /// Every VM that was lost.
    package private(set) var lost: [LostVM] = []
    /// Every start of a VM that has run before, even if it was not known to be lost.
    package private(set) var restarts: [Restart] = []
    /// Where each VM runs now, according to the trace.
    package private(set) var vms: [Int: HostIndex] = [:]
    /// The newest view that any host adopted.
    package private(set) var epoch = Epoch.zero
    /// Where each VM ran last.
    private var places: [Int: HostIndex] = [:]
    private var reasons: [HostIndex: FenceReason] = [:]
    /// How many entries of the trace were taken.
    private var taken = 0

    package init() {}

    /// Processes new trace entries; call it often enough that the trace drops none unseen.
    mutating func process(from world: World) {
        let entries = world.trace.entries
        // The trace drops its oldest half at once when it is full.
        if entries.count < taken { taken -= Trace.limit / 2 }
        for entry in entries[taken...] { process(entry) }
        taken = entries.count
    }

    private mutating func process(_ entry: TraceEntry) {
        switch entry.what {
        case .viewAdopted(let newer, _, _, _, _):
            guard newer > epoch else { return }
            epoch = newer
        case .selfFence(let reason):
            reasons[entry.host] = .own(reason)
            return
        case .leaseRanOut:
            if reasons[entry.host] == nil { reasons[entry.host] = .own(.leaseExpired) }
            return
        case .booted, .daemonCrashed:
            reasons[entry.host] = nil
            return
        case .reset(let cause):
            lose(entry)
            guard cause != .person else { return }
            fences.append(
                Fence(host: entry.host, time: entry.time, reason: reasons[entry.host] ?? .notFed)
            )
        case .poweredOff, .guestsStopped(proven: true):
            lose(entry)
            return
        case .guestStarted(let vm): start(vm, entry)
        case .certified, .storageLost, .storageBack, .livingOnVouches, .livingOnAllLost, .livingOnMajority,
            .holdChanged,
            .mastership, .disarmed, .withdrawing, .isolated, .isolationEnded:
            break
        default:
            // The rest are not decisions: faults, chatter and observations of peers.
            return
        }
        decisions.append(entry)
    }

    private mutating func lose(_ entry: TraceEntry) {
        for (vm, host) in vms.sorted(by: { $0.key < $1.key }) where host == entry.host {
            lost.append(LostVM(vm: vm, host: host, time: entry.time))
            vms[vm] = nil
        }
    }

    private mutating func start(_ vm: Int, _ entry: TraceEntry) {
        if let from = places[vm] {
            restarts.append(Restart(vm: vm, from: from, host: entry.host, time: entry.time))
        }
        places[vm] = entry.host
        vms[vm] = entry.host
        for index in lost.indices where lost[index].vm == vm && lost[index].restart == nil {
            lost[index].restart = (entry.time, entry.host)
        }
    }

    /// The hosts that were fenced within `period`.
    package func fenced(_ period: Period = .ever) -> HostSet {
        var set = HostSet()
        for fence in fences where period.contains(fence.time) { set.insert(fence.host) }
        return set
    }

    /// Every certificate, with its time and its issuer.
    package var certificates: [(time: TimeSpan, by: HostIndex, certificate: DeathCertificate)] {
        decisions.compactMap { entry in
            if case .certified(let certificate) = entry.what {
                (entry.time, entry.host, certificate)
            } else {
                nil
            }
        }
    }
}
