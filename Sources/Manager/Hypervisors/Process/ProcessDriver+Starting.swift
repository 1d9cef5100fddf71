import Glibc
import LinuxPlatform
package import ManagerAPI
package import PoolModel

extension ProcessDriver {
    // MARK: Starting

    /// Parks the guest, asks for the permit, and resumes the guest if the lease is valid.
    ///
    /// Takes about 10 ms.
    package func start(_ order: GuestSpec, permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)
    {
        try prepare(order) { (process) throws(HypervisorError) in
            try LeaseCheck.require(for: order.name, permit, now: clock.now)
            process.resume()
        }
    }

    /// Parks the guest, registers it, does the last step, and clears everything away when one of these fails.
    private func prepare(
        _ order: GuestSpec,
        _ lastStep: (RunningProcess) throws(HypervisorError) -> Void
    ) throws(HypervisorError) {
        if let process = running[order.name] {
            throw .stillRuns(name: order.name, detail: "process \(process.record.identity.pid)")
        }
        let definition = try GuestDefinition(order, host: host)
        let cgroup = try makeCgroup(order.name)
        let child = RunningProcess.ChildHolder(try park(order, definition, cgroup))
        do throws(HypervisorError) {
            let record = try register(order, child)
            let process = RunningProcess(record, cgroup: cgroup, child: child, phase: .parked)
            try lastStep(process)
            running[order.name] = process
        } catch {
            abandon(order.name, child, cgroup)
            throw error
        }
    }

    private func park(
        _ order: GuestSpec,
        _ definition: GuestDefinition,
        _ cgroup: GuestCgroup?
    ) throws(HypervisorError) -> ChildProcess {
        do throws(SystemError) {
            let log = try Descriptor.open(files.freshLog(order.name), [.write, .create, .truncate])
            return try ChildProcess.start(
                "/bin/sh",
                ["-c", ProcessDriver.parkingScript, ProcessDriver.parkedName] + definition.command,
                environment: definition.variables(order, host: host),
                output: log.number,
                errors: log.number,
                cgroup: cgroup?.path,
                inNewSession: true
            )
        } catch {
            throw .failed(name: order.name, reason: "its process could not be started: \(error)")
        }
    }

    /// Waits until the shell has parked, then writes its runtime file for later runs of the manager.
    private func register(
        _ order: GuestSpec,
        _ child: RunningProcess.ChildHolder
    ) throws(HypervisorError) -> RuntimeRecord {
        let begun = clock.now()
        var state = ProcessIdentity.state(of: child.process.pid)
        while state?.letter != "T" {
            guard state != nil, state?.letter != "Z", clock.now() - begun < ProcessDriver.parkingLimit else {
                throw .failed(name: order.name, reason: "its process ended or hung before it was resumed")
            }
            clock.sleep(until: clock.now() + .milliseconds(1))
            state = ProcessIdentity.state(of: child.process.pid)
        }
        let identity = ProcessIdentity(pid: child.process.pid, startTicks: state?.startTicks ?? 0)
        let record = RuntimeRecord(
            name: order.name,
            boot: settings.boot,
            identity: identity,
            orderID: order.orderID,
            incarnation: order.incarnation,
            memoryMiB: order.memoryMiB,
            startedAt: begun
        )
        do throws(OwnFileError) {
            try files.write(record)
        } catch {
            throw .failed(name: order.name, reason: "its runtime file: \(error)")
        }
        return record
    }

    private func abandon(_ name: String, _ child: RunningProcess.ChildHolder, _ cgroup: GuestCgroup?) {
        child.process.signal(SIGKILL)
        if let cgroup { try? cgroup.kill() }
        _ = child.process.ending(deadline: clock.now() + .seconds(1))
        files.remove(name)
    }

    // MARK: Migration

    /// How long a guest that migrates may take to end.
    private static let leavingLimit = TimeSpan.seconds(30)
    private static let addressPrefix = "process:"

    /// The migration address; it only names this host, because no memory is sent.
    var ownAddress: String { ProcessDriver.addressPrefix + host }

    /// Parks the guest; it executes nothing until `resume`.
    package func prepareIncoming(_ order: GuestSpec) throws(HypervisorError) {
        try prepare(order) { (_) throws(HypervisorError) in }
    }

    /// Ends the guest for good, so that the one parked on the other host can take over.
    ///
    /// The memory of a process cannot be sent, so the guest restarts there.
    package func migrateOut(_ name: String, to address: String) throws(HypervisorError) {
        guard address.hasPrefix(ProcessDriver.addressPrefix), address != ownAddress else {
            throw .failed(name: name, reason: "'\(address)' is not another host with a process driver")
        }
        guard let process = running[name], process.phase == .running else {
            throw .failed(name: name, reason: "it does not run here and so cannot be migrated")
        }
        process.leave(deadline: clock.now() + ProcessDriver.leavingLimit)
    }

    /// Always empty, because a migration only has to end the process.
    package func failedMigrations() -> [FailedMigration] { [] }

    /// Resumes the parked guest if the lease is valid.
    package func resume(
        _ name: String,
        permit: () throws(StartRefusal) -> MonotonicInstant
    ) throws(HypervisorError) {
        guard let process = running[name], process.state == .incoming else {
            throw .failed(name: name, reason: "nothing of it is parked here any more")
        }
        try LeaseCheck.require(for: name, permit, now: clock.now)
        process.resume()
    }
}
