import FailoverPlanner
import ManagerAPI
import PoolModel

/// What counts about a host as a standby, whichever VM it is for (decision 0330).
struct StandbyHost {
    let row: Int
    /// The memory that no start order and no guest takes.
    let freeMiB: Int
    /// Why it is no standby for any VM; nil if its checks decide.
    let ineligibility: HostObstacle?
    /// Its manager has reported in its present incarnation, and is not silent.
    let isReporting: Bool
    let isHypervisorDown: Bool
}

/// Whether another host would restart a VM, and what stands in the way.
struct ProtectionVerdict {
    var protection: Protection
    /// For each other host of a VM that is not protected: its first failure, or else what is unknown.
    var results: [(host: Int, result: CheckResult)] = []
}

extension RecordTransaction {
    /// The pool's hosts, in the order of their rows.
    func standbyHosts() -> [StandbyHost] {
        let planned = plannerHosts()
        return input.liveset.rows.map { row in
            let report = evidence.report(of: row)
            return StandbyHost(
                row: row,
                freeMiB: planned[row].freeMiB,
                ineligibility: ineligibility(of: row),
                isReporting: report != nil && !input.silent.contains(row),
                isHypervisorDown: report?.hypervisor?.isDown == true
            )
        }
    }

    private func ineligibility(of host: Int) -> HostObstacle? {
        let obstacle = targetObstacle(host)
        switch obstacle {
        // These make the checks unknown or fail them.
        case nil, .notReportedInView, .managerSilent, .hypervisorDown: break
        // If all hosts lack the statefile, judge the time when it is back.
        case .storageLost where input.liveset.storageLive.isEmpty: break
        default: return obstacle
        }
        // For `pool reboot`, a host is back only when it has made its first checks.
        let isRebooting = record.sequence?.request.kind == .reboot && record.sequence?.outcome == nil
        return isRebooting && isMakingFirstChecks(host) ? .firstChecks : nil
    }

    /// Why `host` does not count as a standby for the VM, whatever its checks say; nil if it does.
    func ineligibility(of host: StandbyHost, for vm: VMEntry) -> HostObstacle? {
        host.ineligibility ?? fitness.restriction(of: vm, on: host.row)
    }

    /// The four checks of `host` for the VM, in the order of `CheckKind`.
    func checks(of vm: VMEntry, with colocated: [VMEntry], on host: StandbyHost) -> [CheckResult] {
        guard host.isReporting else { return CheckKind.allCases.map { _ in .unknown(.notReporting) } }
        let results = fitness.checks(of: vm, on: host.row)
        // The VMs that must run together need their memory on one host.
        let arriving = colocated.filter { $0.startOrders.first?.host != host.row }
        let memoryMiB = arriving.reduce(vm.spec.memoryMiB) { $0 + $1.spec.memoryMiB }
        let ofColocated = arriving.compactMap { colocated in
            fitness.obstacle(colocated, on: host.row).map {
                HostObstacle.refusesColocatedVM(vm: colocated.name, cause: $0)
            }
        }
        let capacity =
            fitness.conflict(of: vm, on: host.row) { places(of: $0) } ?? ofColocated.first
            ?? (host.freeMiB < memoryMiB ? .memory(freeMiB: host.freeMiB) : nil)
        return [
            results.disks, results.network,
            host.isHypervisorDown ? .failed(.hypervisorDown) : results.start,
            capacity.map(CheckResult.failed) ?? .passed,
        ]
    }

    /// Judges a VM that runs on `own`; the first host whose checks have all passed ends the search.
    func protection(of vm: VMEntry, on own: Int, among hosts: [StandbyHost]) -> ProtectionVerdict {
        var verdict = ProtectionVerdict(protection: .atRisk)
        let colocated = placedColocatedVMs(of: vm)
        for host in hosts where host.row != own {
            let result =
                ineligibility(of: host, for: vm).map(CheckResult.failed)
                ?? checks(of: vm, with: colocated, on: host).reduce(.passed) { $0.and($1) }
            switch result {
            case .passed: return ProtectionVerdict(protection: .protected)
            case .unknown where input.mutation.unknownCheckPasses:
                return ProtectionVerdict(protection: .protected)
            case .unknown: verdict.protection = .unverified
            case .failed: break
            }
            verdict.results.append((host.row, result))
        }
        return verdict
    }
}
