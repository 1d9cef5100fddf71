import DaemonAPI
import Health
import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Notices when this host changes in a way that matters to a VM, and has that VM inspected again.
///
/// An inspection is too costly to repeat often. But it notes the outcome of each `HostNeed`, and those are
/// cheap, and shared by many VMs. Each duty has its own lane, because files and libvirt can hang.
final class NeedMonitor: Sendable {
    private enum Duty: Hashable {
        case needs, autostart, uplinks, taps
        /// The files of the VMs that use the same shared file systems.
        case files(lane: String)
    }

    /// What the last inspection of a VM has found.
    struct Entry: Sendable {
        var outcomes: [HostNeed: HostProbe.Outcome]
        var isDesiredOn: Bool
        /// As `DiskImages.lane` names it.
        var lane: String
    }

    /// What a running domain has for itself.
    private struct Holdings {
        let text: String
        let name: String
        let claims: Set<String>
        let amounts: [String: Int]

        init?(_ text: String) {
            guard let domain = try? DomainXML(text) else { return nil }
            self.text = text
            name = domain.name
            claims = Set(domain.hostNeeds.compactMap(\.claim))
            amounts = domain.needs.amounts
        }
    }

    private struct SharedState {
        /// By UUID.
        var entries: [String: Entry] = [:]
        var running: [String: Holdings] = [:]
        var pool: Set<String> = []
        /// The VMs that should run, and have no host.
        var waiting: Set<String> = []
        var probe: HostProbe?
        var jobs: [String: GuestJob] = [:]
        var deadUplinks: [String] = []
        var localNetworks: Set<String> = []
        var capacities: [String: Int] = [:]
        var lostTaps: [String: TapMonitor.Tap] = [:]
        var secrets: [String: String] = [:]
        var messages: [String] = []
        /// By lane.
        var fileRounds: [String: Int] = [:]
        /// When the last complete round of each duty began.
        var comparedAt: [Duty: MonotonicInstant] = [:]

        var duties: [Duty: String] {
            let all = [.needs, .autostart, .uplinks, .taps] + fileRounds.keys.map { Duty.files(lane: $0) }
            return Dictionary(uniqueKeysWithValues: all.map { ($0, "\($0)") })
        }
    }

    private let shared = Mutex(SharedState())
    private let prober = Prober<Duty, Never>(name: "hf-needs")
    private let monitor: LibvirtMonitor
    private let keyedDigest: KeyedDigest?
    private let counters: CounterStore

    init(monitor: LibvirtMonitor, counters: CounterStore, keyedDigest: KeyedDigest?) {
        self.counters = counters
        self.monitor = monitor
        self.keyedDigest = keyedDigest
    }

    /// `changed` is called with the UUID of a VM whose inspection is out of date.
    func begin(runDirectory: String?, changed: @escaping @Sendable (String) -> Void) {
        let owed = Mutex<Set<String>>([])
        let links = Mutex((Uplinks(), DomainJobs(directory: runDirectory)))
        let taps = Mutex(TapMonitor())
        prober.track(shared.withLock { $0.duties })
        prober.start { [self] duties, report in
            let (duty, begun) = (duties[0], BootClock().now())
            switch duty {
            case .needs:
                compare(changed, in: nil) { need, _ in !need.isFile }
                count()
            case .taps:
                let lost = taps.withLock {
                    $0.look(monitor.snapshot, pool: shared.withLock { $0.pool }) { message in
                        shared.withLock { $0.messages.append(message) }
                    }
                }
                shared.withLock { $0.lostTaps = lost }
            case .files(let lane):
                let round = shared.withLock { shared in
                    shared.fileRounds[lane]? += 1
                    return shared.fileRounds[lane] ?? 0
                }
                compare(changed, in: lane) { need, entry in
                    need.isFile && (entry.isDesiredOn || round % 5 == 0)
                }
            case .autostart: owed.withLock { startAwaited(&$0, changed) }
            case .uplinks:
                let (uplinks, jobs) = links.withLock {
                    ($0.0.dead(among: networks), $0.1.read(monitor.snapshot?.domains ?? []))
                }
                shared.withLock {
                    $0.deadUplinks = uplinks
                    $0.jobs = jobs
                }
            }
            if monitor.connection != nil { shared.withLock { $0.comparedAt[duty] = begun } }
            // No duty takes more than a thirtieth of the time.
            let pause = max(.seconds(duty == .uplinks ? 1 : 2), (BootClock().now() - begun) * 30)
            report(duty, nil, min(pause, .seconds(8)))
        }
    }

    func close() { prober.close() }
    func consumeMessages() -> [String] { shared.withLock { exchange(&$0.messages, with: []) } }

    func track(_ uuids: Set<String>, waiting: Set<String>) {
        shared.withLock { shared in
            shared.entries = shared.entries.filter { uuids.contains($0.key) }
            shared.waiting = waiting
            shared.pool = uuids
            let lanes = Set(shared.entries.values.map(\.lane))
            if lanes.count < shared.fileRounds.count {
                shared.fileRounds = shared.fileRounds.filter { lanes.contains($0.key) }
                prober.track(shared.duties)
            }
            guard !shared.secrets.isEmpty else { return }
            let needs = Set(shared.entries.values.flatMap(\.outcomes.keys))
            shared.secrets = shared.secrets.filter { needs.contains(.secret($0.key)) }
        }
    }

    /// Says what this host lacks of a VM's needs now, and keeps watching them.
    func obstacles(among needs: [HostNeed], of vm: TrackedVM, _ connection: LibvirtConnection)
        -> [HostObstacle]
    {
        let outcomes = needs.map(look(connection))
        let entry = Entry(
            outcomes: Dictionary(zip(needs, outcomes)) { $1 },
            isDesiredOn: vm.isDesiredOn,
            lane: DiskImages.lane(of: needs.compactMap(\.path).map(Directory.resolved))
        )
        shared.withLock { shared in
            shared.entries[vm.uuid] = entry
            if shared.fileRounds[entry.lane] == nil {
                shared.fileRounds[entry.lane] = 0
                prober.track(shared.duties)
            }
            for case (.network(let name, _), let outcome) in entry.outcomes {
                if outcome.isLocal {
                    shared.localNetworks.insert(name)
                } else {
                    shared.localNetworks.remove(name)
                }
            }
            for case (.secret(let name), let outcome) in entry.outcomes {
                shared.secrets[name] = outcome.stamp
            }
        }
        return outcomes.compactMap(\.obstacle)
    }

    func lane(of uuid: String) -> String? { shared.withLock { $0.entries[uuid]?.lane } }

    /// Since when the outcomes of the files of each lane, and of all other needs, are known to be current.
    var comparedAt: (files: [String: MonotonicInstant], others: MonotonicInstant) {
        let times = shared.withLock { $0.comparedAt }
        var files: [String: MonotonicInstant] = [:]
        for case (.files(let lane), let at) in times { files[lane] = at }
        return (files, times[.needs] ?? .distantPast)
    }

    func add(to inspection: inout Inspection) {
        prober.poll()
        shared.withLock { shared in
            inspection.emulator = shared.probe?.emulator
            inspection.jobs = shared.jobs.isEmpty ? nil : shared.jobs
            inspection.deadUplinks = shared.deadUplinks.isEmpty ? nil : shared.deadUplinks
            inspection.localNetworks = shared.localNetworks.isEmpty ? nil : shared.localNetworks.sorted()
            inspection.capacities = shared.capacities.isEmpty ? nil : shared.capacities
            for (uuid, tap) in shared.lostTaps {
                let lost = Condition(.vmOffBridge, .vm(uuid), ["tap": tap.name, "bridge": tap.bridge])
                inspection.conditions = (inspection.conditions ?? [:]).merging(
                    [uuid: [lost]],
                    uniquingKeysWith: +
                )
            }
            inspection.secrets = shared.secrets.isEmpty ? nil : shared.secrets
        }
    }

    func probe(_ connection: LibvirtConnection) -> HostProbe {
        if let probe = shared.withLock({ $0.probe }), probe.connection === connection { return probe }
        let probe = HostProbe(connection, keyedDigest: keyedDigest)
        shared.withLock { $0.probe = probe }
        counters.use(emulatorAccount: probe.account)
        return probe
    }

    /// Looks for a need as the host is now, with the domains that run on it.
    private func look(_ connection: LibvirtConnection) -> (HostNeed) -> HostProbe.Outcome {
        let (probe, (former, pool)) = (probe(connection), shared.withLock { ($0.running, $0.pool) })
        var running: [String: Holdings] = [:]
        for (uuid, texts) in monitor.snapshot?.texts ?? [:] {
            running[uuid] = former[uuid]?.text == texts.live ? former[uuid] : Holdings(texts.live)
        }
        shared.withLock { [running] in $0.running = running }
        return { [counters] need in
            if case .counter(let directory, let id) = need,
                let file = CounterFile(directory: directory, id: id)
            {
                return HostProbe.Outcome(
                    stamp: counters.finding(of: file, age: CheckTimes.counterInterval).stamp
                )
            }
            guard let claim = need.claim,
                let (uuid, holder) = running.first(where: { $0.value.claims.contains(claim) })
            else { return probe.outcome(of: need) }
            let rivalry = HostProbe.Outcome(obstacle: .claimedByDomain(resource: claim, domain: holder.name))
            if case .device = need { return rivalry }
            // A VM of the pool is no obstacle here, because the planner handles its claims.
            return pool.contains(uuid) ? HostProbe.Outcome() : rivalry
        }
    }

    private func compare(
        _ changed: (String) -> Void,
        in lane: String?,
        where isDue: (HostNeed, Entry) -> Bool
    ) {
        let entries = shared.withLock { $0.entries }
        guard !entries.isEmpty, let connection = monitor.connection else { return }
        let look = look(connection)
        var found: [HostNeed: HostProbe.Outcome] = [:]
        for (uuid, entry) in entries where lane == nil || entry.lane == lane {
            for (need, former) in entry.outcomes where isDue(need, entry) {
                let outcome = found[need] ?? look(need)
                found[need] = outcome
                guard outcome != former, connection.isAlive else { continue }
                // The host's list of networks must follow too.
                if !outcome.uplinks.isEmpty || need.networkName != nil { monitor.refresh() }
                changed(uuid)
            }
        }
    }

    /// Finds how much this host has of each limited resource: what is free, and what the pool's VMs have
    /// here.
    private func count() {
        guard let connection = monitor.connection else { return }
        let (entries, running, pool) = shared.withLock { ($0.entries, $0.running, $0.pool) }
        let needs = Set(entries.values.lazy.flatMap(\.outcomes.keys).filter(\.mayBeCounted))
        var capacities: [String: Int] = [:]
        for (name, free, total) in needs.compactMap(probe(connection).stock) {
            let own = running.reduce(0) { $0 + (pool.contains($1.key) ? $1.value.amounts[name] ?? 0 : 0) }
            capacities[name] = min(free + own, total)
        }
        shared.withLock { [capacities] in $0.capacities = capacities }
    }

    /// The interfaces below each of `GuestNeeds.networks`.
    private var networks: [String: [String]] {
        shared.withLock { $0.entries }.values.reduce(into: [:]) { networks, entry in
            for (need, outcome) in entry.outcomes where !outcome.uplinks.isEmpty {
                networks[need.networkName ?? outcome.uplinks[0]] = outcome.uplinks
            }
        }
    }

    /// Starts the storage pools and networks that libvirt could not start at the boot, for VMs that wait.
    ///
    /// `owed` keeps a VM that has found another host meanwhile, so that this host can take it next time.
    private func startAwaited(_ owed: inout Set<String>, _ changed: (String) -> Void) {
        let (entries, waiting) = shared.withLock { ($0.entries, $0.waiting) }
        func lacks(_ uuid: String) -> [HostNeed] {
            entries[uuid].flatMap { $0.isDesiredOn ? $0.outcomes : nil }?.filter { $1.obstacle != nil }.map(
                \.key
            )
                ?? []
        }
        owed = owed.union(waiting).filter { !lacks($0).isEmpty }
        let needs = Set(owed.flatMap(lacks))
        guard !needs.isEmpty, let connection = monitor.connection else { return }
        var started: [String] = []
        for name in Set(needs.compactMap(\.networkName)) {
            guard let state = connection.network(name), state.autostarts, !state.isActive else { continue }
            if connection.startNetwork(name) { started.append("network '\(name)'") }
        }
        for pool in connection.poolTexts(.awaitingAutostart).compactMap({ try? XMLTree(parsing: $0) }) {
            guard let name = pool["name"]?.text else { continue }
            let holdsPath = needs.contains { need in
                guard case .path(let path) = need, let directory = pool["target"]?["path"]?.text else {
                    return false
                }
                return path.hasPrefix(directory + "/")
            }
            if holdsPath || needs.contains(.storagePool(name)), connection.startPool(name) {
                started.append("storage pool '\(name)'")
            }
        }
        guard !started.isEmpty else { return }
        shared.withLock {
            $0.messages += started.map { "libvirt's \($0) was started, because a VM waits for it" }
        }
        monitor.refresh()
        owed.forEach(changed)
    }
}

extension HostNeed {
    /// Whether a probe of this need can hang with a file server.
    fileprivate var isFile: Bool {
        switch self {
        case .path, .disk, .overlays, .directory, .pipe, .emulator, .counter: true
        case .storagePool, .network, .bridge, .link, .tapName, .networkFilter, .address, .port, .secret,
            .device,
            .program, .vhostUser, .processor, .memoryNode, .hugePages, .securityModel,
            .claim:
            false
        }
    }

    fileprivate var path: String? {
        switch self {
        case .path(let path), .overlays(let path), .directory(let path), .pipe(let path, _),
            .emulator(let path):
            path
        default: nil
        }
    }

    fileprivate var mayBeCounted: Bool { if case .hugePages = self { true } else { networkName != nil } }

    fileprivate var networkName: String? { if case .network(let name, _) = self { name } else { nil } }
}
