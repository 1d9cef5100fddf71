package import LabPlatform

/// A pool of emulated hosts with their disks and network.
///
/// `down` removes all of it.
package final class VMPool {
    package private(set) var plan: VMPlan
    /// The hosts, the first one at 0.
    package private(set) var hosts: [VMHost] = []
    private var disks: [BenchProcess] = []
    /// The real server of the statefile, if it has one.
    private var server: StorageServer?

    /// Builds the pool and switches its hosts on.
    package init(_ plan: VMPlan) throws(LabError) {
        self.plan = plan
        try plan.check()
        let kernel = try VMKernel(plan.kernel)
        LabCleanup.sweep(directory: plan.lab.directory, keepsFolder: false)
        do {
            try build(kernel)
        } catch {
            down(keepsFolder: true)
            throw error
        }
    }

    private var paths: LabPaths { LabPaths(root: plan.lab.directory) }

    private func build(_ kernel: VMKernel) throws(LabError) {
        try LabFolder.make(plan.lab)
        let initrd = plan.lab.directory + "/initrd"
        plan.makeRoom(unpacking: try VMInitrd(plan: plan, kernel: kernel).write(to: initrd))
        let topology = try Topology(plan.network)
        try topology.buildSwitch()
        if plan.lab.statefile.hasServer { server = try StorageServer(plan: plan.lab, topology: topology) }
        for name in plan.lab.hostNames { disks.append(try makeDisk(name)) }
        for host in 1...plan.lab.hostCount { try topology.addTaps(host, plan.links) }
        // From here on, this process and the emulators that it starts use the lab's network.
        try Namespaces.enterNetwork(plan.network.switchNamespace)
        for (index, disk) in disks.enumerated() {
            hosts.append(try VMHost(index + 1, plan: plan, kernel: kernel, initrd: initrd, disk: disk))
        }
    }

    private func makeDisk(_ name: String) throws(LabError) -> BenchProcess {
        let host = paths.host(name)
        let image = host.root + "/state.img"
        let file = try LabDescriptor(path: image, flags: OpenFlags.createNew)
        guard file.resize(to: 16 << 20) == 0 else { throw LabError("cannot make \(image)") }
        try Processes.run("/usr/sbin/mkfs.ext4", ["-q", "-F", image])
        return try BenchProcess(
            "disk of \(name)",
            program: plan.lab.binaries + "/holdfast-lab-host",
            arguments: ["disk", plan.lab.directory, name],
            cgroup: nil,
            log: host.logs + "/disk.log"
        )
    }

    /// Makes the statefile hang or resume for every host.
    ///
    /// A real server is paused with SIGSTOP.
    package func setStatefile(isHanging: Bool) throws(LabError) {
        if let server { return try server.apply(isHanging ? [.stopped] : []) }
        for host in hosts { try host.setPath(isHanging ? .stalled : .healthy) }
    }

    // MARK: Polling and commands

    /// Waits briefly for output from the hosts and processes it.
    package func look(milliseconds: Int = 50) {
        for host in hosts { host.connect() }
        let ready = Set(LabPoller.readable(hosts.flatMap(\.numbers), milliseconds: milliseconds))
        for host in hosts {
            for number in host.numbers where ready.contains(number) { host.take(number) }
        }
    }

    /// Polls until the condition holds; returns false on timeout.
    package func wait(seconds: Double, until isSo: () -> Bool) -> Bool {
        let deadline = LabClock.now + Int64(seconds * 1e9)
        while true {
            look()
            if isSo() { return true }
            if LabClock.now >= deadline { return false }
        }
    }

    /// Runs a command on a host; nil when it gives no answer in time.
    package func ask(_ host: VMHost, _ command: String, seconds: Double = 20) -> (
        status: Int, output: String
    )? {
        guard let number = host.ask(command) else { return nil }
        var found: (status: Int, output: String)?
        _ = wait(seconds: seconds) {
            found = host.answer(number)
            return found != nil
        }
        return found
    }

    /// Makes the host print its clocks, for `VMHost.seconds(from:toKernel:since:)`.
    package func markClock(of host: VMHost) { _ = ask(host, VMClock.markCommand) }

    // MARK: Shutdown

    package func down(keepsFolder: Bool) {
        for host in hosts { host.stop() }
        for disk in disks { disk.finish() }
        for disk in disks { _ = Processes.waitForEnd(of: disk.pid) }
        (hosts, disks) = ([], [])
        server?.end()
        server = nil
        LabCleanup.sweep(directory: plan.lab.directory, keepsFolder: keepsFolder)
    }
}
