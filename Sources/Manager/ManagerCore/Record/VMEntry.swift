package import DaemonAPI
package import ManagerAPI

/// One VM of the pool, as the record holds it.
///
/// A new field must also be added in VMEntry+Coding.swift.
package struct VMEntry: Hashable, Sendable {
    /// Unique in the pool.
    package var name: String
    /// What the operator has set.
    package var spec = VMSpec()
    /// The content hash of the VM's definition.
    package var definitionHash: String
    /// Whether the VM should run.
    package var isWantedOn = false
    /// The record version that set `isWantedOn`; a host that has seen it acts on nothing older.
    package var wantedSince = RecordVersion.zero
    /// Stop without asking the guest.
    package var isStopForced = false
    /// The host that the operator chose for the next start; nil for none.
    package var homeHost: Int?
    /// The hosts that may be running the VM: at most one, unless it migrates or was found on another host.
    package var startOrders: [StartOrder] = []
    /// How the last start order ended.
    package var release: OrderRelease?
    /// Failed starts and early exits in a row.
    package var failures = 0
    /// Why the master has not ordered the start or the migration that the VM needs; nil if it needs none.
    package var wait: WaitReason?
    /// Nil unless the VM's last run has ended with a death of its host that nothing explains.
    package var suspicion: Suspicion?
    // What later versions added is optional, so that a record without it can be read.
    /// What the VM needs of a host besides memory; nil only in its state item, as needs are stored apart.
    @Boxed package var needs: GuestNeeds?
    /// A pending migration request.
    package var moveTo: MoveRequest?
    /// The migrations of this run that have failed since the operator last asked for one.
    package var failedMoves: FailedMoves?
    /// The host in maintenance that the VM was moved away from.
    package var movedFrom: Int?
    /// The VM is not started while it has any hold.
    package var holds: [Hold] = []
    /// Nil while the VM has had no other disks than those in `needs`.
    package var diskTrail: DiskTrail?
    /// The lost order for which the VM is held, until its host has reported what it kept of that run
    /// ([REC-3]).
    package var unreportedOrder: StartOrder?
    /// The overrides apply until the VM runs.
    package var overrides: StartOverrides?
    /// Which hosts must report that they do not run the VM, before its next start.
    package var search: Search?
    /// The record version after which those reports must be made.
    package var checkedFrom: RecordVersion?
    /// The newest serial that any host has reported for each firmware file.
    package var firmwareSerials: [String: Int]?
    /// When the VM was last restarted for a silent guest agent, in seconds since 1970.
    package var heartbeatRestarts: [Int64]?
    package var diskHistory: DiskHistory?
    package var diskHomes: DiskHomes?
    /// The `clientAddresses` of the VM's newest run that has reported any; they outlast that host's report.
    package var diskClients: [String]?
    /// Nil only after an import, until the hosts have said which of them has its definition.
    package var home: Home?
    package var handovers: Handovers?
    /// The VM's hypervisor started it at boot until it joined the pool.
    package var autostarts: Bool?
    /// Since when the ledger has all outages of the VM, in seconds since 1970; nil for `Ledger.outagesSince`.
    package var recordedSince: Int64?
    /// The media without which the VM runs, because its host cannot read them.
    package var missingMedia: String?

    /// The last move of the VM's disks.
    @Boxed package var diskMove: DiskMove?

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
    package var needsStart: Bool { isWantedOn && startOrders.isEmpty }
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
    package var hasLeft: Bool { holds.contains { if case .mayRunAnywhere = $0 { true } else { false } } }

    /// The host that the VM must stay on if it is bound; nil while the VM has no host.
    var boundHost: Int? {
        startOrders.first?.host ?? (overrides?.trustsRecord == true ? homeHost : nil) ?? home?.host
            ?? release?.host ?? homeHost
    }

    /// The restarts for a silent guest agent in the hour before `wallSeconds`.
    func heartbeatRestarts(before wallSeconds: Int64) -> [Int64] {
        (heartbeatRestarts ?? []).filter { wallSeconds - $0 < 3600 }
    }
}

extension RunningGuest {
    /// Whether this guest is a run of `vm`.
    ///
    /// The guest's name counts only while its UUID is unknown.
    package func isRun(of vm: VMEntry) -> Bool { uuid.map { $0 == vm.uuid } ?? (name == vm.name) }
}
