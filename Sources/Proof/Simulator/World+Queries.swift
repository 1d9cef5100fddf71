package import HeartbeatWire
package import LivesetEngine
package import NodeRuntime
package import PoolModel

/// Queries for tests.
extension World {
    /// Whether the host's kernel runs.
    package func isUp(_ host: Int) -> Bool { hosts[host].isUp }

    /// Whether the host's daemon runs, frozen or not.
    package func daemonRuns(_ host: Int) -> Bool { hosts[host].daemonRuns }

    /// The view that this run of the host's daemon adopted; view 0 before that.
    package func view(of host: Int) -> View { hosts[host].view }

    /// The members of the view that the host adopted.
    package func members(of host: Int) -> HostSet { hosts[host].view.members }

    /// Who may be alive, as the host believes ([SAFE-1]).
    package func liveset(of host: Int) -> HostSet {
        hosts[host].view.members.union(hosts[host].view.removed.subtracting(hosts[host].certified))
    }

    /// The phase that the host's engine announced last.
    package func phase(of host: Int) -> HostPhase { hosts[host].phase }

    /// What the host waits for before it joins.
    package func obstacle(of host: Int) -> JoinObstacle? { hosts[host].waitsFor?.0 }

    /// The hosts that act as master now; a frozen one counts.
    package var actingMasters: [Int] { hosts.filter { isActingMaster($0) }.map(\.index.row) }

    /// The host that acts as master, when there is exactly one.
    package var actingMaster: Int? { actingMasters.count == 1 ? actingMasters.first : nil }

    /// How often hosts were stopped by fencing: watchdog or sysrq.
    package var fenceCount: Int { fencedPerHost.reduce(0, +) }

    /// How often this host was stopped by fencing.
    package func fenceCount(of host: Int) -> Int { fencedPerHost[host] }

    /// The hosts that were ever stopped by fencing.
    package var fenced: HostSet {
        var set = HostSet()
        for host in hosts where fencedPerHost[host.index.row] > 0 { set.insert(host.index) }
        return set
    }

    /// How often hosts were reset by this cause.
    package func resetCount(_ cause: ResetCause) -> Int { resets[cause] ?? 0 }

    /// Whether the host's path to the statefile works.
    package func reachesStorage(_ host: Int) -> Bool { hosts[host].path == .healthy }

    /// Whether the host counts itself storage-lost.
    package func isStorageLost(_ host: Int) -> Bool { hosts[host].isStorageLost }

    /// Whether the host's watchdog is counting down.
    package func isArmed(_ host: Int) -> Bool { hosts[host].watchdog.isArmed }

    /// How long the host's lease lasts from now on; zero when it has none.
    package func leaseLeft(of host: Int) -> TimeSpan {
        guard let end = hosts[host].run?.leaseEnd else { return .zero }
        return max(.zero, end - hosts[host].now)
    }

    /// Whether the host held a lease in this boot and nothing has ended that: it may run guests ([SAFE-1]).
    package func mayRunGuests(_ host: Int) -> Bool { hosts[host].dangerous != nil }

    /// The number that the host works under.
    package func number(of host: Int) -> IncarnationNumber { hosts[host].number }

    /// What the host's incarnation file says.
    package func file(of host: Int) -> PersistedIncarnation? { hosts[host].file }

    /// The slot of the host on the disk.
    package func slotOnDisk(of host: Int) -> Slot { disk.slot(of: HostIndex(host)).slot }

    /// The newest ballot record of the host on the disk.
    package func ballotOnDisk(of host: Int) -> BallotRecord { disk.newest[host].newest }

    /// The status of the host's engine; nil when no daemon runs.
    package func status(of host: Int) -> EngineStatus? { hosts[host].run?.engineLoop.status() }

    /// The datagram counters of the host's current daemon run; nil when none runs.
    package func heartbeatCounters(of host: Int) -> HeartbeatCounters? {
        hosts[host].run?.engineLoop.currentStatistics().heartbeats
    }

    /// What this run of the host's storage loop counted; nil when none runs.
    package func statefileStatistics(of host: Int) -> StatefileStatistics? {
        hosts[host].run?.round.statistics
    }

    /// Whether the powered hosts agree on one view whose members are exactly `expected`.
    ///
    /// One of them must act as master, and no other host may be in doubt.
    package func agrees(on expected: HostSet) -> Bool {
        var epoch: Epoch?
        for index in expected {
            let host = hosts[index.row]
            guard host.daemonRuns, host.phase == .member, host.view.members == expected else { return false }
            guard liveset(of: index.row) == expected, host.view.state == .active else { return false }
            if let epoch, epoch != host.view.epoch { return false }
            epoch = host.view.epoch
        }
        guard let master = actingMaster else { return false }
        return expected.contains(HostIndex(master)) && hosts[master].view.master == HostIndex(master)
    }

    /// Whether every host is a member with working storage, one is master, and no change is open ([LIVE-1]).
    package var isWhole: Bool {
        agrees(on: poolHosts) && !poolHosts.contains { hosts[$0.row].isStorageLost || isIsolated($0.row) }
            && areChangesDone
            && !hosts.contains { $0.run?.isRestartPlanned == true || $0.view.restarting != nil }
    }

    /// Runs until the pool is whole; false when it is not by then.
    @discardableResult
    package func runUntilWhole(atMost limit: TimeSpan) -> Bool {
        // The check scans all hosts, so it runs ten times per simulated second, not after every event.
        let end = time + limit.nanoseconds
        while violation == nil, time < end {
            if isWhole { return true }
            run(for: .milliseconds(100))
        }
        return violation == nil && isWhole
    }

    /// How long a healed pool may take to become whole again.
    package var convergenceBound: TimeSpan {
        settings.convergenceBound + (hasPlannedRestarts ? settings.restartBound : .zero)
    }

    /// The entries of the trace on a host, or on all, for which `matches` holds.
    package func entries(on host: Int? = nil, where matches: (Happening) -> Bool) -> [TraceEntry] {
        trace.entries.filter { (host == nil || $0.host.row == host) && matches($0.what) }
    }

    /// Whether such an entry exists.
    package func saw(on host: Int? = nil, _ matches: (Happening) -> Bool) -> Bool {
        !entries(on: host, where: matches).isEmpty
    }

    /// One status line per host.
    var standings: String {
        hosts.map { host in
            let power =
                host.isUp ? (host.daemonRuns ? "up" : "no daemon") : (host.hasPower ? "booting" : "off")
            let wait = host.waitsFor.map { " waits: \($0.0) \($0.1)" } ?? ""
            return "\(host.index) \(power) \(host.phase) number \(host.number) view \(host.view.epoch) "
                + "\(host.view.state) members \(host.view.members) removed \(host.view.removed) certified "
                + "\(host.certified)\(isActingMaster(host) ? " MASTER" : "")"
                + (host.isStorageLost ? " storage-lost" : "")
                + " path \(host.path) cut \(fabric.unreachable(from: host.index).intersection(all))\(wait)"
        }.joined(separator: "\n") + pendingWrites
    }

    /// The writes that may still land.
    private var pendingWrites: String {
        operations.operations.filter(\.mayLand).map { "\nmay land: \($0)" }.joined()
    }
}
