import CephAccess
package import DaemonAPI
import Health
import LinuxPlatform
package import ManagerAPI
package import Mounts
package import PoolModel
package import Statefile
import Synchronization

/// One kind of storage for the disks of VMs.
///
/// A *place* is an entry of `GuestNeeds.storages`: a path, or the servers of a network disk. Every call may
/// block for as long as the storage does. `DiskContract` in the lab states what each backend must do.
package protocol DiskBackend: Sendable {
    /// Whether `place` is of this kind, also while it is not active on this host.
    func owns(_ place: String) throws(DiskError) -> Bool
    /// Reads past every cache; nil if this host could use the place, after `activate` if need be.
    func probe(_ place: String) -> DiskFault?
    /// Makes the place usable and current on this host, before a start or an incoming migration.
    func activate(_ place: String) throws(DiskError)
    /// Gives the place up after its VM has left. It throws, and changes nothing, while the place is open.
    func deactivate(_ place: String) throws(DiskError)
    /// What makes a failover unsafe there; nil if nothing is known.
    func condition(of place: String) -> Condition.Code?
    /// When a write fails while the storage is away; nil if it waits for ever, or nothing limits it here.
    func writeLimit(of place: String) -> WriteLimit?
    /// Whether writes to the place pass this host's gate ([GATE-1]); `unknown` while it cannot be reached.
    func passage(of place: String) -> GatePassage
    /// The names or addresses of which one must answer; empty for local storage and for a cluster.
    func servers(of place: String) -> [String]

    /// Makes the storage drop a dead host's locks; false if the client is of another kind.
    ///
    /// If the host's next life would be the same client, it asks `obstacle` just before the last step.
    func evict(_ client: DiskClient, unless obstacle: () -> String?) throws(DiskError) -> Bool
}

extension DiskBackend {
    package func activate(_ place: String) {}
    package func deactivate(_ place: String) {}
    package func condition(of place: String) -> Condition.Code? { nil }
    package func writeLimit(of place: String) -> WriteLimit? { nil }
    package func evict(_ client: DiskClient, unless obstacle: () -> String?) -> Bool { false }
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

/// All backends, as of one reading of the mount table.
package struct DiskBackends: Sendable {
    /// The first one that owns a place is its backend.
    private let all: [any DiskBackend]

    /// A list of logical volumes may be as old as `listAge`.
    ///
    /// `cephLogin` finds the key of an account.
    package init(
        mounts: MountTable? = try? MountTable(),
        listAge: TimeSpan = .seconds(10),
        cephLogin: RBDBackend.Login? = nil
    ) {
        all = [
            RBDBackend(login: cephLogin), NetworkBackend(), LVMBackend(listAge: listAge), DeviceBackend(),
            NFSBackend(mounts: mounts),
        ]
    }

    package func backend(of place: String) throws(DiskError) -> any DiskBackend {
        for backend in all where try backend.owns(place) { return backend }
        return FileBackend()
    }

    /// A place whose kind cannot be found out is probed as a file.
    package func probe(_ place: String) -> DiskFault? {
        ((try? backend(of: place)) ?? FileBackend()).probe(place)
    }

    /// Unlike `backend(of:)` it runs no program, because all paths are judged alike.
    package func passage(of place: String) -> GatePassage {
        if place.hasPrefix("/") { return FileBackend().passage(of: place) }
        return (try? backend(of: place))?.passage(of: place) ?? .bypasses(GateObstacle(.vmDisk, place))
    }

    /// Like `passage`, it runs no program.
    func servers(of place: String) -> [String] {
        (place.hasPrefix("/") ? FileBackend() : try? backend(of: place))?.servers(of: place) ?? []
    }

    package func condition(of place: String, named disk: String, vm: String) -> Condition? {
        guard let backend = try? backend(of: place) else { return nil }
        if let code = backend.condition(of: place) { return Condition(code, .vm(vm), ["disk": disk]) }
        guard let limit = backend.writeLimit(of: place), limit.seconds < WriteLimit.switchRebootSeconds else {
            return nil
        }
        return Condition(
            .shortDiskWait,
            .vm(vm),
            ["disk": disk, "seconds": "\(limit.seconds)", "setting": limit.setting]
        )
    }

    package func evict(_ client: DiskClient, unless obstacle: () -> String?) throws(DiskError) {
        for backend in all where try backend.evict(client, unless: obstacle) { return }
        preconditionFailure("each kind of client has a backend")
    }
}

/// Keeps probing the places of the VMs that should run.
package final class StorageProbe: Sendable {
    private let wanted = Mutex<Set<String>>([])
    private let examined = Mutex<Set<String>>([])
    private let watched = Mutex<(inUse: Set<String>, samples: Set<String>)>(([], []))
    private let diskServers = Mutex<[String: [StorageServerName]]>([:])
    private let resolver = Prober<[String], [StorageServerName]>(name: "hf-servers")
    private let prober = Prober<String, DiskFault>(name: "hf-storages", slack: .seconds(1))
    private let examiner = Prober<String, GatePassage>(name: "hf-passages", slack: .seconds(1))

    package init() {
        resolver.start { statefiles, report in
            for names in statefiles {
                let servers = names.flatMap { $0.hasPrefix("/") ? FileBackend().servers(of: $0) : [$0] }
                report(names, Self.resolve(servers), .seconds(60))
            }
        }
        prober.start { places, report in
            let backends = DiskBackends()
            for place in places {
                let fault = backends.probe(place)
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
            let backends = DiskBackends()
            for place in places {
                // A disk that fails, or is not active yet, keeps its last answer if it has one.
                let passage = backends.passage(of: place)
                if passage != .unknown {
                    let servers = Self.resolve(backends.servers(of: place))
                    self.diskServers.withLock { $0[place] = servers.isEmpty ? nil : servers }
                }
                let isKept = passage == .unknown && self.examiner.poll().findings[place] == .passes
                let unknown = GatePassage.bypasses(GateObstacle(.vmDisk, place))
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
    package func servers(statefile: [String]) -> [String: [StorageServerName]] {
        resolver.track([statefile: statefile.joined()])
        var all = diskServers.withLock { $0 }
        all[StorageServerName.statefile] = resolver.poll().findings[statefile]
        return all
    }

    /// Behind a loopback address, each host has a server of its own.
    private static func resolve(_ names: [String]) -> [StorageServerName] {
        names.map { name in
            let isLoopback = name.hasPrefix("127.") || ["::1", "localhost"].contains(name)
            return StorageServerName(name: name, isOwn: !isLoopback && OwnHost.isNamed(name) == true)
        }
    }

    /// The files of one mount hang together.
    ///
    /// Each device and each list of servers has its own lane.
    private static func lanes(of places: Set<String>) -> [String: String] {
        let table = try? MountTable()
        return Dictionary(
            uniqueKeysWithValues: places.map { place in
                let isFile = place.hasPrefix("/") && !place.hasPrefix("/dev/")
                return (place, isFile ? table?.mount(holding: place)?.folder ?? "/" : place)
            }
        )
    }

    /// Which of `places` cannot be used; it does not block.
    package func missing(of places: Set<String>, inUse: Set<String> = [], now: MonotonicInstant)
        -> MissingStorages
    {
        if wanted.withLock({ exchange(&$0, with: places) }) != places { prober.track(Self.lanes(of: places)) }
        if watched.withLock({ $0.inUse }) != inUse {
            let samples = prober.poll().samples(of: inUse)
            watched.withLock { $0 = (inUse, samples) }
            prober.hurry(samples, isUrgent: false)
        }
        return MissingStorages(prober.poll(), now: now)
    }
}
