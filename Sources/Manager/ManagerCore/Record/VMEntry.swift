package import DaemonAPI
package import ManagerAPI

/// One VM of the pool, as the record holds it.
///
/// Only the acting master changes an entry, in a `RecordTransaction`; every host reads it. An entry lasts
/// from `vm protect` to `vm release`. It holds facts only, from which each host derives the VM's `VMStatus`.
/// No host is ordered to start the VM while `startOrders` has an order.
///
/// In the record, the fields of all groups stand side by side, so their names must differ.
package struct VMEntry: Hashable, Sendable {
    /// Unique in the pool.
    package var name: String
    /// What the operator has set.
    package var spec = VMSpec()
    /// The content hash of the VM's definition.
    package var definitionHash: String
    /// The hosts that may be running the VM: at most one, unless it migrates or was found on another host.
    package var startOrders: [StartOrder] = []
    /// How the last start order ended.
    package var release: OrderRelease?
    /// Why the master has not ordered the start or the migration that the VM needs; nil if it needs none.
    package var wait: WaitReason?
    /// What the VM needs of a host besides memory; nil only in its state item, as needs are stored apart.
    @Boxed package var needs: GuestNeeds?
    /// Since when the history has all outages of the VM, in seconds since 1970; nil for
    /// `PoolHistory.outagesSince`.
    package var recordedSince: Int64?

    package var desired = DesiredState()
    package var preconditions = Preconditions()
    package var health = FailureCounts()
    package var migration = Migration()
    package var ownership = Owner()
    @Boxed package var storage = Storage()

    /// What the operator wants the VM to do.
    package struct DesiredState: Codable, Hashable, Sendable {
        /// Whether the VM should run.
        package var isOn = false
        /// The record version that set `isOn`; a host that has seen it acts on nothing older.
        package var since = RecordVersion.zero
        /// Stop without asking the guest.
        package var isStopForced = false
        /// The host that the operator chose for the next start; nil for none.
        package var homeHost: Int?
    }

    /// What must be settled before the VM's next start.
    package struct Preconditions: Codable, Hashable, Sendable {
        /// The VM is not started while it has any hold.
        package var holds: [Hold] = []
        /// The lost order for which the VM is held, until its host has reported what it kept of that run
        /// ([REC-3]).
        package var unreportedOrder: StartOrder?
        /// The overrides apply until the VM runs.
        package var overrides: StartOverrides?
        /// Which hosts must report that they do not run the VM, before its next start.
        package var search: Search?
        /// The record version after which those reports must be made.
        package var checkedFrom: RecordVersion?
    }

    /// How often the VM has failed lately.
    package struct FailureCounts: Codable, Hashable, Sendable {
        /// Failed starts and early exits in a row.
        package var failures = 0
        /// Nil unless the VM's last run has ended with a death of its host that nothing explains.
        package var suspicion: Suspicion?
        /// When the VM was last restarted for a silent guest agent, in seconds since 1970.
        package var heartbeatRestarts: [Int64]?
    }

    /// The migrations that the VM needs or has had; one under way is in `startOrders`.
    package struct Migration: Codable, Hashable, Sendable {
        /// A pending migration request.
        package var request: MoveRequest?
        /// The migrations of this run that have failed since the operator last asked for one.
        package var failed: FailedMoves?
        /// The host in maintenance that the VM was moved away from.
        package var movedFrom: Int?
    }

    /// Which host keeps the VM's definition, and which have kept it.
    package struct Owner: Codable, Hashable, Sendable {
        /// Nil only after an import, until the hosts have said which of them has its definition.
        package var home: Home?
        package var handovers: Handovers?
        /// The VM's hypervisor started it at boot until it joined the pool.
        package var autostarts: Bool?
    }

    /// What the pool knows about the VM's disks, firmware state and media.
    package struct Storage: Codable, Hashable, Sendable {
        /// Nil while the VM has had no other disks than those in `needs`.
        package var trail: DiskTrail?
        package var history: DiskHistory?
        package var homes: DiskHomes?
        /// The `clientAddresses` of the VM's newest run that has reported any; they outlast its report.
        package var clients: [String]?
        /// The last move of the VM's disks.
        package var move: DiskMove?
        /// The newest serial that any host has reported for each firmware file.
        package var firmwareSerials: [String: Int]?
        /// The media without which the VM runs, because its host cannot read them.
        package var missingMedia: String?
    }

    /// Consecutive deaths of hosts that the VM may have caused.
    package struct Suspicion: Codable, Hashable, Sendable {
        package var hosts: [String]
        /// From the VM's start to the last of these deaths, in seconds.
        package var seconds: Int64
    }

    package enum Search: String, Codable, Sendable {
        /// Before the VM's first start: every host that may be on.
        case everyHost
        /// Later: every host whose manager and hypervisor answer.
        case answeringHosts
    }

    /// A VM that is off and was never started.
    package init(name: String, memoryMiB: Int, definitionHash: String) {
        self.name = name
        spec.memoryMiB = memoryMiB
        self.definitionHash = definitionHash
    }

    /// Why the VM cannot run on another host, according to the operator or its definition; nil if it can.
    package var agileObstacle: MigrationObstacle? {
        spec.isBound == true ? .boundByOperator : needs?.migrationBlocker
    }

    /// The VM should run and may be started: no host may be running it.
    package var needsStart: Bool { desired.isOn && startOrders.isEmpty }
}

extension VMEntry {
    /// The VM's identity, which never changes; the record takes no VM without one.
    package var uuid: String { needs?.uuid ?? "" }
    /// The entries of `GuestNeeds.storages` that the VM needs while it runs, unlike boot files.
    var disksInUse: [String] {
        needs?.storages.filter { needs?.disks?[$0] != nil || !$0.hasPrefix("/") } ?? []
    }

    var hookProvidesDisks: Bool { spec.policy?.hookProvidesDisks == true }

    /// The VM has left a host without a known end, and may run anywhere ([OWN-3]).
    package var hasLeft: Bool {
        preconditions.holds.contains { if case .mayRunAnywhere = $0 { true } else { false } }
    }

    /// The host that the VM must stay on if it is bound; nil while the VM has no host.
    var boundHost: Int? {
        startOrders.first?.host ?? (preconditions.overrides?.trustsRecord == true ? desired.homeHost : nil)
            ?? ownership.home?.host
            ?? release?.host ?? desired.homeHost
    }

    /// The restarts for a silent guest agent in the hour before `wallSeconds`.
    func heartbeatRestarts(before wallSeconds: Int64) -> [Int64] {
        (health.heartbeatRestarts ?? []).filter { wallSeconds - $0 < 3600 }
    }
}

extension RunningGuest {
    /// Whether this guest is a run of `vm`.
    ///
    /// The guest's name counts only while its UUID is unknown.
    package func isRun(of vm: VMEntry) -> Bool { uuid.map { $0 == vm.uuid } ?? (name == vm.name) }
}
