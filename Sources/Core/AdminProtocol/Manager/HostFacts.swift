
/// What a host's manager says of the host itself: for lists, and for the check before high availability is
/// switched on.
///
/// Words stay text, so that a host of an older version reads what a newer one writes.
package struct HostFacts: Codable, Hashable, Sendable {
    /// The version of its daemon; empty while the daemon does not answer.
    package var version = ""
    /// What its daemon is doing: a `PhaseWord`; empty while the daemon does not answer.
    package var phase = ""
    /// Where its configuration says that the statefile is.
    package var statefile = ""
    /// Why it could not be armed at the moment, in sentences; empty when nothing speaks against it.
    package var obstacles: [String] = []
    /// The hosts that it hears over no heartbeat network.
    package var unheard: [String] = []
    /// What went wrong when its watchdog was opened last; nil when nothing did.
    package var watchdogTrouble: String?
    /// What weakens protection there: the codes of its daemon's warnings.
    package var warnings: [String] = []
    /// How many processors it has for VMs; nil: not known.
    package var cpuCount: Int?
    /// What VMs of the pool need and it does not have; nil: not known.
    package var gaps: HostGaps?
    /// What it found where it was to try another statefile; nil when it was not, or tries still.
    package var trial: StatefileTrialAnswer?

    /// The facts of a host whose daemon does not answer, for this reason.
    package init(daemonTrouble: String) { obstacles = ["its daemon does not answer: \(daemonTrouble)"] }

    /// What follows from the daemon's report and from `watchdogObstacles`, which speak against the device.
    package init(_ status: StatusReport, watchdogObstacles: [String]) {
        (version, phase, statefile) = (status.version, status.phase.rawValue, status.statefile.path)
        unheard = status.hosts.filter { !$0.isOwn && !$0.isHeard }.map(\.name)
        warnings = status.warnings.map(\.code)
        if !status.fencing.isArmed {
            watchdogTrouble = status.fencing.trouble
            obstacles = watchdogObstacles
        }
        guard status.statefile.isLive else {
            let trouble = status.statefile.trouble ?? "no round succeeded lately"
            obstacles.append("it cannot use the statefile \(status.statefile.path): \(trouble)")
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

    /// What keeps a host from joining and goes by itself, or is told in another way.
    private static let passing: Set<JoinObstacleWord> = [
        .noStatefile, .quarantine, .notHeard, .waitingForHosts, .notCertified, .poolDisabled, .watchdog,
    ]
}
