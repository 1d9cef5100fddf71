package import DaemonAPI
import Health

/// What a manager reports about its host, for lists and for the check before high availability is enabled.
package struct HostFacts: Codable, Hashable, Sendable {
    /// The version of the host's daemon; empty while the daemon does not answer.
    package var version = ""
    /// What the host's daemon is doing; nil while the daemon does not answer.
    package var phase: PhaseWord?
    /// The statefile address in its configuration.
    package var statefile = ""
    /// The reasons why the host cannot be armed now; empty if there are none.
    package var obstacles: [Condition] = []
    /// The peers that the host does not hear on any heartbeat network.
    package var unheard: [String] = []
    /// What went wrong when its watchdog was last opened; nil when nothing did.
    package var watchdogError: String?
    /// What weakens protection on the host: the codes of its daemon's warnings.
    package var warnings: [Condition.Code] = []
    /// The faults that only the host can find; nil if it has none.
    package var conditions: [Condition]?
    /// Nil unless the host migrates over SSH with the pool's own keys.
    package var sshKeys: SSHKeys?
    /// What VMs of the pool need and the host lacks; nil if that is not known.
    package var gaps: HostGaps?
    /// The pool's open incident; nil if there is none, or no receiver of alerts.
    package var incident: IncidentMark?
    /// The host's view of which fence agents are distrusted or verified; nil if it knows of neither.
    package var agentTrust: AgentTrust?
    /// How far the host has come with a request that takes long; nil if it has none.
    package var taskProgress: String?
    /// The host's daemon cannot take part in decisions yet.
    package var isInLateWriteWait = false
    /// The host's IP addresses, apart from those of loopback.
    package var addresses: [String]?
    /// By row: the storage that this host gets only from the host in that row.
    ///
    /// Each item is the statefile or an entry of `GuestNeeds.storages`.
    package var servedBy: [Int: [String]]?
    /// Set until the host has found out who serves each disk, so `servedBy` may be incomplete.
    package var awaitsServers: Bool?
    /// What the host's kernel could still give to a VM, in MiB, give or take an eighth; nil if that is not
    /// known.
    package var availableMiB: Int?
    /// The host's NFS mounts; nil if it has none.
    package var nfsMounts: [NFSMount]?
    /// `storageDuty`, under its name in the record.
    var cephDuty: StorageDuty?

    /// Whether high availability is off on the host; if it dies now, its VMs are held ([REC-3]).
    package var isHighAvailabilityOff: Bool { phase == .disabled || phase == .unguarded }

    /// The facts of a host whose daemon does not answer, for this reason.
    package init(daemonError: String) { obstacles = [Condition(.daemonDown, ["error": daemonError])] }

    /// Derives the facts from the daemon's report and the problems of the watchdog device.
    package init(_ status: StatusReport, watchdogObstacles: [String]) {
        version = status.version
        phase = status.phase
        statefile = status.statefile.path
        unheard = status.hosts.filter { !$0.isOwn && !$0.isHeard }.map(\.name)
        warnings = status.warnings.map(\.code)
        if status.statefile.lateWriteWait != nil { isInLateWriteWait = true }
        if !status.fencing.isArmed {
            watchdogError = status.fencing.error
            obstacles = watchdogObstacles.map { Condition(.cannotArm, ["error": $0]) }
        }
        if let path = status.awaitedStatefile {
            obstacles.append(Condition(.statefileAbandoned, ["path": path]))
            return
        }
        guard status.statefile.isLive else {
            let error = status.statefile.error ?? "no access to the statefile succeeded lately"
            obstacles.append(Condition(.statefileUnusable, ["path": status.statefile.path, "error": error]))
            return
        }
        if status.phase == .unguarded {
            obstacles.append(
                Condition(.hostUnguarded)
            )
        }
        if let obstacle = status.joinObstacle, !HostFacts.passing.contains(obstacle.obstacle) {
            obstacles.append(Condition(.cannotArm, ["error": obstacle.message]))
        }
        let (own, largest) = (
            status.timing.certainlyDeadMilliseconds, status.timing.largestCertainlyDeadMilliseconds
        )
        if largest > 0, own > largest {
            obstacles.append(
                Condition(.otherTimes, ["timing": status.timing.choice])
            )
        }
    }

    /// Join obstacles that clear by themselves or are reported elsewhere.
    private static let passing: Set<JoinObstacleWord> = [
        .noStatefile, .lateWriteWait, .notHeard, .waitingForHosts, .notCertified, .poolDisabled, .watchdog,
    ]
}
