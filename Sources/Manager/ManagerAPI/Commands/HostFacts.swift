package import DaemonAPI
package import Health

/// What a manager reports about its host, for lists and for the check before high availability is enabled.
///
/// Enumerations are stored as text, so that an older version can read what a newer one writes.
package struct HostFacts: Codable, Hashable, Sendable {
    /// The version of its daemon; empty while the daemon does not answer.
    package var version = ""
    /// What its daemon is doing: a `PhaseWord`; empty while the daemon does not answer.
    package var phase = ""
    /// The statefile address in its configuration.
    package var statefile = ""
    /// The reasons why it cannot be armed now; empty if there are none.
    package var obstacles: [String] = []
    /// The hosts that it does not hear on any heartbeat network.
    package var unheard: [String] = []
    /// What went wrong when its watchdog was last opened; nil when nothing did.
    package var watchdogError: String?
    /// What weakens protection there: the codes of its daemon's warnings.
    package var warnings: [String] = []
    /// The critical conditions that only it can find; nil if it has none.
    package var conditions: [Condition]?
    /// Nil unless it migrates over SSH with the pool's own keys.
    package var sshKeys: SSHKeys?
    /// What VMs of the pool need and it does not have; nil: not known.
    package var gaps: HostGaps?
    /// The pool's open incident; nil if there is none, or no receiver of alerts.
    package var incident: IncidentMark?
    /// What it knows about fence agents that lied; nil if none ever did.
    package var agentTrust: AgentTrust?
    /// How far it has come with a request that takes long; nil if it has none.
    package var taskProgress: String?
    /// Its daemon cannot take part in decisions yet.
    package var isInQuarantine = false
    /// Its NFS mounts; nil if it has none.
    package var nfsMounts: [NFSMount]?
    /// `storageDuty`, under its name in the record.
    var cephDuty: StorageDuty?

    /// The facts of a host whose daemon does not answer, for this reason.
    package init(daemonError: String) { obstacles = ["its daemon does not answer: \(daemonError)"] }

    /// Derives the facts from the daemon's report and the problems of the watchdog device.
    package init(_ status: StatusReport, watchdogObstacles: [String]) {
        version = status.version
        phase = status.phase.rawValue
        statefile = status.statefile.path
        unheard = status.hosts.filter { !$0.isOwn && !$0.isHeard }.map(\.name)
        warnings = status.warnings.map(\.code)
        if status.statefile.quarantine != nil { isInQuarantine = true }
        if !status.fencing.isArmed {
            watchdogError = status.fencing.error
            obstacles = watchdogObstacles
        }
        if let path = status.awaitedStatefile {
            obstacles.append("it waits for the new statefile at \(path); see 'holdfast status' there")
            return
        }
        guard status.statefile.isLive else {
            let error = status.statefile.error ?? "no round succeeded lately"
            obstacles.append("it cannot use the statefile \(status.statefile.path): \(error)")
            return
        }
        if status.phase == .unguarded {
            obstacles.append(
                "it runs unguarded since an emergency disable: reboot it when its VMs may stop"
            )
        }
        if let obstacle = status.joinObstacle, !HostFacts.passing.contains(obstacle.obstacle) {
            obstacles.append(obstacle.sentence)
        }
        let (own, largest) = (
            status.timing.certainlyDeadMilliseconds, status.timing.largestCertainlyDeadMilliseconds
        )
        if largest > 0, own > largest {
            obstacles.append(
                "its times (\(status.timing.choice)) let it live \(own) ms without a sign of life, and the statefile"
                    + " was formatted for \(largest) ms: choose the profile of the other hosts"
            )
        }
    }

    /// Join obstacles that clear by themselves or are reported elsewhere.
    private static let passing: Set<JoinObstacleWord> = [
        .noStatefile, .quarantine, .notHeard, .waitingForHosts, .notCertified, .poolDisabled, .watchdog,
    ]
}
