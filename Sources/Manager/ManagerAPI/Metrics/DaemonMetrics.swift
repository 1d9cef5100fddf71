package import DaemonAPI

// docs/reference/metrics.md lists every family.
extension MetricsText {
    /// Writes when the metrics were taken and who answered; `isManagerUp` is nil where no manager belongs.
    package mutating func addSources(isDaemonUp: Bool, isManagerUp: Bool?, wallSeconds: Int64) {
        gauge("metrics_timestamp_seconds", "When these metrics were taken, since 1970.", wallSeconds)
        gauge("daemon_up", "Whether holdfastd answered.", isDaemonUp)
        gauge("manager_up", "Whether holdfast-manager answered.", isManagerUp)
    }

    /// Writes what the daemon knows; `figures` is nil if that question failed.
    package mutating func addDaemon(_ status: StatusReport, _ figures: FiguresReport?) {
        addOwnState(status)
        addLease(status, figures)
        addStatefile(status.statefile)
        addNetworks(status)
        addHosts(status)
        if let figures { addFigures(figures, networks: status.networks) }
    }

    private mutating func addOwnState(_ status: StatusReport) {
        gauge("info", "This host's name, the daemon's version and the pool's generation.")
        add(["host": status.host, "version": status.version, "generation": status.generation], 1)
        gauge(
            "daemon_uptime_seconds",
            "How long holdfastd has run.",
            Double(milliseconds: status.daemonAgeMilliseconds)
        )
        let (phases, poolStates) = (
            PhaseWord.allCases.map(\.rawValue), PoolStateWord.allCases.map(\.rawValue)
        )
        states("phase", "What this host is doing.", label: "phase", phases, status.phase.rawValue)
        states(
            "pool_state",
            "The pool's state in this host's view.",
            label: "state",
            poolStates,
            status.poolState.rawValue
        )
        gauge("pool_epoch", "The number of this host's view.", status.epoch)
        gauge(
            "watchdog_armed",
            "Whether the watchdog resets this host unless it is fed.",
            status.fencing.isArmed
        )
        gauge("warning", "Something that weakens protection on this host; holdfast status explains it.")
        for code in Set(status.warnings.map(\.code.rawValue)).sorted() { add(["code": code], 1) }
        counter("rejections", "Heartbeats and statefile records that were refused.")
        for rejection in status.rejections {
            add(["place": rejection.place, "cause": rejection.cause], rejection.count)
        }
        let timing = status.timing
        gauge("timing_seconds", "The times in force.")
        for (name, milliseconds) in [
            ("heartbeat-interval", timing.heartbeatIntervalMilliseconds),
            ("round-interval", timing.roundIntervalMilliseconds),
            ("network-timeout", timing.networkTimeoutMilliseconds),
            ("storage-timeout", timing.storageTimeoutMilliseconds), ("grace", timing.graceMilliseconds),
            ("watchdog", timing.watchdogMilliseconds), ("certainly-dead", timing.certainlyDeadMilliseconds),
            ("majority-lease", timing.majorityLeaseMilliseconds ?? 0),
        ] { add(["time": name], Double(milliseconds: milliseconds)) }
    }

    private mutating func addLease(_ status: StatusReport, _ figures: FiguresReport?) {
        guard status.isInPool, let left = status.lease.leftMilliseconds else { return }
        let grounds = LeaseGroundWord.allCases.map(\.rawValue)
        states(
            "lease_ground",
            "Which rule carries the lease.",
            label: "ground",
            grounds,
            status.lease.ground.rawValue
        )
        gauge(
            "lease_left_seconds",
            "How long this host may still run without a renewal.",
            Double(milliseconds: left)
        )
        // Include the present lease: the daemon records a low point only at the next renewal.
        gauge(
            "lease_lowest_seconds",
            "The least lease left in the last one to two minutes.",
            Double(milliseconds: figures.map { min($0.recentLowestLeaseMilliseconds ?? left, left) })
        )
        gauge(
            "lease_lowest_since_start_seconds",
            "The least lease left since the daemon's start.",
            Double(milliseconds: figures.map { min($0.lowestLeaseMilliseconds ?? left, left) })
        )
    }

    private mutating func addStatefile(_ statefile: StatefileReport) {
        gauge("statefile_up", "Whether a round succeeded within the storage timeout.", statefile.isLive)
        gauge(
            "statefile_round_age_seconds",
            "The age of the newest good round.",
            Double(milliseconds: statefile.lastGoodRoundAgeMilliseconds)
        )
        gauge("statefile_path_failed", "Whether a path to the statefile has failed.")
        for path in statefile.paths { add(["path": path.name], path.state == .failed) }
        counter("statefile_path_failures", "How often a path to the statefile failed.")
        for path in statefile.paths { add(["path": path.name], path.failureCount) }
    }

    private mutating func addNetworks(_ status: StatusReport) {
        gauge(
            "network_hold",
            "Whether no host hears another, so that only the statefile counts.",
            status.hold
        )
        gauge("network_up", "Whether a heartbeat network has its socket, links, ping target and peers.")
        for network in status.networks {
            // One port of a bond is enough.
            let hasLink = network.interfaces.isEmpty || network.interfaces.values.contains(true)
            let isUp =
                network.isOpen && network.error == nil && hasLink && network.pingTargetAnswers != false
            add(["network": network.name], isUp)
        }
        gauge("heartbeat_age_seconds", "The age of a host's last heartbeat over a network.")
        for network in status.networks {
            for host in status.hosts {
                let age = Double(milliseconds: network.heartbeatAgesMilliseconds[host.name])
                add(["network": network.name, "host": host.name], age)
            }
        }
        counter("heartbeats_not_sent", "Heartbeats that did not leave this host.")
        for network in status.networks {
            let counts = network.notSent ?? NotSentReport()
            for (cause, count) in [
                ("buffer-full", counts.bufferFull), ("no-route", counts.noRoute), ("failed", counts.failed),
            ] {
                add(["network": network.name, "cause": cause], count)
            }
        }
    }

    private mutating func addHosts(_ status: StatusReport) {
        func each(_ name: String, _ help: String, _ value: (HostReport) -> (some MetricValue)?) {
            gauge(name, help)
            for host in status.hosts { add(["host": host.name], value(host)) }
        }
        each("host_heard", "Whether this host hears a peer.") { $0.isOwn ? nil : $0.isHeard }
        each("host_storage_live", "Whether this host sees a host's slot change.") { $0.isStorageLive }
        each("host_slot_age_seconds", "How long ago a host's slot changed.") {
            Double(milliseconds: $0.slotAgeMilliseconds)
        }
        each("host_recent_removals", "A host's removals within the last hour.") { $0.recentRemovals }
        each("host_self_fences", "A host's self-fences in a row.") { $0.selfFences }
        // Leave out the metrics of the view on a host outside the pool, whose view may be old.
        guard status.isInPool else { return }
        each("host_member", "Whether a host is a member of the view.") { $0.standing == .member }
        each("host_in_liveset", "Whether a host may be alive: a member, or not certified dead.") {
            $0.isInLiveset
        }
        each("host_master", "Whether a host is the master.") { $0.name == status.master }
    }

    private mutating func addFigures(_ figures: FiguresReport, networks: [NetworkReport]) {
        histogram("statefile_round_duration_seconds", "How long statefile rounds took.")
        add([:], histogram: figures.rounds)
        gauge(
            "statefile_round_longest_seconds",
            "The longest round since the daemon's start.",
            Double(microseconds: figures.rounds.longestMicroseconds)
        )
        counter("statefile_round_failures", "Rounds with a failed write, a failed read or a missed deadline.")
        add(["cause": "write"], figures.failedWriteCount)
        add(["cause": "read"], figures.failedReadCount)
        add(["cause": "deadline"], figures.overdueCount)
        let delays = zip(networks.map(\.name), figures.heartbeatDelays)
        histogram(
            "heartbeat_delay_seconds",
            "How much later than one interval a heartbeat followed the one before."
        )
        for (name, delay) in delays { add(["network": name], histogram: delay) }
        gauge("heartbeat_delay_longest_seconds", "The longest delay of a heartbeat since the daemon's start.")
        for (name, delay) in delays {
            add(["network": name], Double(microseconds: delay.longestMicroseconds))
        }
        counter("engine_late_ticks", "Ticks that came late because the daemon got no processor time.")
        add([:], figures.lateTickCount)
    }
}

extension StatusReport {
    fileprivate var isInPool: Bool { phase == .member || phase == .leaving }
}
