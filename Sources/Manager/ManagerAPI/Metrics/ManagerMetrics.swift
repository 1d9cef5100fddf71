package import DaemonAPI
import Health

/// What a member's manager knows of the pool, from a current pool record.
package struct PoolFigures: Sendable {
    package struct Host: Sendable {
        package var name: String
        package var isInMaintenance = false
        /// The host's memory for VMs, and what its guests take; nil unless it is a member whose manager
        /// reports.
        package var memoryMiB: (total: Int, used: Int)?

        /// How often each standby check of this host has each result; empty if it is no standby.
        package var checks: [(check: CheckKind, result: StandbyRow.Outcome, count: Int)] = []

        package init(name: String) { self.name = name }
    }
    package var hosts: [Host] = []
    package var vms: [VMReport] = []
    /// The VMs without a restart priority, with those outside the pool.
    package var unprotectedCount = 0
    /// How many host failures the pool tolerates now; nil before the planner's first answer.
    package var failuresTolerated: Int?
    /// How many host failures the pool has to tolerate; nil if that is not configured.
    package var failuresToTolerate: Int?
    package var totals = HistoryTotals()

    package init() {}
}

// docs/reference/metrics.md lists every family.
extension MetricsText {
    package mutating func addManager(_ status: ManagerStatusReport) {
        gauge("manager_acting", "Whether this manager decides for the pool.", status.role == .acting)
        gauge(
            "manager_record_age_seconds",
            "How long ago the pool record was read.",
            Double(milliseconds: status.readAgeMilliseconds)
        )
    }

    /// Writes what `holdfast status` shows on this host, apart from notes.
    package mutating func addConditions(_ conditions: [Condition]) {
        gauge("condition", "Something that is wrong or not known, with the host or VM that it is about.")
        for one in conditions.map({ Condition($0.code, $0.subject) }).uniqued where one.severity != .note {
            add(
                ["code": one.code.rawValue, "severity": one.severity.rawValue, "subject": one.subject.name],
                1
            )
        }
    }

    /// Writes the alerts whose conditions last.
    package mutating func addProblems(_ problems: [(kind: String, subject: String)]) {
        gauge("problems", "How many problems the pool has.", problems.count)
        gauge("problem", "A problem of the pool, with the host or VM that it is about.")
        for problem in problems { add(["kind": problem.kind, "subject": problem.subject], 1) }
    }

    package mutating func addPool(_ pool: PoolFigures, withEachVM: Bool) {
        gauge(
            "pool_failures_tolerated",
            "How many more hosts may fail with capacity for every protected VM.",
            pool.failuresTolerated
        )
        gauge(
            "pool_failures_to_tolerate",
            "How many host failures the pool has to tolerate now.",
            pool.failuresToTolerate
        )
        gauge("host_maintenance", "Whether a host is in maintenance.")
        for host in pool.hosts { add(["host": host.name], host.isInMaintenance) }
        gauge("host_memory_bytes", "A host's memory for VMs.")
        for host in pool.hosts { add(["host": host.name], host.memoryMiB.map { $0.total << 20 }) }
        gauge("host_memory_used_bytes", "The memory that a host's guests take.")
        for host in pool.hosts { add(["host": host.name], host.memoryMiB.map { $0.used << 20 }) }
        var byHost: [String: Int] = [:]
        var byState = ["running": 0, "starting": 0, "stopping": 0, "waiting": 0, "unknown": 0, "off": 0]
        for vm in pool.vms {
            byState[vm.state.rawValue, default: 0] += 1
            if let host = vm.host { byHost[host, default: 0] += 1 }
        }
        gauge("host_vms", "How many VMs a host runs, or may be running.")
        for host in pool.hosts { add(["host": host.name], byHost[host.name] ?? 0) }
        gauge("pool_vms", "How many VMs are in each state.")
        for (state, count) in byState.sorted(by: { $0.key < $1.key }) { add(["state": state], count) }
        gauge(
            "pool_vms_unprotected",
            "How many VMs would not be restarted, in the pool or outside.",
            pool.unprotectedCount
        )
        gauge("pool_vms_by_protection", "How many running VMs are protected, unverified or at risk.")
        for protection in Protection.allCases {
            add(["protection": protection.rawValue], pool.vms.count { $0.protection == protection })
        }
        gauge(
            "host_checks",
            "For how many running VMs of other hosts a standby check of a host has each result."
        )
        for host in pool.hosts {
            for (check, result, count) in host.checks {
                add(["host": host.name, "check": check.rawValue, "result": result.rawValue], count)
            }
        }
        addTotals(pool.totals)
        if withEachVM { addVMs(pool.vms) }
    }

    private mutating func addVMs(_ vms: [VMReport]) {
        gauge("vm_info", "A VM's host, state and restart priority.")
        for vm in vms {
            let priority = vm.haRestartPriority == .unprotected ? "none" : vm.haRestartPriority.rawValue
            add(["vm": vm.name, "host": vm.host ?? "", "state": vm.state.rawValue, "priority": priority], 1)
        }
        gauge("vm_down", "Whether a VM should run, but no host reports it as running.")
        for vm in vms {
            add(["vm": vm.name], vm.isDesiredOn && !vm.state.runs)
        }
        gauge("vm_protection", "Whether a running VM is protected, unverified or at risk.")
        for vm in vms {
            if let protection = vm.protection { add(["vm": vm.name, "protection": protection.rawValue], 1) }
        }
        gauge("vm_failures", "A VM's failed starts and early exits in a row.")
        for vm in vms { add(["vm": vm.name], vm.failures) }
    }

    private mutating func addTotals(_ totals: HistoryTotals) {
        // Start at 0: Prometheus misses the first increase of a counter that did not exist before.
        let starts = totals.starts.merging(["requested": 0, "host-lost": 0, "crashed": 0]) { count, _ in count
        }
        counter("vm_starts", "Starts of VMs that succeeded, by their cause.")
        for (cause, count) in starts.sorted(by: { $0.key < $1.key }) { add(["cause": cause], count) }
        histogram(
            "failover_duration_seconds",
            "From a host's last sign of life until one of its VMs ran again."
        )
        add([:], histogram: totals.failovers["total"] ?? HistoryTotals.noFailovers)
        histogram("failover_phase_duration_seconds", "How long each phase of those failovers took.")
        for (phase, _) in FailoverTimes().phases {
            add(["phase": phase], histogram: totals.failovers[phase] ?? HistoryTotals.noFailovers)
        }
        gauge("failover_last_phase_seconds", "How long each phase of the newest failover took.")
        for (phase, milliseconds) in totals.lastFailover?.phases ?? [] {
            add(["phase": phase], Double(milliseconds: milliseconds))
        }
        gauge(
            "failover_last_timestamp_seconds",
            "When the newest failover ended, since 1970.",
            totals.lastFailoverWallSeconds
        )
    }

    package mutating func addFenceAgents(_ agents: FenceListReport) {
        gauge("fence_agent_failing", "Whether this host's last check of a level of fence agents failed.")
        for level in agents.levels {
            add(["host": level.host, "level": "\(level.level)"], level.state == .failing)
        }
    }

    package mutating func addReceivers(_ receivers: [ReceiverReport]) {
        gauge("receiver_failing", "Whether this host's last attempt to reach a receiver of alerts failed.")
        for receiver in receivers { add(["receiver": receiver.name], receiver.error != nil) }
        counter("receiver_messages", "This host's messages to a receiver of alerts, by their outcome.")
        for receiver in receivers {
            add(["receiver": receiver.name, "outcome": "sent"], receiver.sentCount)
            add(["receiver": receiver.name, "outcome": "failed"], receiver.failedCount)
            add(["receiver": receiver.name, "outcome": "dropped"], receiver.droppedCount)
        }
    }
}
