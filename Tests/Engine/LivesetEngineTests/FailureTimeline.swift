import PoolModel

/// One event after a failure, with its earliest and latest time counted from the failure.
struct FailureStep: Hashable, Sendable {
    /// What happens, in words.
    let what: String
    /// The rule that it follows from.
    let clause: String
    /// The earliest time after the failure.
    let earliest: TimeSpan
    /// The latest time after the failure.
    let latest: TimeSpan

    init(_ what: String, _ clause: String, _ earliest: TimeSpan, _ latest: TimeSpan) {
        precondition(earliest <= latest, "a step's earliest instant is not after its latest")
        self.what = what
        self.clause = clause
        self.earliest = max(earliest, .zero)
        self.latest = latest
    }
}

/// What failed on host B, in a pool whose other hosts are healthy.
enum FailureKind: String, Hashable, Sendable, CaseIterable {
    /// The power plug of B is pulled.
    case power
    /// B loses its path to the statefile and must fence itself.
    ///
    /// This applies with `on-storage-loss = "fence"`.
    case storage
    /// B loses its path to the statefile and lives on a peer's word; one host of two does so for L.
    case vouched
    /// The network cable of B is pulled: B sees no carrier, and the others hear each other.
    case network
}

/// The earliest and latest time of each step after a single failure.
///
/// The times follow from the pool's timing and the duration of a statefile round. timing.md section 7
/// proves them, and `FailureTimelineTests` checks them against the simulator. D includes clock-rate errors.
/// The other times ignore them, because they are far below a tick.
struct FailureTimeline: Sendable {
    /// What failed.
    let kind: FailureKind
    /// The steps, in the order in which they begin.
    let steps: [FailureStep]
    /// The time from the failure to the order to restart B's VMs; nil if B keeps running.
    var restart: FailureStep? { kind == .vouched ? nil : steps.last }

    /// Computes the timeline of `kind` when a statefile round takes at most `roundTime`.
    ///
    /// `roundTime` is capped at the I/O deadline, because a longer round does not count as good.
    init(_ kind: FailureKind, timing: Timing, roundTime: TimeSpan) {
        self.kind = kind
        let times = StepTimes(timing: timing, round: min(roundTime, timing.ioDeadline))
        steps =
            switch kind {
            case .power: times.afterPower
            case .storage: times.afterStorage
            case .vouched: times.whileVouched
            case .network: times.afterNetwork
            }
    }
}

/// The arithmetic of the steps.
private struct StepTimes {
    let timing: Timing
    /// a: the duration of a round.
    let round: TimeSpan

    private var interval: TimeSpan { timing.roundInterval }
    /// The longest time between two clock checks of the engine.
    private var tick: TimeSpan { timing.tickInterval }
    /// The time until another host has read a change in a host's row.
    ///
    /// It covers the writer's round in flight, the writer's next round and the reader's next round.
    private var seen: TimeSpan { round * 2 + interval + round + tick }
    /// The duration of a ballot: the round in flight, then one round each for flag, two phases and decision.
    private var ballot: TimeSpan { round * 5 + tick }
    private var unheard: FailureStep {
        FailureStep(
            "the others no longer hear B",
            "Tn",
            timing.networkTimeout - timing.heartbeatInterval,
            timing.networkTimeout + tick * 2
        )
    }

    var afterPower: [FailureStep] {
        // B's last write landed at most r + a before the failure. The others see it up to r + a later.
        let firstSight = (earliest: TimeSpan.zero - interval - round, latest: interval + round)
        // The others vouch for B until its lease must be over.
        let proposedEarliest = timing.grace - timing.heartbeatInterval
        let proposedLatest = max(tick * 2 + seen, firstSight.latest + tick) + timing.grace + tick
        let certified = FailureStep(
            "B is certified dead, and the restart of its VMs is ordered",
            "DEAD-1",
            firstSight.earliest + timing.certainlyDead,
            firstSight.latest + timing.certainlyDead + interval + round * 2 + tick
        )
        return [
            unheard,
            FailureStep("a view without B is proposed", "FAULT-1", proposedEarliest, proposedLatest),
            FailureStep("it is decided and adopted", "VIEW-2a", proposedEarliest, proposedLatest + ballot),
            certified,
        ]
    }

    /// The maximum age of B's newest good round at the failure, counted from its issue.
    private var newestProof: TimeSpan { interval + round + tick }

    private var noticed: FailureStep {
        FailureStep(
            "B reports that it lost its storage",
            "Ts",
            timing.storageTimeout - newestProof,
            timing.storageTimeout + tick
        )
    }

    var afterStorage: [FailureStep] {
        let end = FailureStep(
            "B's lease ends: it stops feeding, its guests are stopped",
            "LEASE-S",
            timing.grace - newestProof,
            timing.grace
        )
        return [
            noticed, end,
            FailureStep("B is reset by sysrq", "SAFE-4", end.earliest, end.latest + timing.fenceLimit + tick),
            FailureStep(
                "its watchdog has reset it, whatever its software did",
                "TIME-1",
                end.earliest,
                (timing.grace + timing.watchdog * 2 + timing.feedPeriod + timing.resetDelay)
                    * Timing.clockStretch
            ),
            FailureStep(
                "B is certified dead (by its fence reason, else by time), and the restart of its VMs is ordered",
                "DEAD-2",
                end.earliest,
                interval + round + timing.certainlyDead + interval + round * 2 + tick
            ),
        ]
    }

    var whileVouched: [FailureStep] {
        // B reports the loss in the heartbeat that the state change triggers. The peer vouches in its next
        // round, unless it already does. It then grants the lease in a heartbeat that echoes a new sequence.
        [
            noticed,
            FailureStep(
                "a peer grants B a lease",
                "LEASE-M",
                interval * 2 - newestProof,
                noticed.latest + interval + round + timing.heartbeatInterval * 2
            ),
            FailureStep(
                "B's own lease would have ended",
                "LEASE-S",
                timing.grace - newestProof,
                timing.grace
            ),
        ]
    }

    var afterNetwork: [FailureStep] {
        // B's slot tells of its lost carrier, so it is removed after D ([FAULT-11]). That counts from
        // Tn before the last change of the rows.
        let settledEarliest = timing.certainlyDead - timing.heartbeatInterval
        let settledLatest = timing.certainlyDead + tick * 3 + seen
        let decided = settledLatest + tick + ballot
        // B sees a slot with a later epoch in its next round and reads the ballot blocks in the one after it.
        let known = decided + interval + round * 3 + tick
        return [
            unheard,
            FailureStep(
                "B has had no carrier for D: a view without B is proposed",
                "FAULT-11",
                settledEarliest,
                settledLatest
            ),
            FailureStep("it is decided and adopted", "VIEW-2a", settledEarliest, decided),
            FailureStep(
                "B learns of its removal, stops feeding and stops its guests",
                "VIEW-5",
                settledEarliest,
                known
            ),
            FailureStep("B is reset by sysrq", "SAFE-4", settledEarliest, known + timing.fenceLimit + tick),
            FailureStep(
                "B is certified dead by its own last record, and the restart of its VMs is ordered",
                "DEAD-2",
                settledEarliest,
                known + timing.fenceLimit + seen
            ),
        ]
    }
}
