import Config
import Control
import DaemonAPI
import DaemonRules
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel

/// The ordinary threads that write the incarnation file, stop guests and probe ping targets.
///
/// No loop blocks on them.
enum ServiceThreads {
    /// Writes the host's incarnation file, and answers the engine.
    static func startPersister(
        link: EngineLink,
        waker: Waker,
        file: IncarnationFile,
        boot: BootID,
        log: DaemonLog
    ) throws(SystemError) -> PlatformThread {
        try PlatformThread.start(name: "hf-persist") {
            file.renew(in: boot)
            while true {
                guard let record = link.recordsToPersist.pop() else {
                    _ = waker.wait(until: BootClock().now() + .seconds(60))
                    continue
                }
                persist(record, link, file, log)
            }
        }
    }

    private static func persist(
        _ record: PersistedIncarnation,
        _ link: EngineLink,
        _ file: IncarnationFile,
        _ log: DaemonLog
    ) {
        var succeeded = true
        do throws(OwnFileError) {
            try file.write(record)
        } catch {
            succeeded = false
            log.write(.configuration, .error, "\(error)", ["REASON": "state-directory"])
            // The engine retries at once, so pause to avoid a busy loop on a full disk.
            BootClock().sleep(until: BootClock().now() + .seconds(1))
        }
        let answer = EngineInput.incarnationPersisted(record, succeeded: succeeded)
        while !link.post(answer, by: .persister) {
            BootClock().sleep(until: BootClock().now() + .milliseconds(5))
        }
    }

    /// Stops every guest when a fence begins, and tells the engine whether that is proved.
    static func startGuestStopper(
        parts: RunningParts,
        shared: DaemonSharedState,
        waker: Waker,
        log: DaemonLog
    ) throws(SystemError) -> PlatformThread {
        let cgroup = shared.settings.fencing.guestCgroup.map { GuestCgroup(path: $0) }
        return try PlatformThread.start(name: "hf-guests") {
            var hasAnswered = false
            while true {
                guard parts.fence.isGuestStopOrdered else {
                    hasAnswered = false
                    _ = waker.wait(until: BootClock().now() + .seconds(1))
                    continue
                }
                guard !hasAnswered else {
                    BootClock().sleep(until: BootClock().now() + .milliseconds(200))
                    continue
                }
                hasAnswered = true
                let start = BootClock().now()
                let bound = parts.fence.fenceLimit * 0.8
                let proven = stop(cgroup, shared, deadline: start + bound, log)
                if proven { parts.fence.recordGuestsStopped() }
                waitForRecord(shared, isProven: proven, start: start, bound: bound)
                while !parts.engine.post(.guestsStopped(proven: proven), by: .guestStopper) {
                    BootClock().sleep(until: BootClock().now() + .milliseconds(1))
                }
            }
        }
    }

    /// The time allowed for the log, the incarnation file and the flight recording after all guests have
    /// stopped.
    private static let ownDiskTime = TimeSpan.milliseconds(50)

    /// Delays the answer, because the engine fires the watchdog when it arrives.
    ///
    /// The delay lets the reason reach the log. If no tombstone follows, it also lets the fence reason reach
    /// the statefile. It stays within the fence loop's own deadline. The local disk may hang, so it gets only
    /// a moment; the fence reason also contain the reason.
    private static func waitForRecord(
        _ shared: DaemonSharedState,
        isProven: Bool,
        start: MonotonicInstant,
        bound: TimeSpan
    ) {
        let (end, least) = (start + bound, start + bound / 2)
        guard !isProven else {
            return BootClock().sleep(until: min(BootClock().now() + ownDiskTime, end))
        }
        while true {
            let now = BootClock().now()
            guard now < end, now < least || !shared.isFenceRecorded else { return }
            BootClock().sleep(until: now + .milliseconds(2))
        }
    }

    /// Stops all guests and returns whether that is proved.
    ///
    /// The proof needs an empty cgroup or a host without guests, and no permit that could still start one.
    private static func stop(
        _ cgroup: GuestCgroup?,
        _ shared: DaemonSharedState,
        deadline: MonotonicInstant,
        _ log: DaemonLog
    ) -> Bool {
        guard let cgroup else {
            let hasNone = shared.guests.hasProvablyNone(at: BootClock().now())
            let message =
                hasNone
                ? "no guest runs on this host"
                : "guests may run on this host and no fencing.guest-cgroup is configured: the reset stops"
                    + " them"
            log.write(.guestsStopped, hasNone ? .notice : .critical, message)
            return hasNone
        }
        let wasPopulated = (try? cgroup.isPopulated()) == true || shared.endSigns.hadGuestsInCgroup
        let proof = cgroup.stopAll(deadline: deadline)
        let (guests, now) = (shared.guests, BootClock().now())
        let isStopped = guests.isProvenStopped(by: proof, wasPopulated: wasPopulated, at: now)
        let risk = isStopped ? lateWriteRisk(guests, shared, deadline: deadline) : nil
        let isProven = isStopped && risk == nil
        let extra =
            if guests.mayStillStart(at: now) {
                "; a permitted start may still be in flight, so nothing is certified"
            } else if let risk {
                "; but their last writes may still arrive (\(risk)), so nothing is certified [WRITE-3]"
            } else if proof.isProven, !isProven {
                "; but guests are reported to run, and none was in \(cgroup.path), so nothing is certified"
            } else {
                ""
            }
        log.write(
            .guestsStopped,
            .critical,
            "\(proof)\(extra)",
            ["REASON": isProven ? "proven" : "not-proven"]
        )
        return isProven
    }

    /// Why the stopped guests may have left writes behind; nil if that is ruled out.
    private static func lateWriteRisk(
        _ guests: GuestTracker,
        _ shared: DaemonSharedState,
        deadline: MonotonicInstant
    ) -> String? {
        guard let routes = guests.routes else {
            return guests.mayRun ? "the manager has not named their disks" : nil
        }
        return WriteProof(routes).risk(waitingUntil: deadline)?.description
    }

    /// Probes the ping targets and notifies the engine when *all answer* changes.
    ///
    /// No thread starts if there are no ping targets.
    static func startPingTargets(
        _ list: [(network: Int, pingTarget: SocketAddress, source: SocketAddress)],
        link: EngineLink,
        shared: DaemonSharedState,
        timing: Timing
    ) throws(SystemError) {
        guard !list.isEmpty else { return }
        _ = try PlatformThread.start(name: "hf-ping") {
            let clock = BootClock()
            let pairs = list.map { (pingTarget: $0.pingTarget, source: Optional($0.source)) }
            var probe = PingProbe(pairs, timing: timing, now: clock.now())
            var unreported: Bool?
            while true {
                let now = clock.now()
                unreported = probe.turn(now: now) ?? unreported
                for (place, entry) in list.enumerated() {
                    let last = probe.lastAnswer(of: place)
                    // A target that never answered is not counted; `LinkFollower` warns about it.
                    let answers = last == .distantPast ? nil : now - last < timing.pingTimeout
                    shared.set(pingTargetAnswers: answers, of: entry.network)
                }
                if let allAnswer = unreported,
                    link.post(.pingTargetsObserved(allAnswer: allAnswer), by: .pingTarget)
                {
                    unreported = nil
                }
                probe.waitForWork(limit: .milliseconds(200))
            }
        }
    }
}
