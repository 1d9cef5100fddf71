import LinuxPlatform
import ManagerAPI
import PoolModel

/// Starts that hang inside libvirt.
///
/// Such a start can still open the VM's disks at any time. Its order may therefore leave this host only when
/// nothing is left that could carry it on: no emulator, and not the libvirtd that has received it.
extension LibvirtDriver {
    /// How long libvirt has to return after the emulator of a stuck start was killed.
    private static let unwindLimit = TimeSpan.seconds(5)

    static func brokenConnection(before name: String) -> HypervisorError {
        let reason = "the connection to libvirt broke before the start; \(LibvirtDaemon.advice)"
        return .failed(name: name, reason: reason)
    }

    func breakStuckStart(_ run: DomainRun, _ now: MonotonicInstant) {
        guard run.record.phase == .starting, !run.isCutOff else { return }
        if run.step == .creating { run.progress.look(now: now) { emulator.process(of: run.record.name) } }
        // Allow more time for a large guest: getting huge pages or pinned memory shows no progress.
        let limit = run.progress.limit + .milliseconds(min(run.record.memoryMiB / 512, 220) * 1000)
        let isLate = now - run.progress.at > limit
        if run.step == .creating, isLate {
            let reason =
                "libvirt did not create it, and nothing has happened for \(limit);"
                + " see 'journalctl -u \(LibvirtDaemon.local)' on this host"
            run.step = .failing(.failed(name: run.record.name, reason: reason))
        }
        // Fail on a broken connection: the start may hang on a new socket, which has no keepalive yet.
        if run.step == .creating, monitor.connection?.isAlive != true, run.race.close() {
            run.step = .failing(LibvirtDriver.brokenConnection(before: run.record.name))
        }
        guard run.isCondemned || run.wasStopped, run.isAwaited || error != nil else { return }
        guard run.record.process == nil else {
            if run.isNeverResumed { Emulator.kill(run.record.process) }
            return
        }
        // Spare a running domain: somebody else may have started it with this UUID.
        guard isLate, !(run.isNeverResumed && run.race.close()), address.runDirectory != nil,
            monitor.snapshot?.domain(run.record.uuid)?.state != .running
        else { return }
        let stuck = run.stuck ?? (since: now, daemon: emulator.daemon)
        run.stuck = stuck
        // Check libvirtd before the emulators: once it is dead, no further emulator can appear.
        let isDaemonGone = stuck.daemon.map { !$0.isRunning } ?? (monitor.connection == nil)
        let processes = emulator.processes(uuid: run.record.uuid)
        processes.forEach(Emulator.kill)
        run.isCutOff =
            isDaemonGone && processes.isEmpty && address.directories?.abandon(run.record.uuid) != false
        guard !isDaemonGone, let daemon = stuck.daemon, now - stuck.since > LibvirtDriver.unwindLimit else {
            return
        }
        Emulator.kill(daemon)
        run.stuck?.since = now
        notices.append(
            "libvirt has hung in the start of '\(run.record.name)' for \(limit), so its daemon (process"
                + " \(daemon.pid)) was killed and another host can start the VM; running guests are not affected"
        )
    }

    /// Whether the emulator's death proves the end of a domain, because libvirt cannot say so.
    func hasDiedInSilence(_ run: DomainRun, _ now: MonotonicInstant) -> Bool {
        // Only libvirt knows the outcome of a migration.
        guard let silence = monitor.error(now: now)?.span, run.step != .migratingOut || run.hasMigratedOut,
            run.wasStopped || run.isCondemned || run.hasMigratedOut
                || run.step == .running && silence > LibvirtDriver.silenceLimit
        else { return false }
        // Mark it abandoned, so that libvirt's late cleanup leaves the files of the next run alone.
        return run.record.process?.isRunning == false && emulator.processes(uuid: run.record.uuid).isEmpty
            && address.directories?.abandon(run.record.uuid) != false
    }
}
