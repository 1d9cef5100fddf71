/// Why the master has not ordered the start or the migration that a VM needs.
///
/// The pool record stores it, because back-offs and plans exist only in the master's memory. For a start,
/// the message continues a sentence about the VM. For a migration, it is a sentence of its own.
package indirect enum WaitReason: Codable, Explained {
    // A start.
    case poolInactive(state: String), held(holds: [Hold], home: String?)
    /// The record may be an old one: it comes from a backup, or else a record area could not be read.
    case recordUnverified(hosts: [String], isRestored: Bool)
    case importAwaitsHosts(hosts: [String]), hostRebooting(host: String), groupMigrating(vm: String)
    case imageChanging(disk: String), conflict(cause: VMConflict), savedImage(host: String), inUse(
        host: String,
        use: Use
    )
    case awaitsDefinition(hosts: [String]), runsOutsidePool(host: String), searching(hosts: [String])
    case backOff(failures: Int), capacityReserved, awaitsNamedHost, awaitsReports, suspect(vm: String)
    /// A VM of an earlier restart group comes first; `order` is nil if that VM is best-effort.
    case earlierGroup(vm: String, order: Int?, phase: Phase, delaySeconds: Int)

    /// A start or a migration. `memoryMiB` includes the `colocated` VMs, and `others` counts the hosts that
    /// `refusals` leaves out.
    case noHost(memoryMiB: Int, colocated: [String], refusals: [Refusal], others: Int)

    // A migration.
    case cannotMigrate(cause: MigrationObstacle), migrationsFailed(count: Int, cause: MigrationFailure)
    case restartsElsewhere, restartFirst(vm: String), job(job: GuestJob, percent: Int?)
    case migrationBackOff(cause: MigrationFailure?), migratesWith(vm: String), firstChecks(host: String)
    case awaitsOtherShutdowns

    /// What may be using a VM's disks on a host.
    package enum Use: String, Codable, Sendable {
        case order, guest, startByHand, migrationByHand, otherDomain
    }

    /// What an earlier restart group waits for.
    package enum Phase: String, Codable, Sendable { case start, readiness, delay }

    /// Why one host cannot take the VM.
    package struct Refusal: Codable, Hashable, Sendable, CustomStringConvertible {
        package var host: String
        package var obstacle: HostObstacle

        package init(host: String, _ obstacle: HostObstacle) {
            self.host = host
            self.obstacle = obstacle
        }

        package var description: String {
            if case .memory = obstacle { "\(host) \(obstacle)" } else { "\(host): \(obstacle)" }
        }
    }

    /// Whether a migration cannot take place as things are, as opposed to being delayed.
    package var preventsMigration: Bool {
        switch self {
        case .cannotMigrate, .migrationsFailed, .restartsElsewhere, .noHost: true
        default: false
        }
    }

    /// Whether the VM waits only for its turn, behind other VMs that start.
    package var isQueued: Bool {
        switch self {
        case .suspect, .earlierGroup, .awaitsReports: true
        default: false
        }
    }

    /// For `noHost`, the code of each host's obstacle stands under `host.NAME`.
    package var details: [String: String] {
        guard case .noHost(_, _, let refusals, _) = self else { return labelledValues }
        let hosts = refusals.map { ("host.\($0.host)", $0.obstacle.entry.code) }
        return labelledValues.filter { $0.key != "refusals" }.merging(hosts) { $1 }
    }

    package var entry: (code: String, message: String) {
        switch self {
        case .poolInactive(let state): ("pool-inactive", "is to be started; the pool is \(state)")
        case .held(let holds, let home):
            (
                "held",
                "needs the operator: "
                    + holds.map { "\($0); \($0.remedy(home: home ?? "its home"))" }.joined(
                        separator: "; also, "
                    )
            )
        case .recordUnverified(let hosts, let isRestored):
            (
                "record-unverified",
                "\(isRestored ? "VMs came from a backup" : "a record area could not be read"), so nothing is"
                    + " started until every host of the pool has said what it runs; waiting for \(hosts.listed)"
            )
        case .importAwaitsHosts(let hosts):
            (
                "import-awaits-hosts",
                "waits for \(hosts.listed), where the imported VMs may still run; let each join the"
                    + " pool, or switch it off and run 'holdfast host confirm-off HOST'"
            )
        case .hostRebooting(let host): ("host-rebooting", "waits until \(host) is back")
        case .groupMigrating(let vm):
            ("group-migrating", "waits until \(vm), with which it must run, has migrated")
        case .imageChanging(let disk):
            ("image-changing", "waits until nobody writes to \(disk) any more, as in a restore")
        case .conflict(let cause): ("conflict", "is not started: \(cause)")
        case .savedImage(let host):
            (
                "saved-image",
                "has a managed save image on \(host), which a boot would make stale; resume it there with"
                    + " 'virsh start', or discard it with 'virsh managedsave-remove'"
            )
        case .inUse(let host, let use): ("in-use", "\(use.message(host: host)); no second copy is started")
        case .awaitsDefinition(let hosts):
            (
                "awaits-definition",
                "waits for \(hosts.listed), which may have a newer definition of it and cannot report;"
                    + " repair that host, run 'holdfast host confirm-off' if it is off for maintenance, or start the"
                    + " recorded definition with 'holdfast vm start --force'"
            )
        case .runsOutsidePool(let host):
            ("runs-outside-pool", "runs on \(host), outside the pool; no second copy is started")
        case .searching(let hosts):
            (
                "searching",
                "waits for \(hosts.listed) to report that it does not run there ('holdfast host confirm-off'"
                    + " if a host is switched off)"
            )
        case .backOff(let failures):
            ("back-off", "it ended quickly \(failures) times in a row; the next try waits")
        case .capacityReserved:
            (
                "capacity-reserved",
                "it is best-effort, and its memory is kept for the next host failure that the pool must tolerate"
            )
        case .awaitsNamedHost: ("awaits-named-host", "waits for the report of the host that was named for it")
        case .awaitsReports: ("awaits-reports", "waits until all hosts have reported")
        case .suspect(let vm):
            (
                "suspect",
                "two hosts have died under it, so it starts last, and alone; 'holdfast vm start \(vm)' starts it now"
            )
        case .earlierGroup(let vm, let order, let phase, let seconds):
            ("queued", phase.message(vm: vm + (order.map { " (order \($0))" } ?? ""), delaySeconds: seconds))
        case .noHost(let memory, _, [], _):
            ("no-host", "needs \(memory) MiB; no host can take VMs at the moment")
        case .noHost(let memory, let colocated, let refusals, let others):
            (
                "no-host",
                "needs \(memory) MiB\(colocated.isEmpty ? "" : " together with \(colocated.listed)"); "
                    + (refusals.map(\.description) + (others > 0 ? ["and \(others) more"] : [])).listed
            )
        case .cannotMigrate(let cause): ("cannot-migrate", cause.description)
        case .migrationsFailed(let count, let cause):
            ("migrations-failed", "\(count) migrations have failed: \(cause)")
        case .restartsElsewhere: ("restarts-elsewhere", "it is restarted elsewhere")
        case .restartFirst(let vm): ("restart-first", "\(vm) is restarted first")
        case .job(let job, let percent): ("job", "\(job.message(percent: percent)) has to end first")
        case .migrationBackOff(let cause):
            (
                "migration-back-off",
                "its last move failed: \(cause?.description ?? "see 'holdfast history --steps'")"
            )
        case .migratesWith(let vm): ("migrates-with", "it moves together with \(vm)")
        case .firstChecks(let host): ("first-checks", "\(host) \(HostObstacle.firstChecks)")
        case .awaitsOtherShutdowns:
            ("awaits-other-shutdowns", "it waits a few seconds, in case the other hosts shut down too")
        }
    }
}

extension WaitReason.Use {
    /// Continues a sentence about the VM.
    package func message(host: String) -> String {
        switch self {
        case .order: "is being started or run by the pool on \(host)"
        case .guest: "runs on \(host), outside the pool's orders"
        case .startByHand: "is being started by hand on \(host)"
        case .migrationByHand: "is being moved by hand to \(host)"
        case .otherDomain: "shares a disk with another domain that runs on \(host)"
        }
    }
}

extension WaitReason.Phase {
    fileprivate func message(vm: String, delaySeconds: Int) -> String {
        switch self {
        case .start: "waits for \(vm), which is being started"
        case .readiness: "waits until \(vm) is ready"
        case .delay: "waits for the start-delay of \(vm), \(delaySeconds) s"
        }
    }
}

extension GuestJob {
    /// The job with its progress, if that is known.
    package func message(percent: Int?) -> String { description + (percent.map { " (\($0) % done)" } ?? "") }
}

extension [String] {
    fileprivate var listed: String { joined(separator: ", ") }
}
