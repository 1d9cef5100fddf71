import ManagerAPI
import PoolModel

/// The results of the standby checks that the hosts report (decision 0330).
extension HostFitness {
    /// The disk, network and start checks of `host` for the VM, from that host's last report.
    func checks(of vm: VMEntry, on host: Int) -> StandbyReport.Results {
        var results = reported(vm, on: host)
        let derived = [
            firmwareObstacle(vm, on: host), mirrorObstacle(vm, on: host), gap(vm.needs, on: host),
            commonObstacle(of: vm), secretWarning(vm, on: host), mirrorWarning(vm, on: host),
        ]
        for case let obstacle? in derived {
            if case .missingPath(let path) = obstacle, isHung(path, on: host) {
                results.disks = results.disks.and(.unknown(.overdue))
                continue
            }
            switch obstacle.check {
            case .disks: results.disks = results.disks.and(.failed(obstacle))
            case .network: results.network = results.network.and(.failed(obstacle))
            case .start, .capacity, nil: results.start = results.start.and(.failed(obstacle))
            }
        }
        results.network = results.network.and(probeResult(of: vm, on: host))
        results.start = results.start.and(standbys[host]?.testDomain ?? .unknown(.pending))
        return results
    }

    /// What the driver of `host` has found for the VM itself.
    func reported(_ vm: VMEntry, on host: Int) -> StandbyReport.Results {
        standbys[host]?.results(of: vm) ?? StandbyReport.Results(vm.definitionHash, all: .unknown(.pending))
    }

    /// What the VM's own host has found wrong with the disks for all hosts.
    func commonObstacle(of vm: VMEntry) -> HostObstacle? {
        guard let own = vm.startOrders.first?.host, standbys.indices.contains(own),
            standbys[own]?.exceptions.isEmpty == false, let obstacle = reported(vm, on: own).disks.obstacle
        else { return nil }
        return obstacle.affectsAllHosts ? obstacle : nil
    }

    /// Why the network probes or the test domain of `host` have failed.
    ///
    /// Neither tries the VM itself, so such a failure forbids nothing.
    func probeObstacle(of vm: VMEntry, on host: Int) -> HostObstacle? {
        probeResult(of: vm, on: host).obstacle ?? standbys[host]?.testDomain.obstacle
    }

    /// Whether `host` exchanges frames on each of the VM's segments with the host that has or had the VM.
    private func probeResult(of vm: VMEntry, on host: Int) -> CheckResult {
        guard let segments = vm.needs?.probedSegments, !segments.isEmpty, !mutation.probesIgnored,
            let source = vm.startOrders.first?.host ?? vm.release?.host ?? vm.ownership.home?.host,
            source != host,
            standbys.indices.contains(source)
        else { return .passed }
        let result = segments.reduce(CheckResult.passed) { $0.and(reach($1, from: source, to: host)) }
        // Without its own cable, the VM's host hears nobody; that says nothing against the others.
        guard result.obstacle != nil, let network = deadUplink(of: vm, on: source),
            deadUplink(of: vm, on: host) == nil
        else { return result }
        return .unknown(.sourceCutOff(network: network, host: hosts[source]))
    }

    private func reach(_ segment: String, from source: Int, to host: Int) -> CheckResult {
        let (there, here) = (standbys[source]?.segments[segment], standbys[host]?.segments[segment])
        switch (there, here) {
        case (.off, _), (_, .off), (.local, .local): return .passed
        case (_, .unavailable(let error)):
            return .unknown(.cannotProbe(network: segment, host: hosts[host], error: error))
        case (.unavailable(let error), _):
            return .unknown(.cannotProbe(network: segment, host: hosts[source], error: error))
        case (.overdue, _), (_, .overdue): return .unknown(.overdue)
        case (nil, _), (_, nil): return .unknown(.pending)
        case (.local, _), (_, .local): return .failed(.otherSegment(network: segment, host: hosts[source]))
        case (let there?, let here?):
            // A dead host answers no more, so its last report alone decides.
            let isAnswered = here.reaches(source, withShortFrames: true) || !members.contains(source)
            if isAnswered, there.reaches(host) { return .passed }
            guard there.isSettled, here.isSettled else { return .unknown(.pending) }
            return isAnswered && there.reaches(host, withShortFrames: true)
                ? .failed(.smallerMTU(network: segment, host: hosts[source]))
                : .failed(.otherSegment(network: segment, host: hosts[source]))
        }
    }
}

extension RecordTransaction {
    /// Whether a member has booted within `CheckTimes.startLimit`, and still lacks a result.
    func isMakingFirstChecks(_ host: Int) -> Bool {
        guard let standby = evidence.report(of: host)?.hypervisor?.standby else {
            return !input.silent.contains(host)
        }
        return standby.hasJustBooted && standby.isPending
    }
}
