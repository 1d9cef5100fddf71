import ClusterStack
import Config
import Control
import DaemonAPI
import Dom0
import Glibc
import Health
import LinuxPlatform
import LivesetEngine
import PoolModel
import Synchronization

/// Checks XAPI's health, restarts it, and hands mastership on if that does not help ([XAPI-3]).
struct ToolstackMonitor {
    let service: StackService
    private let clock = BootClock()
    private var xapi: XAPISettings { service.xapi }

    /// How long XAPI's processes may take to end after SIGKILL.
    private static let killTimeout = TimeSpan.seconds(30)

    /// How long a dead XAPI gets for its last check.
    private static let urgentTimeout = TimeSpan.seconds(10)

    func run() {
        while !service.rule().isOnline { pause(.milliseconds(200)) }
        do throws(OwnFileError) { try ProtectionMark.set() } catch { writeLog(.warning, "\(error)") }
        var remedies = ToolstackRule(attempts: xapi.restartAttempts, fences: xapi.fencesOnFailure)
        if let view = service.rule().status?.view { remedies.checkPassed(in: view) }
        if service.rule().memory.isHandingOver { handOver() } else { awaitRecovery() }
        while true {
            let dueAt = clock.now() + xapi.checkInterval
            while clock.now() < dueAt, !isUrgent(&remedies) {
                clock.sleep(until: min(dueAt, clock.now() + .seconds(1)))
            }
            guard service.rule().isOnline, let view = service.rule().status?.view else {
                pause(.seconds(1))
                continue
            }
            guard let failure = check(isUrgent: { isUrgent(&remedies) }) else {
                remedies.checkPassed(in: view)
                recordDomains()
                continue
            }
            let rule = service.rule()
            guard rule.isOnline, let status = rule.status else { continue }
            let isMaster = status.view.master == status.own
            switch remedies.checkFailed(
                isMaster: isMaster,
                hasSuccessor: status.view.members.count > 1
                    && (status.isStorageLive || status.leaseGround == .vouched),
                now: rule.now
            ) {
            case .restart: restart()
            case .report:
                guard remedies.blocksCoordinator(own: status.own, in: status.view, now: rule.now) else {
                    break
                }
                fence(
                    "XAPI keeps failing (\(failure)), and the new coordinator restarts no VM while it waits for"
                        + " this host's XAPI"
                )
            case .handOver: handOver()
            case .fence: fence("XAPI keeps failing (\(failure)), and xapi.on-failure is \"fence\"")
            }
        }
    }

    /// Whether a new coordinator waits for this host, whose XAPI is known to be dead.
    ///
    /// A working XAPI restarts at that moment, so it is not checked early.
    private func isUrgent(_ remedies: inout ToolstackRule) -> Bool {
        guard remedies.isDead, case let rule = service.rule(), let status = rule.status else { return false }
        return remedies.blocksCoordinator(own: status.own, in: status.view, now: rule.now)
    }

    /// Runs XAPI's own health check, and returns why it failed.
    private func check(isUrgent: () -> Bool = { false }) -> String? {
        let begun = clock.now()
        service.health.withLock { $0.checkingSince = begun }
        let error = Dom0.failure(running: Dom0.healthCheck, within: xapi.checkTimeout) {
            clock.now() - begun < Self.urgentTimeout || !isUrgent()
        }
        let former = service.health.withLock { health in
            health.checkingSince = nil
            if error == nil {
                health.latency.record(clock.now() - begun)
                health.restartedAt = nil
            }
            return exchange(&health.error, with: error)
        }
        let warning = error.map {
            Condition(.xapiFailed, ["error": $0])
        }
        for new in service.shared.replacePassing(warning.map { [$0] } ?? [], of: .toolstack) {
            writeLog(.error, new.journalText)
        }
        if former != nil, error == nil { writeLog(.notice, "XAPI answers again") }
        return error
    }

    /// Updates the record of guest domains; every host keeps one, because any host can become coordinator.
    private func recordDomains() {
        guard let status = service.rule().status, case (let domains, nil) = Dom0.guestDomains() else {
            return
        }
        var record = StackSession.domainRecord
        record.xapiAnswered(
            domains: domains,
            canRecord: !record.unknown(among: domains).isEmpty && canRecord(status)
        )
        StackSession.domainRecord = record
    }

    /// Whether the coordinator's XAPI answers, and its host has storage for the redo log.
    private func canRecord(_ status: EngineStatus) -> Bool {
        guard let master = status.view.master, status.peers[master].isStorageLive else { return false }
        // A supporter passes its health check alone. This command needs the coordinator's database.
        return master == status.own
            || Dom0.failure(
                running: OwnProgram.sibling("holdfast"),
                ["xapi", "status"],
                within: .seconds(20)
            ) == nil
    }

    private func restart() {
        writeLog(.warning, "this host restarts XAPI")
        service.health.withLock { $0.restartedAt = $0.restartedAt ?? clock.now() }
        if let error = Dom0.failure(
            running: Dom0.systemctl,
            ["restart", "xapi.service"],
            within: xapi.restartTimeout
        ) {
            writeLog(.error, "XAPI was not restarted: \(error)")
        }
    }

    /// Releases the master lock once no XAPI that was told TRUE can run.
    ///
    /// From the first step on, `ha_propose_master` waits. So an XAPI that starts meanwhile cannot act.
    private func handOver() {
        _ = service.rule { $0.isHandingOver = true }
        writeLog(
            .error,
            "XAPI keeps failing on the coordinator; this host stops XAPI so that another host takes over"
        )
        guard endXAPI() else {
            return fence(
                "XAPI did not end within \(ToolstackMonitor.killTimeout), and could still restart VMs"
            )
        }
        var storageSeenAt = clock.now()
        while case let rule = service.rule(), rule.memory.isHandingOver, !rule.memory.isDisarmed {
            if rule.status?.leaseGround != .vouched { storageSeenAt = rule.now }
            guard rule.now - storageSeenAt < service.shared.settings.timing.derived.grace * 3 else {
                return fence(
                    "this host has lost XAPI and the statefile, so it cannot release the master lock"
                )
            }
            _ = service.shared.parts?.engineClient.ask(.releaseMaster)
            pause(.milliseconds(200))
        }
        restart()
        awaitRecovery()
    }

    /// Fences this host if XAPI does not recover from a handover, and may have left a VM unrecorded.
    ///
    /// Only a working XAPI can report such a VM.
    /// The new coordinator waits 30 minutes for that, and then starts the VM again.
    private func awaitRecovery() {
        let memory = service.rule().memory
        guard memory.isRecovering else { return }
        defer { _ = service.rule { $0.isRecovering = false } }
        let deadline = memory.declinesUntil - StackRule.declineTime + xapi.restartTimeout
        while let error = check() {
            guard clock.now() < deadline else {
                return settle("XAPI did not recover after the handover (\(error))")
            }
            pause(.seconds(5))
        }
    }

    private func settle(_ failure: String) {
        let (domains, error) = Dom0.guestDomains()
        let unknown = StackSession.domainRecord.unknown(among: domains).joined(separator: ", ")
        if let doubt = error
            ?? (unknown.isEmpty ? nil : "XAPI may not have recorded the domains [\(unknown)]")
        {
            return fence("\(failure), and the pool could start a VM of this host again: \(doubt)")
        }
        writeLog(
            .error,
            "\(failure); the pool knows this host's VMs, so they keep running; repair XAPI, because this"
                + " host is fenced if the new coordinator has to wait for this XAPI to restart a VM"
        )
    }

    /// Kills processes until a search finds none, because XAPI's own watchdog process starts new ones.
    private func endXAPI() -> Bool {
        let deadline = clock.now() + ToolstackMonitor.killTimeout
        while clock.now() < deadline {
            let found = try? ProcessIdentity.all(named: "xapi")
            if found?.isEmpty == true, !isXAPIListening { return true }
            for process in found ?? [] { kill(process.pid, SIGKILL) }
            pause(.milliseconds(20))
        }
        return false
    }

    /// Whether anything listens on XAPI's socket, which reveals an XAPI with an unexpected process name.
    private var isXAPIListening: Bool {
        do throws(LocalError) {
            _ = try UnixStream.connect(to: Dom0.xapiSocket)
            return true
        } catch { return error.wouldWait }
    }

    private func fence(_ reason: String) {
        writeLog(.critical, "\(reason); this host fences itself")
        while service.shared.parts?.engineClient.ask(.fenceForToolstack) == nil { pause(.milliseconds(200)) }
    }

    private func pause(_ span: TimeSpan) { clock.sleep(until: clock.now() + span) }
    private func writeLog(_ level: EventLevel, _ message: String) {
        service.log.write(.toolstack, level, message)
    }
}
