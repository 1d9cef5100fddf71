import DaemonAPI
import Health
package import ManagerAPI
import PoolModel

/// What a worker has found out about this host.
package struct HostFindings: Sendable {
    package var storage: HostStorage
    /// The reasons why the daemon cannot open its watchdog; nil if that was not checked.
    package var watchdogObstacles: [String]?
    /// What libvirt's files show.
    package var libvirt: HostAudit.Libvirt?
    /// As in `HostFacts`.
    package var addresses: [String]?
    package var availableMiB: Int?

    package init(storage: HostStorage, watchdogObstacles: [String]?) {
        self.storage = storage
        self.watchdogObstacles = watchdogObstacles
    }
}

/// Collects this host's facts from its daemon and its kernel.
struct HostSurvey {
    /// Nil until everything is known.
    private(set) var facts: HostFacts?
    private var found: HostFindings?
    private var dueAt = MonotonicInstant.distantPast
    private var isBusy = false

    /// The time between surveys; it is long because each look at the watchdog scans every process.
    private static let interval = TimeSpan.seconds(10)

    /// The time between surveys while something is wrong, so that a repair shows soon.
    private static let repairInterval = TimeSpan.seconds(2)

    func conditions(on host: String) -> [Condition] { found?.libvirt?.conditions(on: host) ?? [] }

    mutating func step(_ seen: ServiceSnapshot, into orders: inout [ServiceOrder]) {
        let isUnarmed = seen.status?.fencing.isArmed == false
        let isKnown = isUnarmed ? found?.watchdogObstacles != nil : found != nil
        if !isBusy, !isKnown || seen.now >= dueAt {
            let isWell = conditions(on: seen.view.host).isEmpty
            isBusy = true
            dueAt = seen.now + (isWell ? HostSurvey.interval : HostSurvey.repairInterval)
            orders.append(.begin(.survey(withWatchdog: isUnarmed)))
        }
        guard isKnown else { return }
        var facts =
            seen.status.map { HostFacts($0, watchdogObstacles: found?.watchdogObstacles ?? []) }
            ?? HostFacts(daemonError: seen.statusError)
        // Report the mounts even without a daemon, because a host often dies just after its daemon.
        found?.storage.add(to: &facts)
        facts.addresses = found?.addresses
        facts.availableMiB = found?.availableMiB
        self.facts = facts
    }

    /// Takes the worker's result, and returns whether the facts have waited for it.
    mutating func ended(_ findings: HostFindings?) -> Bool {
        isBusy = false
        guard var findings else { return false }
        // Ignore small changes, because each change of a report wakes every manager of the pool.
        if let old = found?.availableMiB, let new = findings.availableMiB, abs(new - old) <= old / 8 {
            findings.availableMiB = old
        }
        defer { found = findings }
        return found == nil || found?.watchdogObstacles != findings.watchdogObstacles
            || found?.libvirt != findings.libvirt
    }
}

/// Keeps proving that this host's system disk takes a write.
struct SystemDiskSurvey {
    private var error: String?
    private var begunAt: MonotonicInstant?
    private var dueAt = MonotonicInstant.distantPast

    /// The time between two test writes, and also the longest that a write may take.
    private static let interval = TimeSpan.seconds(30)

    func conditions(on host: String) -> [Condition] {
        error.map { [Condition(.systemDiskFailed, .host(host), ["error": $0])] } ?? []
    }

    mutating func step(now: MonotonicInstant, into orders: inout [ServiceOrder]) {
        if now - (begunAt ?? now) > Self.interval { error = "a write hangs" }
        guard begunAt == nil, now >= dueAt else { return }
        begunAt = now
        orders.append(.begin(.trySystemDisk))
    }

    mutating func ended(error: String?, now: MonotonicInstant) {
        (self.error, begunAt, dueAt) = (error, nil, now + (error == nil ? Self.interval : .seconds(2)))
    }
}
