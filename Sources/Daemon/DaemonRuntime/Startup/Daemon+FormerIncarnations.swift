import Config
import Control
import DaemonAPI
import LinuxPlatform
import LivesetEngine
import PoolChange
import PoolModel

// What a run takes over from earlier runs and boots.
extension Daemon {
    func runStart(
        _ boot: BootID,
        _ former: FormerIncarnation,
        pool: String,
        _ returns: ReturnStore,
        _ disarmed: DisarmedWatchdog
    ) -> RunStart {
        // Identify the pool by the host's key, which stays the same when the pool gets another statefile.
        var binding = IncarnationBinding(
            host: settings.host.name,
            pool: settings.pool == nil ? pool : settings.hostIdentity,
            hardware: settings.machineProof
        )
        var expected = binding
        if let earlier = former.found?.binding?.hardware, settings.isThisMachine(earlier) {
            expected.hardware = earlier
            // Keep the earlier proof if there is none yet: the heartbeat addresses may come up later.
            binding.hardware = binding.hardware ?? earlier
        }
        let proof =
            former.isReadable
            ? FormerIncarnationProof.of(former.found, present: expected, boot: boot)
            : FormerIncarnationProof.unreadable
        var engine = EngineStart(boot: boot, nonce: RunNonce(KernelRandom.bits64()), persisted: proof.record)
        engine.isPersistedReadable = proof.isReadable
        engine.isPersistedHere = proof.isOfThisMachine
        engine.wasHeldElsewhere = proof.wasHeldElsewhere
        engine.endedUncleanly = proof.record.map { returns.endedUncleanly($0.number) } ?? false
        let decision = returns.decide()
        engine.quarantine = decision.quarantine
        engine.earlierQuarantine = decision.earlierQuarantine
        engine.recentRemovals = decision.recentRemovals
        engine.selfFences = decision.selfFences
        if let quarantine = decision.quarantine {
            let reason = quarantine == .bootLoop ? "boot-loop" : "flapping"
            log.write(
                .quarantined,
                .error,
                "this host stays out, with fencing disarmed (\(reason)): \(decision.recentRemovals) unclean"
                    + " ends within an hour, \(decision.selfFences) self-fences in a row; find the cause,"
                    + " then run 'holdfast host clear-quarantine'",
                ["REASON": reason]
            )
        }
        engine.bootedAtWallSeconds =
            WallClock.secondsSince1970 - BootClock().now().nanoseconds / 1_000_000_000
        // The engine treats a disarmed watchdog as closed, even if it could not be stopped.
        if let number = disarmed.handOver() {
            return RunStart(engine: engine, binding: binding, disarmedWatchdog: number)
        }
        let inherited = inheritedWatchdog()
        engine.inheritedWatchdog = inherited?.timeout
        return RunStart(engine: engine, binding: binding, inheritedWatchdog: inherited?.number)
    }

    /// The descriptor that systemd kept under this name across a restart.
    static func stored(_ name: String) -> Int32? { Systemd.storedDescriptors[name] }

    /// The watchdog that systemd kept across a restart; it is fed only with a lease ([LEASE-2]).
    private func inheritedWatchdog() -> (number: Int32, timeout: TimeSpan)? {
        guard let number = Daemon.stored("watchdog") else { return nil }
        let kept = Descriptor(owning: number)
        do {
            let device = try WatchdogDevice.adopt(
                try kept.duplicate(),
                path: settings.fencing.watchdog,
                isTimeMeasured: settings.fencing.isWatchdogTimeMeasured
            )
            let timeout = device.timeout(askedFor: settings.timing.derived.watchdog)
            log.write(
                .watchdogArmed,
                .notice,
                "the watchdog \(settings.fencing.watchdog) is still armed from before the restart, W ="
                    + " \(timeout); it is fed once this host has a lease"
            )
            return (kept.release(), timeout)
        } catch {
            log.write(.watchdogFailed, .error, "\(error)", ["REASON": "watchdog"])
            return nil
        }
    }

}
