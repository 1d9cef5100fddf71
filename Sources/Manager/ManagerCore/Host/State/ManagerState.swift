package import DaemonAPI
package import ManagerAPI
package import PoolModel

/// The stage of a host's work as master.
package enum MasterRole: Hashable, Sendable {
    /// The manager is not master, as far as it knows.
    case none
    /// The manager has become master and waits for a fresh reading of all areas.
    case surveying(epoch: UInt64, reading: UInt64)
    /// The manager writes the newest record into its own area, under its own epoch ([REC-1]).
    case takingOver(epoch: UInt64)
    /// The manager's record is written, and it makes decisions.
    case acting(epoch: UInt64)

    var epoch: UInt64? {
        switch self {
        case .none: nil
        case .surveying(let epoch, _), .takingOver(let epoch), .acting(let epoch): epoch
        }
    }
}

/// One write of this host's area.
package struct AreaWrite: Hashable, Sendable {
    package var payload: RecordPayload

    package init(payload: RecordPayload) { self.payload = payload }
}

/// The manager's pure core, which decides what to write and what to start from what was read.
///
/// The shell talks to the daemon, the record areas and the driver, and passes the results in. One thread owns
/// the core. At most one write is in flight. These rules keep a VM from running twice:
///
/// - This host's report and its decisions go into its area in one write, so neither counts without the other.
/// - A record composed for a write is never withdrawn, even if the write's outcome is unknown ([ACT-2]).
///   A reader may have acted on it, so later changes build on it.
/// - A new master uses a reading that began after it became acting master ([ACT-3]). It decides only after
///   its own copy of the newest record is acknowledged.
package struct ManagerState: Sendable {
    /// Carries out this host's start orders; every host does that, master or not.
    @Boxed package private(set) var orders: OrderFollower
    /// What this host does about the record.
    package private(set) var role = MasterRole.none
    /// The newest liveset that the daemon reported; nil before its first answer.
    @Boxed package private(set) var liveset: LivesetSnapshot?
    @Boxed private(set) var areaMonitor = AreaMonitor()
    /// What operators asked through this host and has no answer yet.
    package private(set) var requests: [HostRequest] = []
    /// The decisions made since they were last taken, for the log.
    package private(set) var journal: [RecordChange] = []
    /// The host facts for the next report.
    @Boxed package var facts: HostFacts?
    /// This host's answers to tasks, for the next report.
    var answers: [HostAnswer] = []
    @Boxed package var hypervisor: HypervisorReport?
    /// This goes into the report at once, also while the manager is idle.
    var progress: CheckProgress? {
        get { report.progress }
        set { if newValue != report.progress { report.progress = newValue } }
    }
    /// The last turn has left nothing to decide.
    private(set) var hasDecided = false
    var budget: RecordBudget
    @Boxed private var decider = RestartDecider()
    @Boxed private var part: PoolRecord?
    /// The record of this host's local copy, until the host is a member.
    @Boxed private var kept: PoolRecord?
    @Boxed private var acknowledged: RecordPayload?
    @Boxed private var inFlight: RecordPayload?
    /// The sequence that this host's area has since its last write.
    private var writtenSequence: UInt64 = 0
    /// The numbers of the newest reading that has begun, and of the newest finished reading of all areas.
    private(set) var readings: UInt64 = 0
    private(set) var lastReading: UInt64 = 0
    /// The first reading that began after the newest death certificate.
    private(set) var readingAfterDeath: UInt64 = 0
    private var isRecordComplete = true
    private let distrustsOwnArea: Bool
    private var hasRead = false
    private var takenOver = RecordVersion.zero
    @Boxed private var report: ManagerReport
    private var beat: UInt64
    private var beatAt = MonotonicInstant.distantPast
    private var beatWallSeconds: Int64?
    /// When a write last took a beat along, and whether it is time for the next.
    private var beatWrittenAt = MonotonicInstant.distantPast
    private var isBeatDue = false
    /// The last sign of life of the manager's previous run.
    private(set) var formerBeatWallSeconds: Int64?
    /// The former incarnation to report; its end is nil if it equals `formerBeatWallSeconds`.
    private let formerIncarnation: ManagerReport.FormerIncarnation?

    /// How often a report is written although nothing changed, unless the slot carries the beats.
    package static let beatInterval = TimeSpan.seconds(5)
    /// The maximum number of requests that wait for the master, and of those that wait for hosts.
    package static let requestLimit = 16

    /// The core of `host`, whose own area held `content` when this run of the manager took the area over.
    package init(
        host: Int,
        boot: String,
        content: AreaContent,
        budget: RecordBudget,
        mutation: Mutation = Mutation()
    ) {
        self.budget = budget
        var previous: RecordPayload?
        var isDamaged = false
        switch content {
        case .blank: break
        case .payload(_, let payload): previous = payload
        case .damaged: isDamaged = true
        }
        distrustsOwnArea = isDamaged
        var orders = OrderFollower(
            host: host,
            boot: boot,
            previous: mutation.ownReportForgotten ? nil : previous?.report,
            hasForgotten: isDamaged
        )
        orders.mutation = mutation
        self.orders = orders
        // Nobody waits for the requests of an earlier run.
        report = orders.report([], totalMiB: 0, requests: [], beat: 0)
        beat = previous?.report.beat ?? 0
        formerBeatWallSeconds = previous?.report.beatWallSeconds
        formerIncarnation = previous.flatMap {
            let former = $0.report
            guard former.boot != boot, former.number != 0 else { return former.formerIncarnation }
            // Date the end by the guests' results: a withdrawn host's manager beats on after they end.
            let endedAt = former.running.isEmpty ? former.results.compactMap(\.wallSeconds).max() : nil
            return .init(number: former.number, endedAt: endedAt)
        }
        part = previous?.master
        if !mutation.counterForgotten { progress = previous?.report.progress }
    }

    // MARK: What comes in

    /// Records the daemon's liveset.
    package mutating func learn(_ snapshot: LivesetSnapshot) {
        if let liveset, liveset.certificates != snapshot.certificates { readingAfterDeath = readings + 1 }
        liveset = snapshot
        orders.learn(snapshot)
        // Write the local copy's record together with the first report of this epoch ([REC-2]).
        if snapshot.isMember, let kept = kept.take(), kept.version.epoch <= snapshot.epoch,
            kept.version > part?.version ?? .zero
        {
            part = kept
        }
        guard snapshot.isActingMaster else {
            // A newer epoch ends the role. Within the same epoch no other host can be master, so keep it.
            if let epoch = role.epoch, epoch < snapshot.epoch { role = .none }
            return
        }
        guard role.epoch != snapshot.epoch else { return }
        role = .surveying(epoch: snapshot.epoch, reading: readings + 1)
    }

    /// Records what the slots say of the managers.
    mutating func learn(_ beats: [ManagerBeat?], now: MonotonicInstant) {
        areaMonitor.learn(beats, now: now)
        // Continue from the slot's beat: an idle previous run has left its last beats only there.
        guard let own = areaMonitor.beats[orders.host]?.beat, own.count > beat else { return }
        beat = own.count
        formerBeatWallSeconds = own.wallSeconds
    }

    /// Called before a reading is begun; gives its number.
    package mutating func beginReading() -> UInt64 {
        readings += 1
        return readings
    }

    /// A reading has ended; `isComplete` says that it took every area from the statefile.
    package mutating func learn(_ reading: AreaReading, isComplete: Bool = true, now: MonotonicInstant) {
        if isComplete {
            hasRead = true
            lastReading = reading.number
        }
        areaMonitor.learn(reading.areas, now: now)
        if reading.areas.dropFirst(orders.host).first?.sequence ?? 0 < writtenSequence { acknowledged = nil }
        if let newest = newestRecord, newest.version != orders.record?.version || !orders.results.isEmpty {
            orders.learn(newest)
        }
        orders.learn(payloads.mapValues(\.report))
        if case .surveying(let epoch, let needed) = role, lastReading >= needed { takeOver(epoch, now) }
    }

    /// Queues an operator's request; false if the queue is full.
    package mutating func ask(_ request: HostRequest) -> Bool {
        guard request.addressee != .master || changes.count < ManagerState.requestLimit else { return false }
        requests.append(request)
        return true
    }

    /// Withdraws a request, because it was answered or nobody waits any more.
    ///
    /// A request that the master has read already may still be carried out.
    package mutating func forget(_ id: String) { requests.removeAll { $0.id == id } }

    /// Switches to the record areas of a moved statefile (decision 0180).
    ///
    /// This host keeps its state and writes it there, with the record of its local copy if that is newer. It
    /// reads the other hosts' areas again.
    package mutating func areasChanged(keeping record: PoolRecord? = nil) {
        kept = record
        inFlight = nil
        acknowledged = nil
        writtenSequence = 0
        areaMonitor.forgetAreas()
        role = .none
    }

    // MARK: Own guests

    /// What to do about this host's guests now.
    package mutating func actions(_ running: [ListedGuest]) -> [GuestAction] { orders.actions(running) }

    /// A start failed for good.
    package mutating func failed(_ vm: String, _ orderID: StartOrderID, _ cause: OrderEnd) {
        orders.failed(vm, orderID, cause)
    }

    /// The daemon did not permit a start now.
    package mutating func refused(_ vm: String, _ delay: StartDelay) { orders.refused(vm, delay) }

    /// A guest ended or was stopped.
    package mutating func ended(
        _ vm: String,
        _ orderID: StartOrderID?,
        _ outcome: StartOrderResult.Outcome,
        ranSeconds: Int64,
        _ cause: OrderEnd
    ) { orders.ended(vm, orderID, outcome, ranSeconds: ranSeconds, cause) }

    /// A guest has ended; `since` is set if this run of the manager has not seen it from then on.
    mutating func date(
        _ orderID: StartOrderID,
        at wallSeconds: Int64,
        lastSeenAt: Int64?,
        unwatchedSince since: Int64?
    ) {
        orders.date(
            orderID,
            at: wallSeconds,
            lastSeenAt: lastSeenAt ?? formerBeatWallSeconds,
            unwatchedSince: since.map { max($0, formerBeatWallSeconds ?? $0) }
        )
    }

    /// A migration failed; the guest keeps running here.
    package mutating func notMigrated(_ vm: String, _ cause: OrderEnd) {
        orders.notMigrated(vm, cause)
    }

    // MARK: Deciding and writing

    /// Reports what runs, and as acting master decides; called after this host's guests were dealt with.
    package mutating func turn(
        _ running: [ListedGuest],
        totalMiB: Int,
        now: MonotonicInstant,
        wallSeconds: Int64
    ) {
        keepBeating(now: now, wallSeconds: wallSeconds)
        hasDecided = role == .none
        let progress = progress
        report = orders.report(running, totalMiB: totalMiB, requests: changes, beat: beat)
        report.progress = progress
        report.beatWallSeconds = beatWallSeconds
        report.formerIncarnation = formerIncarnation.map {
            .init(number: $0.number, endedAt: $0.endedAt ?? formerBeatWallSeconds)
        }
        report.facts = facts
        report.hypervisor = hypervisor
        let others = tasks.filter { $0.addressee != .host(liveset?.name(orders.host) ?? "") }
        report.tasks = others.isEmpty ? nil : others
        report.answers = answers.isEmpty ? nil : answers
        guard case .acting(let epoch) = role, let liveset, liveset.epoch == epoch, let part else { return }
        // Decide only after the previous change is acknowledged.
        guard inFlight == nil, acknowledged?.master?.version == part.version, lastReading >= readingAfterDeath
        else { return }
        var reports: [Int: ManagerReport] = [:]
        for (row, payload) in payloads { reports[row] = payload.report }
        reports[orders.host] = report
        var input = DecisionInput(
            liveset: liveset,
            record: part,
            reports: reports,
            now: now,
            wallSeconds: wallSeconds
        )
        input.silent = silentHosts
        input.unverifiedBefore = isRecordComplete ? nil : takenOver
        input.budget = budget
        input.mutation = orders.mutation
        let decision = decider.decide(input)
        hasDecided =
            decision.changes.isEmpty && !decider.failback.isWaiting && !decider.defersRequests
            && part.sequence?.step == nil && !decider.copies.isWaiting
            && !part.vms.contains(where: \.isSuspect)
        guard !decision.changes.isEmpty else { return }
        self.part = decision.record
        journal += decision.changes
    }

    /// Renews the sign of life in the report when it is due.
    mutating func keepBeating(now: MonotonicInstant, wallSeconds: Int64) {
        guard now - beatAt >= .seconds(1) else { return }
        isBeatDue = now - max(beatWrittenAt, beatShownAt + .seconds(1)) >= ManagerState.beatInterval
        // Follow the wall clock, so that the next run counts higher even if this beat is never written.
        beat = max(beat + 1, UInt64(max(wallSeconds, 0)))
        beatAt = now
        beatWallSeconds = wallSeconds
        report.beat = beat
        report.beatWallSeconds = wallSeconds
    }

    /// What this host's slot is to say; it does not advance while the area is out of date.
    var slotBeat: ManagerBeat? {
        guard let acknowledged, acknowledged.master != nil else { return nil }
        let shown = acknowledged.saysTheSame(as: payload) ? report : acknowledged.report
        return ManagerBeat(
            sequence: writtenSequence,
            count: shown.beat,
            wallSeconds: shown.beatWallSeconds ?? 0
        )
    }

    private var payload: RecordPayload {
        var payload = RecordPayload(report: report, master: newestKnown)
        if let version = kept?.version, version > payload.master?.version ?? .zero {
            payload.report.unwrittenCopy = version
        }
        return payload
    }

    /// The next write of this host's area, if there is anything to say and none is in flight.
    package mutating func nextWrite() -> AreaWrite? {
        let payload = payload
        guard inFlight == nil, isBeatDue || acknowledged?.saysTheSame(as: payload) != true else { return nil }
        // A lost area is not filled again before there is a record to fill it with.
        guard hasRead || !distrustsOwnArea else { return nil }
        inFlight = payload
        beatWrittenAt = beatAt
        isBeatDue = false
        return AreaWrite(payload: payload)
    }

    /// The record for this host's area: the newer of the one it composed and the one it adopted.
    ///
    /// Every host stores the record that it acts on next to its report. One damaged area therefore loses
    /// nothing, and every record that a host acted on is also in its own area.
    private var newestKnown: PoolRecord? {
        guard let adopted = orders.record else { return part }
        guard let part, part.version >= adopted.version else { return adopted }
        return part
    }

    /// Ends the write in flight; a failed write may have landed, so its content stays binding.
    package mutating func writeEnded(succeeded: Bool, sequence: UInt64 = 0) {
        guard let written = inFlight, succeeded || !orders.mutation.failedWriteNotRepeated else { return }
        inFlight = nil
        guard succeeded else {
            acknowledged = nil
            return
        }
        acknowledged = written
        writtenSequence = sequence
        guard case .takingOver(let epoch) = role, written.master?.version.epoch == epoch else { return }
        role = .acting(epoch: epoch)
    }

    /// Removes and returns the decisions to log.
    package mutating func consumeJournal() -> [RecordChange] {
        defer { journal = [] }
        return journal
    }

    private mutating func takeOver(_ epoch: UInt64, _ now: MonotonicInstant) {
        guard let liveset, liveset.epoch == epoch else { return }
        guard awaitedCopies.isEmpty || orders.mutation.copiesNotAwaited else { return }
        isRecordComplete = damaged.isEmpty && !distrustsOwnArea && !isRecovering
        // Include a record that this run composed, even if its write is unconfirmed.
        let known = [newestRecord, newestKnown].compactMap { $0 }.max { $0.version < $1.version }
        var taken =
            (orders.mutation.takeoverFromOwnCopy ? part : known)
            ?? PoolRecord(version: .zero, master: orders.host, masterNumber: liveset.masterNumber)
        taken.version =
            taken.version.epoch == epoch ? taken.version.next : RecordVersion(epoch: epoch, sequence: 1)
        if distrustsOwnArea {
            // This host may have been master of this epoch before and have lost its count; an epoch lasts no
            // longer than a boot, so the boot clock is ahead of any count.
            taken.version.sequence = max(taken.version.sequence, UInt64(max(now.nanoseconds, 0) / 1000))
        }
        decider = taken.master == orders.host ? decider.inNextView : RestartDecider()
        taken.master = orders.host
        taken.masterNumber = liveset.masterNumber
        if taken.recoveries ?? 0 < liveset.recoveries, liveset.recoveryMayLackChanges {
            // An absent host may have run any VM since this record, and given it other disks ([REC-2]).
            for vm in taken.vms where payloads.values.allSatisfy({ $0.report.guest(of: vm) == nil }) {
                taken.update(vm.name) { $0.preconditions.holds.add(.definitionUnknown(cause: .olderRecord)) }
            }
        }
        taken.recoveries = liveset.recoveries > 0 ? liveset.recoveries : nil
        takenOver = taken.version
        part = taken
        role = .takingOver(epoch: epoch)
    }
}
