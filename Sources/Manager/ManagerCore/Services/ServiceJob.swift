package import DaemonAPI
package import ManagerAPI

/// Work that can block, and therefore runs on a worker thread.
package indirect enum ServiceJob: Sendable {
    /// Runs a fence agent, for at most its timeout.
    case agent(AgentCall)
    /// Makes storage drop a dead host's locks. The worker checks `isDue` before its last step.
    case takeOver(LockReleaseDecider.Target)
    /// Reads the mount table and, if asked, looks for what keeps the daemon from its watchdog.
    case survey(withWatchdog: Bool)
    /// Asks the storage whether it can do without this host.
    case duty(StorageDuty.Source)
    /// Measures this host for `pool check`; `migrationURIs` are those of the other hosts, by name.
    case audit(StatusReport, migrationURIs: [String: String])
    case save(ServiceFile)
    /// Writes and syncs a small file in the state directory.
    case trySystemDisk

    /// How a job has ended; an `error` is nil after a success.
    package enum Result: Sendable {
        case agent(id: Int, AgentAnswer)
        case takeOver(LockReleaseDecider.Target, error: String?)
        case survey(HostFindings?)
        case duty(StorageDuty?, error: String?)
        case audit(HostAudit?)
        case save(ServiceFile, error: String?)
        case systemDisk(error: String?)
    }

    /// The result of a job that could not be run.
    package func failure(_ why: String) -> Result {
        switch self {
        case .agent(let call): .agent(id: call.id, .failed(why))
        case .takeOver(let target): .takeOver(target, error: why)
        case .survey: .survey(nil)
        case .duty: .duty(nil, error: why)
        case .audit: .audit(nil)
        case .trySystemDisk: .systemDisk(error: why)
        case .save(let file): .save(file, error: why)
        }
    }
}

/// State that the service loop saves across restarts of the manager; each case has its own file.
package enum ServiceFile: Hashable, Sendable {
    case trust(AgentTrust)
    case incident(IncidentMark?)
    case rearming(RearmingPlan?)

    package var name: String {
        switch self {
        case .trust: "fence-agents"
        case .incident: "incident"
        case .rearming: "rearm"
        }
    }
}

/// What the deciders of the service loop ask it to do.
indirect enum ServiceOrder {
    case begin(ServiceJob)
    case enable(by: String)
    /// Gives the daemon the order of the request `id`.
    case pass(id: String, any DaemonOrder)
    case agents(FenceAgentDecider.Event)
    /// An event that this host reports itself, also if it is not master.
    case announce(PoolAlert)
}
