import FoundationEssentials
import LabPlatform

/// Boots, resets and power.
extension Supervisor {
    /// Boots every host that is due to boot.
    func bootDue() {
        for host in machines {
            guard case .booting(let due) = host.power, due <= LabClock.now else { continue }
            do {
                try boot(host)
            } catch {
                host.power = .off
                broken.append("\(host.name) could not boot: \(error)")
                logIncident(host.name, "lab", "\(host.name) could not boot: \(error)")
            }
        }
    }

    private func boot(_ host: LabHost) throws(LabError) {
        host.boot = UUID().uuidString.lowercased()
        host.bootCount += 1
        try FileTree.write(host.boot + "\n", to: host.paths.bootId)
        if !FileTree.exists(host.paths.hardwareId) {
            try FileTree.write(UUID().uuidString + "\n", to: host.paths.hardwareId)
        }
        FileTree.removeAll(host.paths.run)
        for directory in [host.paths.run, host.paths.run + "/guests", host.paths.state, host.paths.logs] {
            try FileTree.makeDirectory(directory, mode: 0o700)
        }
        if plan.xapiStandIn == nil { try libvirt(of: host).prepare(plan, boot: host.boot) }
        try topology.connect(host.index, faults: network)
        try connectStorage(of: host)
        _ = host.disk.command(host.storage.words)
        _ = host.hardware.command(host.lastEnd == "watchdog" ? "power-cycle watchdog" : "power-cycle")
        let boot = HostBoot(
            host: host.name,
            directory: host.paths.root,
            standsFor: host.standsFor,
            mounts: LabCeph(plan)?.mounts(host: host.index),
            networkNamespace: topology.plan.namespace(host.index),
            machinePidNamespace: FileTree.link("/proc/self/ns/pid") ?? "",
            services: (LabCeph(plan)?.services(host: host.index) ?? []) + services(of: host),
            clockLibrary: plan.binaries + "/" + SkewedClock.library
        )
        try FileTree.write(LabJSON.pretty(boot) + "\n", to: host.paths.boot)
        var start = ProgramStart(plan.binaries + "/holdfast-lab-host", ["launch", host.paths.root])
        start.cgroupProcesses = plan.cgroup.map { "\($0)/\(host.name)/cgroup.procs" }
        start.hasOwnSession = true
        let log = try LabDescriptor(path: paths.supervisorLog, flags: OpenFlags.appendToLog)
        host.power = .on(launcher: try Processes.start(start, output: log, errors: log))
        logIncident(
            host.name,
            "boot",
            "\(host.name) boots (boot \(host.bootCount), id \(host.boot.prefix(8)))"
        )
    }

    private func libvirt(of host: LabHost) -> LibvirtHome {
        LibvirtHome(plan: plan, name: host.name, number: host.index)
    }

    private func services(of host: LabHost) -> [HostService] {
        if let path = plan.xapiStandIn {
            return [HostService(name: "dom0", path: path, arguments: [host.paths.root])]
        }
        let product = ["holdfastd", "holdfast-manager"].map { name in
            HostService(
                name: name,
                path: plan.binaries + "/" + name,
                arguments: ["--config", host.paths.configuration],
                condition: host.paths.configuration
            )
        }
        let home = libvirt(of: host)
        var manager = product[1]
        manager.restartMilliseconds = 1000
        (manager.path, manager.arguments) = home.beside([manager.path] + manager.arguments)
        return [
            HostService(name: "libvirtd", path: home.command.path, arguments: home.command.arguments),
            product[0], manager,
        ]
    }

    /// Cleans up after a reset or power-off.
    ///
    /// No process of the host may remain when this returns.
    func hostEnded(_ host: LabHost, cause: String, staysOff: Bool) {
        guard case .on = host.power else {
            if staysOff { host.power = .off }
            return
        }
        let at = LabClock.now
        host.stop.now()
        _ = host.disk.command("drop")
        var waited = 0
        while host.stop.isAnyoneLeft, waited < 1000 {
            LabPoller.wait(for: 5)
            waited += 1
            if waited % 20 == 0 { host.stop.now() }
        }
        if waited >= 1000 { broken.append("processes of \(host.name) survived its reset for 5 s") }
        topology.disconnect(host.index)
        if let cgroup = plan.cgroup {
            // Remove the guests' cgroups, as a real reset would.
            for directory in FileTree.directories(below: "\(cgroup)/\(host.name)/guests").dropLast() {
                FileTree.removeDirectory(directory)
            }
        }
        host.isFrozen = false
        _ = host.hardware.command("power-cycle")
        (host.lastEnd, host.lastEndAt) = (cause, at)
        host.power =
            staysOff ? .off : .booting(due: at + Int64(plan.bootDelayMilliseconds) * LabClock.millisecond)
        let word = staysOff ? "off" : "reset"
        logIncident(host.name, word, "\(host.name) \(staysOff ? "is off" : "is reset"): \(cause)", at: at)
    }
}
