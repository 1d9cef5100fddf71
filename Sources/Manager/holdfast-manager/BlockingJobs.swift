import CephAccess
import Config
import DaemonAPI
import Hypervisors
import LinuxPlatform
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolModel
import StorageAccess
import Synchronization

/// What the workers do: they run fence agents, talk to storage servers, measure this host and write files.
final class BlockingJobs: Sendable {
    let files: ServiceFiles
    private let settings: DaemonSettings
    private let shared: ManagerSharedState
    private let probes: HostProbes
    /// The calls of agents that run and were not cancelled.
    private let wanted = Mutex<Set<Int>>([])

    /// The last metadata of each agent, by its program.
    private let descriptions = Mutex<[String: AgentMetadata]>([:])

    /// Nothing of the manager's own environment reaches an agent.
    private static let environment = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]

    init(_ settings: DaemonSettings, shared: ManagerSharedState) {
        self.settings = settings
        self.shared = shared
        probes = HostProbes(settings)
        files = ServiceFiles(
            stateDirectory: settings.paths.stateDirectory,
            runDirectory: settings.paths.runDirectory
        )
    }

    /// An agent's program is killed when its call is no longer wanted.
    func want(call id: Int, _ isWanted: Bool) {
        wanted.withLock { _ = isWanted ? $0.update(with: id) : $0.remove(id) }
    }

    func run(_ job: ServiceJob) -> ServiceJob.Result {
        switch job {
        case .agent(let call): return .agent(id: call.id, answer(to: call))
        case .takeOver(let target): return .takeOver(target, error: takeOver(target))
        case .survey(let withWatchdog):
            let obstacles = withWatchdog ? settings.watchdogObstacles(of: settings.fencing.watchdog) : nil
            var findings = HostFindings(
                storage: HostStorage(nfsMounts: OwnMounts.read()),
                watchdogObstacles: obstacles
            )
            findings.libvirt = HostProbes.libvirtFiles()
            findings.addresses = (try? OwnPorts())?.hosts
                .filter { !$0.hasPrefix("127.") && !$0.hasPrefix("fe80:") && $0 != "::1" }.sorted()
            findings.availableMiB = HostMemory.availableMiB
            return .survey(findings)
        case .trySystemDisk:
            do throws(SystemError) { try trySystemDisk() } catch {
                // Ignore a full disk: other writes report it, and VMs can still start.
                if error.name != "ENOSPC" { return job.failure(error.description) }
            }
            return .systemDisk(error: nil)
        case .duty(let source):
            do throws(CephError) {
                return .duty(try StorageRequests(login: cephLogin).duty(source), error: nil)
            } catch {
                return job.failure(error.description)
            }
        case .audit(let status, let uris):
            var audit = probes.measure(status, migrationURIs: uris)
            audit.cpuModels = shared.view.cpuModels?.sorted()
            return .audit(audit)
        case .save(let file):
            do throws(OwnFileError) { try files.write(file) } catch {
                return job.failure("the file '\(file.name)' cannot be written: \(error)")
            }
            return .save(file, error: nil)
        }
    }

    private func trySystemDisk() throws(SystemError) {
        let text = "\(WallClock.secondsSince1970)\n"
        try WholeFile.write([Array(text.utf8)], as: "disk-check", in: settings.paths.stateDirectory)
    }

    private func answer(to call: AgentCall) -> AgentAnswer {
        defer { want(call: call.id, false) }
        do {
            let directory = settings.agentDirectory
            if let obstacle = call.agent.obstacle(among: settings.fencing.agents, directory: directory) {
                return .failed(obstacle)
            }
            let secrets = try call.agent.readSecrets(directory: directory)
            let deadline = BootClock().now() + call.agent.timeout
            func start(_ input: String) throws(SystemError) -> ProgramRun {
                try ProgramRun(
                    call.agent.program,
                    input: input,
                    environment: BlockingJobs.environment,
                    deadline: deadline
                ) {
                    self.wanted.withLock { $0.contains(call.id) }
                }
            }
            func answer(_ run: ProgramRun) -> AgentAnswer {
                switch run.ending {
                case .exited(let status): call.answer(status: status, output: run.output, secrets: secrets)
                case .signalled(let signal): .failed("it was ended by signal \(signal)")
                case nil: .failed("no answer within \(call.agent.timeout)")
                }
            }
            var metadata = descriptions.withLock { $0[call.agent.program] }
            if call.action == .metadata || metadata == nil && call.needsMetadata {
                let run = try start("action=metadata\n")
                guard run.ending == .exited(status: 0) else {
                    return call.action == .metadata ? answer(run) : .failed("it does not give its metadata")
                }
                guard let fresh = AgentMetadata(output: run.output) else {
                    return .failed("its metadata is not a well-formed <resource-agent> element")
                }
                descriptions.withLock { $0[call.agent.program] = fresh }
                if call.action == .metadata { return call.answer(fresh) }
                metadata = fresh
            }
            return answer(try start(call.input(secrets: secrets, metadata: metadata)))
        } catch {
            return .failed("\(error)".split(whereSeparator: \.isWhitespace).joined(separator: " "))
        }
    }

    private var cephLogin: StorageRequests.Login {
        { [uri = settings.manager.libvirtURI] account throws(CephError) in try account.login(libvirtURI: uri)
        }
    }

    /// Returns what went wrong; nil if the server has dropped the client.
    private func takeOver(_ target: LockReleaseDecider.Target) -> String? {
        do throws(DiskError) {
            try StorageRequests(login: cephLogin).evict(target.client) {
                let daemon = DaemonClient(
                    path: settings.paths.daemonSocket,
                    timeout: DaemonClient.serviceTimeout
                )
                guard let incarnations = try? daemon.incarnations() else {
                    return "the daemon does not answer"
                }
                let isDue = target.isDue(incarnations, shared.view.reports, now: BootClock().now())
                return isDue ? nil : "the host is back, or this host is no longer master"
            }
            return nil
        } catch { return error.description }
    }
}
