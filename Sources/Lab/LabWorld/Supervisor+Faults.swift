import LabPlatform

/// Fault injection.
extension Supervisor {
    /// Applies a fault, or throws with the reason.
    ///
    /// Known obstacles are checked before anything changes.
    func apply(_ fault: LabFault) throws(LabError) {
        if let objection = objection(to: fault) { throw LabError(objection) }
        logIncident("", "fault", fault.message)
        switch fault {
        case .powerOff(let list):
            for host in chosen(list) { hostEnded(host, cause: "power-off", staysOff: true) }
        case .stallingDeath(let host, let stalls): die(chosen([host]), stalling: stalls)
        case .powerOn(let list): for host in chosen(list) where host.power == .off { powerOn(host) }
        case .reset(let list): for host in chosen(list) { hostEnded(host, cause: "reset", staysOff: false) }
        case .cutStorage(let list, let failing): try setStorage(list, failing ? .failing : .stalled)
        case .slowStorage(let list, let milliseconds, let jitter):
            try setStorage(list, .slow(milliseconds: milliseconds, jitterMilliseconds: jitter))
        case .restoreStorage(let list, let shuffled): try healStorage(list, shuffled: shuffled)
        case .cutNetwork(let list, let link):
            for host in list { network.pulled.insert(LabPort(host, link)) }
            try applyNetwork()
        case .silenceNetwork(let list, let link):
            for host in list { network.silent.insert(LabPort(host, link)) }
            try applyNetwork()
        case .restoreNetwork(let list):
            for host in list { network.repair(host: host) }
            try applyNetwork()
        case .loseFrames(let list, let link, let percent):
            for host in list { network.loss[LabPort(host, link)] = percent }
            try applyNetwork()
        case .cutOneWay(let from, let to):
            network.oneWay.insert(LabDirection(from: from, to: to))
            try applyNetwork()
        case .freeze(let list): for host in chosen(list) { setFrozen(host, true) }
        case .suspend(let list):
            for host in chosen(list) where isOn(host) {
                setFrozen(host, true)
                _ = host.hardware.command("sleep")
            }
        case .thaw(let list): for host in chosen(list) { setFrozen(host, false) }
        case .kill(let list, let program): try kill(program, on: chosen(list))
        case .stop(let list, let program, let milliseconds):
            try stop(program, on: chosen(list), milliseconds: milliseconds)
        case .clone(let list, let clone): for host in chosen(list) { try startClone(of: host, clone) }
        case .endClone(let list):
            for host in chosen(list) { endClone(of: host) }
            try applyNetwork()
        case .loseState(let list, let withReset):
            for host in chosen(list) { try loseState(of: host, withReset: withReset) }
        case .driftClock(let list, let rate):
            for host in chosen(list) { try SkewedClock.drift(host.paths.clock, partsPerMillion: rate) }
        case .breakServer(let fault): try server?.apply((server?.faults ?? []).union([fault]))
        case .repairServer(let fault?): try server?.apply((server?.faults ?? []).subtracting([fault]))
        case .repairServer(nil): try server?.apply([])
        case .heal: try heal()
        }
    }

    private func chosen(_ list: [Int]) -> [LabHost] { hosts.filter { list.contains($0.index) } }

    private func objection(to fault: LabFault) -> String? {
        if case .breakServer(let fault) = fault, !fault.isPossible(on: plan.statefile) {
            return "'\(fault.rawValue)' is not possible with a statefile on \(plan.statefile.rawValue)"
        }
        if plan.ceph != nil {
            if case .clone = fault, plan.ceph == .hosts {
                return "a host that runs Ceph cannot be cloned: use a lab with --ceph separate"
            }
            let advice = "the lab can only cut the path to Ceph: use cut-storage without --error"
            if case .slowStorage = fault { return advice }
            if case .cutStorage(_, true) = fault { return advice }
        }
        return nil
    }

    private func die(_ victims: [LabHost], stalling stalls: [LabStall]) {
        let now = LabClock.now
        for host in victims { hostEnded(host, cause: "power-off", staysOff: true) }
        for stall in stalls {
            duties += [
                (
                    now + Int64(stall.from) * LabClock.millisecond,
                    .fault(.cutStorage(hosts: [stall.host], failing: false))
                ),
                (
                    now + Int64(stall.until) * LabClock.millisecond,
                    .fault(.restoreStorage(hosts: [stall.host], shuffled: false))
                ),
            ]
        }
    }

    private func powerOn(_ host: LabHost) {
        host.power = .booting(due: LabClock.now + Int64(plan.bootDelayMilliseconds) * LabClock.millisecond)
    }

    func isOn(_ host: LabHost) -> Bool {
        if case .on = host.power { true } else { false }
    }

    private func setStorage(_ list: [Int], _ path: DiskPath) throws(LabError) {
        for host in chosen(list) {
            host.storage = path
            if isOn(host) { _ = host.disk.command(path.words) }
        }
        try pullStorageCables(list, out: true, unless: path != .stalled)
        try treatStoragePaths()
    }

    private func healStorage(_ list: [Int], shuffled: Bool) throws(LabError) {
        for host in chosen(list) {
            host.storage = .healthy
            if isOn(host) { _ = host.disk.command(shuffled ? "heal shuffled" : "heal in-order") }
        }
        try pullStorageCables(list, out: false, unless: false)
        try treatStoragePaths()
    }

    /// Also pulls or plugs in the storage network's cable.
    private func pullStorageCables(_ list: [Int], out: Bool, unless isNoCable: Bool) throws(LabError) {
        guard !isNoCable else { return }
        for host in list {
            let port = LabPort(host, .stor)
            if out { network.pulled.insert(port) } else { network.repair(port: port) }
        }
        try applyNetwork()
    }

    func applyNetwork() throws(LabError) {
        try topology.apply(network, hosts: hosts.filter { isOn($0) }.map(\.index))
    }

    private func setFrozen(_ host: LabHost, _ frozen: Bool) {
        guard isOn(host) else { return }
        if !frozen { _ = host.hardware.command("wake") }
        if let cgroup = plan.cgroup {
            FileTree.poke("\(cgroup)/\(host.name)/cgroup.freeze", frozen ? "1" : "0")
        }
        host.isFrozen = frozen
    }

    private func kill(_ program: String, on hosts: [LabHost]) throws(LabError) {
        for host in hosts {
            let targets = host.stop.processes.filter { Processes.programName($0) == program }
            guard !targets.isEmpty else { throw LabError("no \(program) runs on \(host.name)") }
            for pid in targets { Processes.end(pid) }
        }
    }

    private func heal() throws(LabError) {
        for host in hosts { endClone(of: host) }
        duties.removeAll { if case .fault = $0.duty { true } else { false } }
        endStops()
        network = NetworkFaults()
        let all = hosts.map(\.index)
        try healStorage(all, shuffled: false)
        try applyNetwork()
        try server?.apply([])
        for host in hosts {
            setFrozen(host, false)
            if host.power == .off { powerOn(host) }
        }
    }
}
