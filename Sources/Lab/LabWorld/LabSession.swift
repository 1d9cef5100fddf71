package import LabPlatform

/// A command's connection to a running lab.
package final class LabSession {
    package let plan: LabPlan
    package let paths: LabPaths
    private let connection: LineConnection
    /// A pipe that ends the lab when this process exits.
    private let leash: LabDescriptor?

    /// Connects to the lab that runs in this folder.
    package init(directory: String) throws(LabError) {
        plan = try LabPlan.load(directory: directory)
        paths = LabPaths(root: directory)
        connection = try LabSession.connect(paths, directory)
        leash = nil
    }

    private init(plan: LabPlan, connection: LineConnection, leash: LabDescriptor?) {
        self.plan = plan
        paths = LabPaths(root: plan.directory)
        self.connection = connection
        self.leash = leash
    }

    private static func connect(_ paths: LabPaths, _ directory: String) throws(LabError) -> LineConnection {
        do {
            return try LineConnection(path: paths.control)
        } catch {
            throw LabError(
                "no lab runs in \(directory) (\(error)); 'holdfast-lab up' starts one, 'down' cleans up"
            )
        }
    }

    /// Asks and waits for the answer.
    @discardableResult
    package func ask(_ request: LabRequest) throws(LabError) -> LabReply {
        guard connection.send(LabJSON.line(request)), let line = connection.receiveLine(milliseconds: 60_000)
        else {
            throw LabError("the lab's supervisor does not answer; its log is \(paths.supervisorLog)")
        }
        let reply = try LabJSON.decode(LabReply.self, from: line)
        guard reply.ok else { throw LabError(reply.message) }
        return reply
    }

    /// Applies a fault and returns the time at which it was applied.
    @discardableResult
    package func apply(_ fault: LabFault) throws(LabError) -> Int64 {
        try ask(.fault(fault)).at
    }

    package func status() throws(LabError) -> LabStatus {
        guard let status = try ask(.status).status else { throw LabError("the supervisor gave no status") }
        return status
    }

    /// Stops the lab and removes it, including its folder unless `keepsFolder` is set.
    package func down(keepsFolder: Bool) {
        LabSession.down(directory: plan.directory, keepsFolder: keepsFolder)
        leash?.close()
    }

    /// Stops the lab in a folder, even if its supervisor is dead.
    package static func down(directory: String, keepsFolder: Bool) {
        if let session = try? LabSession(directory: directory), (try? session.ask(.down)) != nil {
            for _ in 0..<500 where FileTree.exists(session.paths.control) { LabPoller.wait(for: 10) }
        }
        LabCleanup.sweep(directory: directory, keepsFolder: keepsFolder)
    }

    /// Builds and starts a lab, and makes its pool unless the hosts are bare or belong to XAPI.
    ///
    /// If `isLeashed` is set, the lab ends when this process exits.
    package static func up(_ wanted: LabPlan, isLeashed: Bool) throws(LabError) -> LabSession {
        var plan = wanted
        try plan.check()
        try checkMachine(plan)
        if (try? LabSession(directory: plan.directory)) != nil {
            throw LabError(
                "lab '\(plan.id)' is up already in \(plan.directory); end it with 'holdfast-lab down --id "
                    + "\(plan.id)'"
            )
        }
        down(directory: plan.directory, keepsFolder: false)
        if plan.mode == .netns { plan.cgroup = try LabCgroup.folder(id: plan.id) }
        try LabFolder.make(plan)
        do {
            try LabCeph(plan)?.format()
        } catch {
            down(directory: plan.directory, keepsFolder: false)
            throw error
        }
        let paths = LabPaths(root: plan.directory)
        let log = try LabDescriptor(path: paths.supervisorLog, flags: OpenFlags.appendToLog)
        var start = ProgramStart(
            plan.binaries + "/holdfast-lab-host",
            [isLeashed ? "supervise-leashed" : "supervise", plan.directory]
        )
        start.hasOwnSession = true
        start.diesWithParent = false
        let pipe = try LabDescriptor.pipe()
        let pid = try Processes.start(start, input: isLeashed ? pipe.reading : nil, output: log, errors: log)
        pipe.reading.close()
        let session = try wait(for: plan, supervisor: pid, leash: isLeashed ? pipe.writing : nil)
        do {
            try LabCeph(plan)?.populate()
            if !plan.isBare, plan.xapiStandIn == nil { try LabOperator(plan).makePool() }
        } catch {
            session.down(keepsFolder: true)
            throw LabError("the pool was not made; the lab's folder \(plan.directory) is kept: \(error)")
        }
        return session
    }

    private static func wait(
        for plan: LabPlan,
        supervisor: Int32,
        leash: LabDescriptor?
    ) throws(LabError) -> LabSession {
        let paths = LabPaths(root: plan.directory)
        for _ in 0..<1500 {
            if Processes.endIfOver(supervisor) != nil { break }
            if let connection = try? LineConnection(path: paths.control) {
                let session = LabSession(plan: plan, connection: connection, leash: leash)
                // The supervisor answers only once everything is built.
                if (try? session.status()) != nil { return session }
            }
            LabPoller.wait(for: 20)
        }
        let words = FileTree.text(paths.supervisorLog) ?? "its log is missing"
        down(directory: plan.directory, keepsFolder: true)
        throw LabError("the lab did not come up:\n\(words)")
    }

    private static func checkMachine(_ plan: LabPlan) throws(LabError) {
        for program in [
            "holdfastd", "holdfast-manager", "holdfast", "holdfast-lab-host", "holdfast-lab-guest",
        ]
        where !FileTree.isExecutable("\(plan.binaries)/\(program)") {
            throw LabError(
                "\(program) is not in \(plan.binaries): build everything ('make tools') or use --binaries"
            )
        }
        guard FileTree.exists("\(plan.binaries)/\(SkewedClock.library)") else {
            throw LabError(
                "\(SkewedClock.library) is not in \(plan.binaries): without it no host can have a clock of its own; "
                    + "build everything ('make tools')"
            )
        }
        guard FileTree.exists("/dev/fuse") else {
            throw LabError(
                "/dev/fuse is missing: the lab's watchdog and shared disk are FUSE files; try 'modprobe fuse'"
            )
        }
        guard FileTree.isWritable("/dev/fuse") else {
            throw LabError(
                "user \(Processes.userNumber) may not open /dev/fuse, which the lab's watchdog and shared "
                    + "disk need:"
                    + " use sudo, or permit it ('chmod 666 /dev/fuse')"
            )
        }
        guard plan.mode == .netns else { return }
        guard Processes.isRoot else {
            throw LabError("netns mode needs root, for namespaces and cgroups: use sudo, or --mode loopback")
        }
        _ = try Topology(NetworkPlan(plan))
        try StorageServer.checkMachine(plan.statefile)
    }
}
