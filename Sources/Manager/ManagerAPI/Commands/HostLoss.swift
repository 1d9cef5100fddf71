package import DaemonAPI
import Health

/// `host-loss`: what the master would do if this host died now; changes nothing.
package struct HostLossCommand: AdminQuestion {
    package typealias Reply = HostLossReport
    package static let name = "host-loss"
    package var host: String

    package init(host: String) { self.host = host }
}

/// What would become of the VMs of a host that dies.
package struct HostLossReport: Codable, Sendable, Equatable {
    /// A VM that would run again.
    package struct Restart: Codable, Sendable, Equatable {
        package var vm: String
        /// The host that would take the VM.
        package var target: String
        /// VMs with the same number start together; the first number is 1.
        package var wave: Int
        /// The time from the death certificate until the VM runs, in seconds.
        package var afterSeconds: Int
        /// Later restart groups also wait for its readiness check, which `afterSeconds` leaves out.
        package var hasReadinessCheck: Bool
        /// What the forecast leaves out, because no host can check it; nil for nothing.
        package var notChecked: [String]?

        package init(vm: String, target: String, wave: Int, afterSeconds: Int, hasReadinessCheck: Bool) {
            self.vm = vm
            self.target = target
            self.wave = wave
            self.afterSeconds = afterSeconds
            self.hasReadinessCheck = hasReadinessCheck
        }
    }

    /// A VM that would stay down.
    package struct Loss: Codable, Sendable, Equatable {
        package var vm: String
        /// The VM's restart priority is `restart`.
        package var isProtected: Bool
        package var reason: String

        package init(vm: String, isProtected: Bool, reason: String) {
            self.vm = vm
            self.isProtected = isProtected
            self.reason = reason
        }
    }

    package var host: String
    /// The lost host, or those of the rack.
    package var hosts: [String] = []
    /// In the order of their starts.
    package var restarts: [Restart] = []
    package var losses: [Loss] = []
    /// The time from the death until its certificate, in milliseconds.
    ///
    /// The command line adds it; the manager does not know.
    package var certainlyDeadMilliseconds: Int?
    /// Why the pool would not act at all, or the answer may be stale.
    package var warnings: [String] = []

    package init(host: String) { self.host = host }
}

extension HostLossReport {
    /// Adds what only the daemon knows: how long the pool waits for these hosts.
    package mutating func addWait(_ status: StatusReport) {
        let lost = status.hosts.filter { hosts.contains($0.name) }
        let (count, all) = (lost.count { $0.standing == .member }, status.members.count)
        // If a majority is lost, wait longer: it may live on without the storage ([LEASE-Q]).
        let majority = all > 2 && count * 2 > all ? status.timing.majorityLeaseMilliseconds ?? 0 : 0
        certainlyDeadMilliseconds = (lost.map(\.restartAfterMilliseconds).max() ?? 0) + majority
        if all > 2, count * 2 >= all {
            warnings.append(Condition(.rackTooLarge, ["rack": "of " + host]).journalText)
        }
    }
}
