package import LabPlatform

/// A command's connection to a running lab.
package final class LabSession {
    package let plan: LabPlan
    package let paths: LabPaths
    private let connection: LineConnection

    /// Connects to the lab that runs in this directory.
    package init(directory: String) throws(LabError) {
        plan = try LabPlan.load(directory: directory)
        paths = LabPaths(root: directory)
        connection = try LabSession.connect(paths, directory)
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

    package func status() throws(LabError) -> LabStatus {
        guard let status = try ask(.status).status else { throw LabError("the supervisor gave no status") }
        return status
    }

    /// Stops the lab in a directory, even if its supervisor is dead.
    package static func down(directory: String, keepsDirectory: Bool) {
        if let session = try? LabSession(directory: directory), (try? session.ask(.down)) != nil {
            for _ in 0..<500 where FileTree.exists(session.paths.control) { LabPoller.wait(for: 10) }
        }
        LabCleanup.sweep(directory: directory, keepsDirectory: keepsDirectory)
    }

    /// Builds and starts a lab, whose hosts are in no pool yet.
    package static func up(_ wanted: LabPlan) throws(LabError) {
        var plan = wanted
        try plan.check()
        try checkMachine(plan)
        if (try? LabSession(directory: plan.directory)) != nil {
            throw LabError(
                "lab '\(plan.id)' is up already in \(plan.directory); end it with 'holdfast-lab down --id "
                    + "\(plan.id)'"
            )
        }
        down(directory: plan.directory, keepsDirectory: false)
        plan.cgroup = try LabCgroup.directory(id: plan.id)
        try LabDirectory.make(plan)
        do {
            try LabCeph(plan)?.format()
        } catch {
            down(directory: plan.directory, keepsDirectory: false)
            throw error
        }
        let paths = LabPaths(root: plan.directory)
        let log = try LabDescriptor(path: paths.supervisorLog, flags: OpenFlags.appendToLog)
        var start = ProgramStart(
            plan.binaries + "/holdfast-lab-host",
            ["supervise", plan.directory]
        )
        start.hasOwnSession = true
        start.diesWithParent = false
        try wait(for: plan, supervisor: Processes.start(start, output: log, errors: log))
        try LabCeph(plan)?.populate()
    }

    private static func wait(for plan: LabPlan, supervisor: Int32) throws(LabError) {
        let paths = LabPaths(root: plan.directory)
        for _ in 0..<1500 {
            if Processes.endIfOver(supervisor) != nil { break }
            // The supervisor answers only once everything is built.
            if (try? LabSession(directory: plan.directory).status()) != nil { return }
            LabPoller.wait(for: 20)
        }
        let words = FileTree.text(paths.supervisorLog) ?? "its log is missing"
        down(directory: plan.directory, keepsDirectory: true)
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
        guard Processes.isRoot else { throw LabError("a lab needs root, for namespaces and cgroups") }
        if plan.xapiStandIn == nil, let obstacle = LibvirtHome.obstacle { throw LabError(obstacle) }
        _ = try Topology(NetworkPlan(plan))
        try StorageServer.checkMachine(plan.statefile)
    }
}
