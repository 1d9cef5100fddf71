/// Everything an operator wants to know of one host, as its daemon sees it at one instant.
///
/// All hosts are named by their names in the host table; ages are in milliseconds at `takenAtNanoseconds`.
package struct StatusReport: Codable, Sendable, Equatable {
    /// The daemon's version.
    package var version = ""
    /// This host's name.
    package var host = ""
    /// This host's row of the host table.
    package var index = 0
    /// The pool generation's UUID; empty while the statefile was never read.
    package var generation = ""
    /// When this was taken, in nanoseconds of the boot clock.
    package var takenAtNanoseconds: Int64 = 0
    /// How long this daemon has run.
    package var daemonAgeMilliseconds = 0
    /// What this host is doing.
    package var phase = PhaseWord.empty
    /// What the adopted view says the pool does.
    package var poolState = PoolStateWord.enabling
    /// The adopted view's position in the chain.
    package var epoch: UInt64 = 0
    package var incarnation = IncarnationReport()
    /// The members of the adopted view.
    package var members: [String] = []
    /// Who may be alive: members and removed hosts not certified dead ([SAFE-1]).
    package var liveset: [String] = []
    /// The master of the adopted view.
    package var master: String?
    /// This host acts as master ([VIEW-6]).
    package var isActingMaster = false
    /// Until when this host may run.
    package var lease = LeaseReport()
    package var statefile = StatefileReport()
    /// The published netOK: the heartbeat networks' links are up and the ping target answers.
    package var netOK = false
    /// A hold of [FAULT-3] is in force: the statefile alone carries liveness.
    package var hold = false
    package var networks: [NetworkReport] = []
    package var fencing = FencingReport()
    package var timing = TimingReport()
    /// What keeps this host from joining; nil when nothing does.
    package var joinObstacle: JoinObstacleReport?
    /// Guests run on this host, or may.
    package var hasGuests = false
    /// One row for each host of the table, own row included.
    package var hosts: [HostReport] = []
    /// What was refused since the daemon's start, by place and cause; causes with count 0 are left out.
    package var rejections: [RejectionReport] = []
    /// What currently weakens protection here.
    package var warnings: [Condition] = []
    /// How many VMs are not protected, as a sentence; the command line adds it.
    package var unprotected: String?
    /// True if XAPI restarts the VMs, so that there is no manager; absent otherwise.
    package var isUnderXAPI: Bool?
    package var gate: GateReport?
    /// What a host survives.
    package var outageLimits: OutageLimits?
    /// The armed hosts with a statefile that have answered this daemon while it had none; nil if it has one.
    package var workingHosts: [String]?
    /// The address of the next statefile, while a command has made this host abandon its present one.
    package var awaitedStatefile: String?
    /// `pool recover` has made a new statefile, and the pool has not been active since.
    package var isRecovering: Bool?

    package init() {}
}

/// One incarnation of a host.
package struct IncarnationReport: Codable, Sendable, Equatable {
    /// Grows with each incarnation.
    package var number: UInt32 = 0
    /// The kernel's boot id, 32 hex digits.
    package var boot = ""
    /// The daemon run's nonce, 16 hex digits.
    package var nonce = ""

    /// No incarnation at all.
    package init() {}
}

/// A host's right to run.
package struct LeaseReport: Codable, Sendable, Equatable {
    /// Which rule carries the lease.
    package var ground = LeaseGroundWord.none
    /// The end in nanoseconds of the boot clock; nil without a lease.
    package var untilNanoseconds: Int64?
    /// How much is left; negative when it ran out; nil without a lease.
    package var leftMilliseconds: Int?
    /// The other hosts of the majority; nil unless the ground is `majority`.
    package var partners: [String]?
    /// How much longer the majority may run without storage; nil unless the ground is `majority`.
    package var majorityLeftMilliseconds: Int?

    package init() {}

    /// The situation of a host that lives in a majority, in words; nil for any other.
    package var majorityMessage: String? {
        guard let partners, let left = majorityLeftMilliseconds else { return nil }
        return "storage is away; this host lives on with \(partners.joined(separator: ", ")) for another"
            + " \(left / 1000) s"
    }
}

/// The shared sectors as this host sees them.
package struct StatefileReport: Codable, Sendable, Equatable {
    package var path = ""
    /// A good round within the storage timeout Ts.
    package var isLive = false
    /// Age of the newest good round by its issue time; nil before the first.
    package var lastGoodRoundAgeMilliseconds: Int?
    /// What went wrong when the statefile was opened or used last; nil when nothing did.
    package var error: String?
    /// How the statefile is reached: file, block, iscsi or nfs; nil before it was opened.
    package var transport: String?
    /// The paths to the statefile: one per portal of a target, otherwise a single one.
    package var paths: [StatefilePathReport] = []
    /// What the storage thread is doing now; nil while it waits for the next round.
    package var activity: String?
    /// For how long the storage thread has been doing that.
    package var activityAgeMilliseconds: Int?
    /// The activity has exceeded the pool's I/O deadline: a kernel call or a server hangs.
    package var isHanging = false
    /// What keeps this run of the daemon from taking part in decisions; nil if nothing does.
    package var lateWriteWait: String?

    package init() {}
}

package struct StatefilePathReport: Codable, Sendable, Equatable {
    package enum State: String, Codable, CaseIterable, Sendable {
        case untried, connecting, active, standby, failed
    }

    /// Where the path leads.
    package var name = ""
    package var state = State.untried
    /// How long the path has been in that state.
    package var stateAgeMilliseconds: Int?
    /// How long the path's newest request took; nil before the first.
    package var lastLatencyMicroseconds: Int?
    /// How long the path's longest request took; nil before the first.
    package var longestLatencyMicroseconds: Int?
    /// How often the path failed since the daemon's start.
    package var failureCount: UInt64 = 0

    package init() {}
}

package struct NetworkReport: Codable, Sendable, Equatable {
    package var name = ""
    /// The local address it is bound to.
    package var bind = ""
    /// Whether the network's socket is open.
    package var isOpen = false
    /// Each physical port and whether it has a carrier.
    package var interfaces: [String: Bool] = [:]
    /// The address of the ping target.
    package var pingTarget: String?
    /// Whether the ping target answers; nil without one.
    package var pingTargetAnswers: Bool?
    /// Each peer: the address and port to which this host sends; nil from daemons that do not report it.
    package var peers: [String: String]?
    /// Each peer: age of the last heartbeat over this network; peers never heard over it are missing.
    package var heartbeatAgesMilliseconds: [String: Int] = [:]
    /// What is wrong with the network; nil when nothing is.
    package var error: String?
    /// Heartbeats that did not leave this host since its daemon started, by cause; nil for none, and from
    /// daemons that do not report it.
    package var notSent: NotSentReport?

    package init() {}
}

/// Why heartbeats did not leave a host, and how many; each counts once for each peer.
package struct NotSentReport: Codable, Sendable, Equatable {
    /// The socket had no room for more: peers may not have heard this host.
    package var bufferFull = 0
    /// The peer was unreachable: interface down, address gone or no route.
    package var noRoute = 0
    /// The kernel gave another error.
    package var failed = 0

    package init() {}
}

/// The state of the watchdog and its driver.
package struct FencingReport: Codable, Sendable, Equatable {
    /// The watchdog is open and resets this host unless fed.
    package var isArmed = false
    package var path = ""
    /// The driver's identity as it names itself; nil while never opened.
    package var identity: String?
    /// The watchdog timeout W as read back from the device; nil while not open.
    package var timeoutMilliseconds: Int?
    /// The watchdog is the kernel's software watchdog: a hung kernel does not trip it.
    package var isSoftdog = false
    /// Whether the descriptor came from systemd's store at the start.
    package var wasInherited = false
    /// The watchdog was disarmed, but its driver does not stop (*nowayout*): it is fed without a lease.
    ///
    /// nil for false, and from daemons that do not report it.
    package var isUnstoppable: Bool?
    /// What went wrong when the watchdog was last opened; nil when nothing did.
    package var error: String?

    package init() {}
}

/// The timing in force (docs/internals/protocol.md, section 3).
package struct TimingReport: Codable, Sendable, Equatable {
    /// The profile or the storage-stall-tolerance from which the times were derived.
    package var choice = ""
    /// The heartbeat interval, h.
    package var heartbeatIntervalMilliseconds = 0
    /// The round interval, r.
    package var roundIntervalMilliseconds = 0
    /// The network timeout, Tn.
    package var networkTimeoutMilliseconds = 0
    /// The storage timeout, Ts.
    package var storageTimeoutMilliseconds = 0
    /// The grace period, G.
    package var graceMilliseconds = 0
    /// The watchdog timeout, W.
    package var watchdogMilliseconds = 0
    /// The time after which a silent host is certainly dead, D.
    package var certainlyDeadMilliseconds = 0
    /// The header's largest certainly-dead time D of the pool.
    package var largestCertainlyDeadMilliseconds = 0
    /// The majority lease in force, Tm; 0 for off, and nil from daemons that have none.
    package var majorityLeaseMilliseconds: Int?

    package init() {}
}

/// What keeps a host from joining.
package struct JoinObstacleReport: Codable, Sendable, Equatable {
    package var obstacle: JoinObstacleWord
    package var hosts: [String]
    /// What the obstacle is and what to do, for the operator.
    package var message: String

    package init(obstacle: JoinObstacleWord, hosts: [String], message: String) {
        self.obstacle = obstacle
        self.hosts = hosts
        self.message = message
    }
}

/// What was refused, by place and cause.
package struct RejectionReport: Codable, Sendable, Equatable {
    /// `heartbeat` or `statefile`.
    package var place: String
    /// The cause: `wrong-mac`, `replayed`, `foreign-generation`.
    package var cause: String
    /// How often since the daemon's start.
    package var count: UInt64

    package init(place: String, cause: String, count: UInt64) {
        self.place = place
        self.cause = cause
        self.count = count
    }
}
