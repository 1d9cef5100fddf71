package import DaemonAPI
import Health
import LinuxPlatform
package import ManagerAPI
import Mounts
package import PoolModel
package import Statefile
import Synchronization

/// One `DiskPlace`, as its kind of storage handles it on this host.
///
/// Every call may block for as long as the storage does. `DiskContract` in the lab states what each backend
/// must do.
package protocol DiskBackend: Sendable {
    /// Reads past every cache; nil if this host could use the disk, after `activate` if need be.
    func probe() -> DiskFault?
    /// Makes the disk usable and current on this host, before a start or an incoming migration.
    func activate() throws(DiskError)
    /// Gives the disk up after its VM has left. The call throws, and changes nothing, while the disk is open.
    func deactivate() throws(DiskError)
    /// Whether the disk can be opened only on the host that is about to run its VM.
    var isExclusive: Bool { get }

    /// What makes a failover unsafe on this storage; nil if nothing is known.
    var condition: Condition.Code? { get }
    /// When a write fails while the storage is away; nil if it waits for ever, or nothing limits it here.
    var writeLimit: WriteLimit? { get }
    /// Whether writes to the disk pass this host's gate ([GATE-1]); `unknown` while it cannot be reached.
    var passage: GatePassage { get }
    /// The names or addresses of which one must answer; empty for local storage and for a cluster.
    var servers: [String] { get }
}

extension DiskBackend {
    package func activate() {}
    package func deactivate() {}
    package var isExclusive: Bool { false }
    package var condition: Condition.Code? { nil }
    package var writeLimit: WriteLimit? { nil }
}

extension GatePassage {
    /// The passage of writes that go through the kernel's network stack to `servers`.
    init(of place: String, servers: [String]) {
        let areOwn = servers.map(OwnHost.isNamed)
        self =
            areOwn.contains(true)
            ? .bypasses(GateObstacle(.ownServer, place)) : areOwn.contains(nil) ? .unknown : .passes
    }
}

/// A storage has not done what it was asked.
package struct DiskError: Error, CustomStringConvertible {
    package let description: String

    init(_ cause: some Error) { description = "\(cause)" }
}

extension DiskPlace {
    /// The disk's backend, also while the disk is not active here.
    ///
    /// The list of logical volumes may be `listAge` old.
    package func backend(listAge: TimeSpan = .seconds(10)) throws(DiskError) -> any DiskBackend {
        if case .path(let path) = self, let volume = try LVMBackend(path: path, listAge: listAge) {
            return volume
        }
        return plainBackend
    }

    /// Takes a logical volume for an ordinary device, and so runs no program.
    var plainBackend: any DiskBackend {
        switch self {
        case .path(let path): MirrorBackend(path: path) ?? FileBackend(path: path)
        case .network(let servers): NetworkBackend(addresses: servers)
        case .ceph(let monitors): RBDBackend(monitors: monitors)
        }
    }

    /// A path whose kind cannot be found out is probed as a file.
    package func probe() -> DiskFault? { ((try? backend()) ?? plainBackend).probe() }

    package var passage: GatePassage { plainBackend.passage }

    package var isExclusive: Bool { plainBackend.isExclusive }

    package func condition(named disk: String, vm: String) -> Condition? {
        if let code = plainBackend.condition { return Condition(code, .vm(vm), ["disk": disk]) }
        guard let limit = plainBackend.writeLimit, limit.seconds < WriteLimit.switchRebootSeconds else {
            return nil
        }
        return Condition(
            .shortDiskWait,
            .vm(vm),
            ["disk": disk, "seconds": "\(limit.seconds)", "setting": limit.setting]
        )
    }
}

/// Keeps probing the places of the VMs that should run.
package final class StorageProbe: Sendable {
    private let wanted = Mutex<Set<String>>([])
    /// The mount points by which the lanes were chosen, and when they were read.
    private let mounts = Mutex((points: [String](), at: MonotonicInstant.distantPast))
    private let examined = Mutex<Set<String>>([])
    private let watched = Mutex<(inUse: Set<String>, samples: Set<String>)>(([], []))
    private let stalled = Mutex<[String: ClosedRange<MonotonicInstant>]>([:])
    private let diskServers = Mutex<[String: [StorageServerName]]>([:])
    private let resolver = Prober<[String], [StorageServerName]>(name: "hf-servers")
    private let prober = Prober<String, DiskFault>(name: "hf-storages", slack: .seconds(1))
    private let examiner = Prober<String, GatePassage>(name: "hf-passages", slack: .seconds(1))

    package init() {
        resolver.start { statefiles, report in
            for names in statefiles {
                let servers = names.flatMap { $0.hasPrefix("/") ? FileBackend(path: $0).servers : [$0] }
                report(names, Self.resolve(servers), .seconds(60))
            }
        }
        prober.start { places, report in
            for place in places {
                let fault = DiskPlace(place).map { $0.probe() } ?? .absent
                report(
                    place,
                    fault,
                    DiskFault.pause(
                        after: fault,
                        isSample: self.watched.withLock { $0.samples.contains(place) }
                    )
                )
            }
        }
        examiner.start { places, report in
            for place in places {
                // A disk that fails, or is not active yet, keeps its last answer if it has one.
                let (backend, unknown) = (
                    DiskPlace(place)?.plainBackend, GatePassage.bypasses(GateObstacle(.vmDisk, place))
                )
                let passage = backend?.passage ?? unknown
                let servers = passage == .unknown ? nil : Self.resolve(backend?.servers ?? [])
                self.diskServers.withLock { $0[place] = servers ?? $0[place] ?? [] }
                let isKept = passage == .unknown && self.examiner.poll().findings[place] == .passes
                report(
                    place,
                    isKept ? .passes : passage == .unknown ? unknown : passage,
                    .seconds(passage == .unknown ? 2 : 60)
                )
            }
        }
    }

    /// Whether writes to each of `places` pass the gate, as far as that is known; it does not block.
    package func passages(of places: Set<String>) -> [String: GatePassage] {
        if examined.withLock({ exchange(&$0, with: places) }) != places {
            examiner.track(Self.lanes(of: places))
            diskServers.withLock { $0 = $0.filter { places.contains($0.key) } }
        }
        return examiner.poll().findings
    }

    /// The servers of the examined places, and of the statefile, which is given as its path or its servers.
    package func servers(statefile: [String]) -> StorageServers {
        resolver.track([statefile: statefile.joined()])
        var all = StorageServers()
        all.found = diskServers.withLock { $0 }
        all.pending = examined.withLock { $0 }.subtracting(all.found.keys)
        all.found[StorageServerName.statefile] = resolver.poll().findings[statefile]
        return all
    }

    /// Marks the names that lead to this host, except loopback addresses, which differ on each host.
    private static func resolve(_ names: [String]) -> [StorageServerName] {
        names.map { name in
            let isLoopback = name.hasPrefix("127.") || ["::1", "localhost"].contains(name)
            return StorageServerName(name: name, isOwn: !isLoopback && OwnHost.isNamed(name) == true)
        }
    }

    /// Gives the files of one mount the same lane, because they hang together.
    ///
    /// Each device and each list of servers has its own lane.
    private static func lanes(of places: Set<String>) -> [String: String] {
        let table = try? MountTable()
        return Dictionary(
            uniqueKeysWithValues: places.map { place in
                let isFile = place.hasPrefix("/") && !place.hasPrefix("/dev/")
                return (place, isFile ? table?.mount(holding: place)?.directory ?? "/" : place)
            }
        )
    }

    /// Which of `places` cannot be used; it does not block.
    package func missing(of places: Set<String>, inUse: Set<String> = [], now: MonotonicInstant)
        -> MissingStorages
    {
        // A share that is mounted later needs a lane of its own, or its hang would count for other disks.
        let haveMountsChanged = mounts.withLock { known in
            guard now - known.at >= .seconds(10) else { return false }
            let points = (try? MountTable())?.mounts.map(\.directory) ?? []
            return exchange(&known, with: (points, now)).points != points
        }
        if wanted.withLock({ exchange(&$0, with: places) }) != places || haveMountsChanged {
            prober.track(Self.lanes(of: places))
        }
        if watched.withLock({ $0.inUse }) != inUse {
            let samples = prober.poll().samples(of: inUse)
            watched.withLock { $0 = (inUse, samples) }
            prober.hurry(samples, isUrgent: false)
        }
        var missing = MissingStorages(prober.poll(), now: now)
        stalled.withLock { former in
            lazy var waiting = TCPConnection.backedOff().map(\.remote)
            // A probe makes a new connection. The emulator's own still waits for its next retransmission.
            for (place, onset) in former where missing.stalled[place] == nil && inUse.contains(place) {
                guard case .network(let servers) = DiskPlace(place) else { continue }
                if waiting.contains(where: { end in servers.contains { $0.mayBe(end) } }) {
                    missing.stalled[place] = onset
                }
            }
            former = missing.stalled
        }
        return missing
    }
}

extension DiskPlace.Server {
    /// A name matches every address, because a lookup may block.
    fileprivate func mayBe(_ address: SocketAddress) -> Bool {
        port == address.port
            && SocketAddress("[\(host)]", defaultPort: port)?.mapped ?? address.mapped == address.mapped
    }
}
