package import LivesetEngine
import NodeRuntime
package import PoolModel

/// Faults of hosts and daemons, and operator actions.
///
/// Each fault takes effect at once and lasts until it is repaired, if it can be. Network, disk and device
/// faults have their own files.
extension World {
    // MARK: Power and daemon

    /// The plug is pulled.
    package func powerOff(_ host: Int) { losePower(hosts[host]) }

    /// The hosts lose power, and that stalls the storage for the others, for at most `length`.
    ///
    /// Each host's stall begins up to `spread` later, and ends up to `spread` sooner.
    package func powerOff(_ victims: HostSet, stallingStorageFor length: TimeSpan, spread: TimeSpan) {
        for host in victims.intersection(all) { powerOff(host.row) }
        let (spread, repairs) = (min(spread, length / 2), repairCount)
        for host in all.subtracting(victims) {
            at(now + random.span(.zero, spread)) {
                if $0.repairCount == repairs { $0.cutStorage(of: host.row) }
            }
            at(now + length - random.span(.zero, spread)) { $0.healStorage(of: host.row) }
        }
    }

    /// The plug is back; the host boots.
    package func powerOn(_ host: Int) { givePower(hosts[host]) }

    /// A person resets the host; it boots under a new boot id.
    package func reboot(_ host: Int) { reset(hosts[host], .person) }

    /// The daemon crashes and is started again soon; kernel, guests and watchdog keep running.
    package func crashDaemon(_ host: Int) { crash(hosts[host]) }

    /// A person restarts the daemon (maintenance is over, or an upgrade).
    package func restartDaemon(_ host: Int) { planRestart(hosts[host]) }

    /// A person calls the restart of the daemon off.
    package func keepDaemon(_ host: Int) {
        guard request(.restart(false), of: host) != nil else { return }
        hosts[host].run?.isRestartPlanned = false
    }

    /// Threads of the daemon are frozen for the given time; clock, guests and watchdog keep running.
    package func freeze(_ host: Int, for length: TimeSpan, _ threads: HostThreads = .all) {
        standStill(hosts[host], for: length, threads)
    }

    /// Suspends the host for `length`; its clock keeps counting.
    package func suspend(_ host: Int, for length: TimeSpan) {
        sleep(hosts[host], for: length, clockCounts: true)
    }

    /// Pauses a virtual host for `length`; its clock stops, so it never notices.
    ///
    /// A long pause is not allowed, because a lease assumes that the clock keeps counting.
    package func pause(_ host: Int, for length: TimeSpan) {
        sleep(hosts[host], for: length, clockCounts: false)
    }

    /// Schedules a fault between two actions of the host.
    package func interrupt(_ host: Int, _ interruption: Interruption) {
        hosts[host].triggers.append(interruption)
    }

    // MARK: Everything

    /// Repairs every path, link and device, cancels pending freezes, and restores power.
    package func healEverything() {
        repairCount += 1
        removeClones()
        repairManagers()
        for host in hosts {
            host.triggers.removeAll()
            host.mendDevices()
            setPath(host, .healthy)
            for portal in 0..<settings.storage.portals { setPortal(portal, of: host.place, isCut: false) }
        }
        uniteStatefile(HostSet(first: hosts.count))
        for host in hosts.indices where fabric.hasCut(at: HostIndex(host)) || hosts[host].carriersLost != 0 {
            healNetwork(of: host)
        }
        releaseAll()
        fabric.corrupting.removeAll()
        for host in hosts { givePower(host) }
        for host in hosts.indices where hosts[host].phase == .leaving { request(.stay, of: host) }
        restartLeft()
        if let first = hosts.first { addToTrace(.fault(.healed, nil), on: first) }
    }

    /// Restarts the daemons of the hosts that left cleanly.
    package func restartLeft() {
        for host in hosts where host.phase == .left { restart(host) }
    }

    // MARK: Operators

    /// Sends an operator request to a host's engine; returns nil if the daemon is down or frozen.
    @discardableResult
    package func request(_ request: OperatorRequest, of host: Int) -> RequestAnswer? {
        self.request(request, of: hosts[host])
    }

    func request(_ request: OperatorRequest, of host: SimulatedHost) -> RequestAnswer? {
        guard let run = host.run, !run.isStoppedAtOrder, !run.isFrozen(.engine, at: time) else { return nil }
        run.lastTicket += 1
        let input = EngineInput.requested(request, ticket: run.lastTicket)
        guard run.engineLink.post(input, by: .bridge) else { return nil }
        // The operator waits for the answer.
        runNow([.engine, .bridge], of: host)
        settle(host)
        guard let answer = run.lastAnswer, answer.ticket == run.lastTicket else { return nil }
        return answer.answer
    }

    /// Sets the keys for the host's next daemon run, which signs with `current` and accepts both.
    package func setKeys(_ host: Int, current: UInt64, previous: UInt64?) {
        (hosts[host].key, hosts[host].previousKey) = (current, previous)
        disk.add(key: current)
        for other in hosts { other.copy?.add(key: current) }
    }

    // MARK: What is allowed

    /// From now on at most `count` hosts may be stopped by fencing ([LIVE-2]); nil allows any number.
    package func limitFences(to count: Int?) {
        oracle.fencesAllowed = count
        oracle.fencesCounted = 0
    }
}
