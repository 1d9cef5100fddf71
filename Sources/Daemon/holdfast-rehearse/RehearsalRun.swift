import Config
import Control
import DaemonAPI
import DaemonRules
import DaemonRuntime
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import StatefileLayout
import Synchronization

/// One run of the daemon in a rehearsal, in the place of `Bridge`: it logs, counts and measures.
///
/// Where an armed host would be reset, the run ends, and the next one has another simulated boot id. Main
/// thread only.
struct RehearsalRun {
    private let shared: DaemonSharedState
    private let log: DaemonLog
    private let boot: BootID
    private let hosts: [String]
    private let sharedState = RehearsalSharedState()
    private var watchdog: RehearsalWatchdog<BootClock>.Counter
    private var record: RehearsalRecord
    private var saved: RehearsalRecord
    private var nextSave = MonotonicInstant.distantPast
    private var savedFeed: MonotonicInstant?
    private var turnedAt = BootClock().now()
    /// Nothing is measured until then, because this whole process has stood still.
    private var blindUntil = MonotonicInstant.distantPast
    private var uncounted = TimeSpan.zero
    private var endsAt = MonotonicInstant.distantFuture
    private var isResuming = false
    private var hasAnsweredStop = false

    private var own: String { shared.settings.host.name }
    /// Keeps the last feed across a restart of the daemon, as a real watchdog would.
    private var feedPath: String { shared.settings.paths.runDirectory + "/rehearsal-watchdog" }
    private var simulatedBoot: BootID {
        BootID(boot.rawValue ^ (UInt128(record.terms.id) << 64 | UInt128(record.resets)))
    }

    init(_ record: RehearsalRecord, hosts: [String], boot: BootID, shared: DaemonSharedState, log: DaemonLog)
    {
        self.record = record
        saved = record
        self.hosts = hosts
        self.boot = boot
        self.shared = shared
        self.log = log
        let timeout = shared.settings.timing.derived.watchdog
        watchdog = .init(timeout: timeout, fedAt: nil)
        sharedState.content.withLock { $0.participants = HostSet(bits: record.participants) }
        let words = SmallFile.firstLine(of: feedPath)?.split(separator: " ") ?? []
        guard words.count == 2, words[0] == simulatedBoot.uuid, let fedAt = Int64(words[1]) else { return }
        watchdog = .init(timeout: timeout, fedAt: MonotonicInstant(nanoseconds: fedAt))
        isResuming = !noteStarvation(now: BootClock().now())
        if !isResuming { watchdog = .init(timeout: timeout, fedAt: nil) }
        save(atOnce: true)
    }

    /// What the loops of this run are built on.
    func stage(pool: PoolGeneration, waking main: Waker) -> RehearsalStage {
        let binding = IncarnationBinding(
            host: own,
            pool: record.terms.generation(beside: pool).uuid,
            hardware: shared.settings.machineProof
        )
        let former = FormerLife(reading: shared.rehearsal.folder, log)
        var proof = FormerLifeProof.of(former.found, present: binding, boot: simulatedBoot)
        // Nobody could confirm a former life to the rehearsal, and no VM depends on the proof.
        proof.isOfThisMachine = proof.isOfThisMachine || binding.hardware == nil
        var start = EngineStart(
            boot: simulatedBoot,
            nonce: RunNonce(KernelRandom.bits64()),
            persisted: proof.record
        )
        start.isPersistedHere = proof.isOfThisMachine
        start.inheritedWatchdog = isResuming ? watchdog.timeout : nil
        let file = IncarnationFile(directory: shared.rehearsal.folder, binding: binding)
        return RehearsalStage(terms: record.terms, sharedState: sharedState, start: start, file: file) {
            [watchdog] link, timing, poller in
            let device = RehearsalWatchdog(counter: watchdog, clock: BootClock(), waker: main)
            var loop = FenceLoop(
                link: link,
                clock: BootClock(),
                watchdog: device,
                trigger: device,
                timing: timing
            )
            var poller = poller
            while true { poller.wait(until: loop.turn()) }
        }
    }

    /// One turn; returns why the daemon exits now, or nil.
    mutating func turn(_ parts: RunningParts, now: MonotonicInstant) -> String? {
        parts.engineClient.deliver()
        if now - turnedAt > .seconds(1) { blindUntil = now + shared.settings.timing.derived.storageTimeout }
        let status = parts.engine.status.read()
        if noteStarvation(now: now) || noteFence(parts) {
            save(atOnce: true)
            return "an armed host would be reset now"
        }
        if let status {
            reportAnnouncements(parts, status, now: now)
            measure(status, now: now)
            // An enabling that timed out has disabled the rehearsal's own pool.
            if status.phase != .member, status.joinObstacle == .poolDisabled || status.view.state == .disabled
            {
                _ = parts.engineClient.request(.enable)
            }
        }
        turnedAt = now
        keepFeed()
        let end = end(now: now)
        save(atOnce: end != nil)
        return end.map { "the rehearsal is over: \($0)" }
    }

    /// Why the rehearsal is over.
    ///
    /// A host that ends it first tells the others. They would take its silence for a fault.
    private mutating func end(now: MonotonicInstant) -> String? {
        let found = sharedState.content.withLock { $0.end }
        if let found { shared.rehearsal.end(found) }
        guard let reason = shared.rehearsal.record?.endReason else { return nil }
        sharedState.content.withLock { $0.isEnding = true }
        endsAt = min(endsAt, now + shared.settings.timing.derived.storageTimeout)
        return found != nil || now >= endsAt ? reason : nil
    }

    // MARK: decisions

    private mutating func note(_ decision: RehearsalDecision, about number: IncarnationNumber? = nil) {
        var decision = decision
        decision.wallSeconds = WallClock.secondsSince1970
        guard record.add(decision, about: number, by: own) else { return }
        let fields = ["REASON": decision.kind.rawValue, "PEER": decision.host]
        log.note(.rehearsal, .warning, "rehearsal: \(decision.sentence)", fields)
        if decision.kind.isReset { record.resets += 1 }
    }

    private mutating func noteStarvation(now: MonotonicInstant) -> Bool {
        guard let span = watchdog.starvation(at: now) else { return false }
        let late = span - shared.settings.timing.derived.feedPeriod
        record.tallies[own, default: RehearsalTally()].daemon.worsen(late, WallClock.secondsSince1970)
        note(RehearsalWords.reset(of: own, unfedFor: span, timeout: watchdog.timeout))
        return true
    }

    /// Answers for the guests, which keep running, as the real stop would.
    ///
    /// True once the reset is due.
    private mutating func noteFence(_ parts: RunningParts) -> Bool {
        if parts.fence.isGuestStopOrdered, !hasAnsweredStop {
            let isProven = shared.settings.fencing.guestCgroup != nil || !shared.guests.mayRun
            hasAnsweredStop = parts.engine.post(.guestsStopped(proven: isProven), by: .guestStopper)
        }
        guard parts.fence.phase == .fired else { return false }
        var decision = RehearsalWords.reset(of: own, for: parts.fence.fenceReason ?? .leaseExpired)
        if let status = parts.engine.status.read() {
            decision.sentence += RehearsalWords.senses(status, hosts: hosts)
        }
        note(decision)
        return true
    }

    /// Logs under the rehearsal's own kind, so that no hook or alert takes an announcement for real.
    private mutating func reportAnnouncements(
        _ parts: RunningParts,
        _ status: EngineStatus,
        now: MonotonicInstant
    ) {
        for _ in 0..<parts.engine.announcements.capacity {
            guard let announcement = parts.engine.announcements.pop() else { break }
            var context = AnnouncementContext(hosts: hosts, own: status.own, now: now, timing: status.timing)
            context.status = parts.engine.status.read()
            log.note(.rehearsal, .info, "rehearsal only: \(EventRecord(announcement, in: context).sentence)")
            for (decision, number) in RehearsalWords.findings(announcement, context) {
                note(decision, about: number)
            }
        }
        guard isResuming, parts.fence.phase == .feeding else { return }
        isResuming = false
        note(RehearsalWords.resumed(own))
    }

    // MARK: figures

    private mutating func measure(_ status: EngineStatus, now: MonotonicInstant) {
        guard status.phase == .member, status.view.state == .active, now >= blindUntil else { return }
        var tally = record.tallies[own] ?? RehearsalTally()
        uncounted = uncounted + (now - turnedAt)
        while uncounted >= .seconds(1) {
            tally.seconds = tally.seconds + 1
            uncounted = uncounted - .seconds(1)
        }
        let wallSeconds = WallClock.secondsSince1970
        tally.measure(status, hosts: hosts, wallSeconds: wallSeconds)
        tally.daemon.worsen(
            watchdog.content.withLock { $0.longestGap } - status.timing.feedPeriod,
            wallSeconds
        )
        record.tallies[own] = tally
    }

    private mutating func keepFeed() {
        let fedAt = watchdog.content.withLock { $0.fedAt }
        guard fedAt != savedFeed else { return }
        savedFeed = fedAt
        let line = fedAt.map { "\(simulatedBoot.uuid) \($0.nanoseconds)" } ?? "disarmed"
        // Without the file, the next run only misses a reset during the restart.
        let directory = shared.settings.paths.runDirectory
        try? WholeFile.write([Array("\(line)\n".utf8)], as: "rehearsal-watchdog", in: directory)
    }

    /// Exchanges the tallies with the other hosts every second, and saves the record every minute or on news.
    mutating func save(atOnce: Bool) {
        let now = BootClock().now()
        let hasNews = atOnce || record.decisions.last != saved.decisions.last
        guard hasNews || now >= nextSave else { return }
        nextSave = now + .seconds(1)
        record.tallies[own, default: RehearsalTally()].hasGuests = shared.guests.mayRun
        exchangeTallies()
        shared.rehearsal.state.withLock { [record] state in
            let endReason = state.record?.endReason
            state.record = record
            state.record?.endReason = endReason
        }
        let (new, old) = (record.tallies[own] ?? RehearsalTally(), saved.tallies[own] ?? RehearsalTally())
        let isWorse = [new.storage, new.network, new.daemon] != [old.storage, old.network, old.daemon]
        guard
            hasNews || isWorse || new.seconds - old.seconds >= 60 || record.participants != saved.participants
        else { return }
        saved = record
        do { try shared.rehearsal.save() } catch {
            log.note(.rehearsal, .error, "the findings of the rehearsal cannot be saved: \(error)")
        }
    }

    private mutating func exchangeTallies() {
        let (row, bytes) = (
            record.liveset.own, try? (record.tallies[own] ?? RehearsalTally()).jsonBytes()
        )
        let content = sharedState.content.withLock { content in
            defer { content.tallies = [row: bytes ?? []] }
            return content
        }
        record.participants = content.participants.bits
        for (other, bytes) in content.tallies where other != row {
            guard let tally = try? RehearsalTally(jsonBytes: bytes) else {
                continue
            }
            record.tallies[hosts[other]] = tally
        }
    }
}
