package import DaemonAPI
import Health

/// `pool-audit`: submits an `AuditRequest`, which the read-only group may do too.
package struct PoolAuditCommand: AdminQuestion {
    package typealias Reply = RequestStatus
    package static let name = "pool-audit"
    package init() {}
}

/// What one host has measured; the command line judges it.
package struct HostAudit: Codable, Hashable, Sendable {
    /// The largest heartbeat that a pool of 64 hosts sends, in bytes of a UDP datagram (formats.md).
    package static let heartbeatBytes = 1452

    package struct Network: Codable, Hashable, Sendable {
        package var name = ""
        /// The physical ports below the network.
        package var ports: [String] = []
        /// The MTU of the network's interface; nil if it is unknown.
        package var mtu: Int?
        /// The MTU at which the largest heartbeat is not fragmented.
        package var neededMTU = 0
        /// The peers whose heartbeats do not arrive over this network.
        package var unheard: [String] = []
        /// The peers that answer small packets but not those of the largest heartbeat's size.
        package var narrow: [String] = []
        /// The peers that are heard, but for which the test with large packets has no result.
        package var unmeasured: [String] = []

        package init() {}
    }

    package struct Storage: Codable, Hashable, Sendable {
        /// `file`, `block`, `iscsi`, `nfs` or `rados`.
        package var transport = ""
        /// The number of portals or multipath paths; nil if it is unknown.
        package var pathCount: Int?
        package var failedPaths: [String] = []
        /// The physical ports towards the statefile's servers; empty if they are unknown.
        package var ports: [String] = []
        /// The longest request since the daemon's start.
        package var longestMilliseconds = 0
        /// The time that the timing profile allows for a request.
        package var deadlineMilliseconds = 0

        package init() {}
    }

    /// The worst wait of one kind since the daemon's start.
    package struct Delay: Codable, Hashable, Sendable {
        package var longestMilliseconds: Int
        /// The timing profile's timeout for this kind of wait.
        package var limitMilliseconds: Int
    }

    /// The Ceph pool of the statefile.
    package struct CephCopies: Codable, Hashable, Sendable {
        package var pool = ""
        /// How many copies of each object Ceph keeps.
        package var size = 0
        /// The fewest copies with which Ceph still serves reads and writes.
        package var minSize = 0
        /// Whether an OSD has an address of this host.
        package var runsOSD = false

        package init() {}
    }

    package struct Libvirt: Codable, Hashable, Sendable {
        /// Why the host's own libvirtd cannot be used; nil if it can.
        package var error: String?
        /// What happened to a start that the hook had to refuse; nil if it was refused.
        package var hookError: String?
        /// The domains that libvirtd starts at boot.
        package var autostarted: [String] = []
        /// The file that makes libvirt-guests start guests at boot; nil if none does.
        package var startsGuestsAtBoot: String?
        /// By peer: why this host cannot migrate VMs there.
        package var unreachable: [String: String] = [:]
        /// Nil from an older manager.
        package var daemon: LibvirtDaemon?
        /// Set if SELinux is enforcing without Holdfast's policy module.
        package var lacksPolicyModule: Bool?
        /// An SELinux boolean that this host's VMs need, and that is off.
        package var disabledBoolean: String?

        package var daemonName: String { (daemon ?? .libvirtd).rawValue }

        package init() {}
    }

    package var networks: [Network] = []
    package var storage = Storage()
    /// The worst statefile round; nil if none was measured.
    package var round: Delay?
    /// The longest time between two heartbeats of a peer on one network; nil if none was measured.
    package var silence: Delay?
    /// Nil unless the statefile is in RADOS and Ceph has answered.
    package var ceph: CephCopies?
    package var libvirt: Libvirt?
    /// The daemon's warnings, and what kept a measurement from being made.
    package var warnings: [Condition] = []
    /// The processor models that VMs can have; nil if libvirt has not said.
    package var cpuModels: [String]?
    /// What the host lacks for a mirror; nil if nothing.
    package var mirrorObstacle: String?
    /// The offsets of the host's time zone from UTC in January and in July, in seconds.
    package var utcOffsets: [Int64] = []

    package init() {}
}

extension HostAudit {
    /// Takes the worst delays from the daemon's figures.
    package mutating func recordDelays(_ figures: FiguresReport, timing: TimingReport) {
        func longest(_ histogram: HistogramReport) -> Int? {
            histogram.counts.contains { $0 > 0 } ? Int(histogram.longestMicroseconds / 1000) : nil
        }
        round = longest(figures.rounds).map {
            Delay(longestMilliseconds: $0, limitMilliseconds: timing.storageTimeoutMilliseconds)
        }
        silence = figures.heartbeatDelays.compactMap(longest).max().map {
            Delay(
                longestMilliseconds: $0 + timing.heartbeatIntervalMilliseconds,
                limitMilliseconds: timing.networkTimeoutMilliseconds
            )
        }
    }

    /// What the host can tell from its own measurements, without those of its peers.
    package func conditions(on host: String) -> [Condition] {
        warnings.map { $0.subject == .pool ? $0.on(host) : $0 } + (libvirt?.conditions(on: host) ?? [])
    }
}

extension HostAudit.Libvirt {
    package func conditions(on host: String) -> [Condition] {
        [
            hookError.map { Condition(.noHook, .host(host), ["error": $0, "daemon": daemonName]) },
            lacksPolicyModule == true ? Condition(.noSELinuxModule, .host(host)) : nil,
            disabledBoolean.map { Condition(.selinuxBoolean, .host(host), ["boolean": $0]) },
            startsGuestsAtBoot.map { Condition(.guestsStartAtBoot, .host(host), ["file": $0]) },
        ].compactMap(\.self)
    }
}

extension Condition {
    /// Judges the domains that each host starts at boot; `vms` are the names of the pool's VMs.
    package static func ofAutostarts(_ domains: [String: [String]], vms: Set<String>) -> [Condition] {
        let hostCounts = Dictionary(domains.values.joined().map { ($0, 1) }, uniquingKeysWith: +)
        return domains.sorted { $0.key < $1.key }.flatMap { host, names in
            names.map { name in
                let canRunTwice = vms.contains(name) || hostCounts[name] != 1
                return Condition(canRunTwice ? .autostartTwice : .autostart, .host(host), ["domain": name])
            }
        }
    }
}
