import LivesetEngine

/// What a starting host may do, after what happened to its former incarnations.
struct ReturnDecision: Equatable, Sendable {
    /// Why the host stays out; nil to join.
    var quarantine: QuarantineReason?
    /// The quarantine that applies if the newest end was part of a whole-pool outage ([FAULT-8]).
    var earlierQuarantine: QuarantineReason?
    /// Unclean ends within the last hour, for the slot.
    var recentRemovals: UInt8
    /// Self-fences in a row, for the slot.
    var selfFences: UInt8
}

/// Whether a host that came back joins again, or stays out because it flaps or loops ([FAULT-7], [FAULT-8]).
///
/// The policy is pure: the record and the wall clock are arguments. The wall clock may jump, even while the
/// host is off. An entry from before this run is at least as old as the run, so a time in the future counts
/// as the start of the run. Setting the clock back therefore never admits a flapping host early, and
/// correcting it never keeps a host out forever.
struct ReturnPolicy: Equatable, Sendable {
    /// Removals within an hour; 0 for no limit.
    var removalLimit: Int
    /// Self-fences in a row; 0 for no limit.
    var selfFenceLimit: Int

    /// The time within which removals count as flapping ([FAULT-7]).
    static let windowSeconds: Int64 = 3600
    /// How long a flapping host stays out unless the operator clears it.
    static let flappingSeconds: Int64 = 7200

    /// Decides, and notes a quarantine that begins or ends in the record, which the caller then writes.
    ///
    /// `runSeconds`: how long this run of the daemon has lasted.
    func decide(
        _ record: inout ReturnRecord,
        wallSeconds now: Int64,
        runSeconds: Int64 = 0
    ) -> ReturnDecision {
        if runSeconds >= ReturnPolicy.windowSeconds { record.forgetEnds(after: now) }
        let recent = record.ends.count { now - min($0.wallSeconds, now) < ReturnPolicy.windowSeconds }
        let isLooping = selfFenceLimit > 0 && record.selfFencesInRow >= selfFenceLimit
        let isFlapping = removalLimit > 0 && recent >= removalLimit
        if isLooping {
            if record.quarantined?.isBootLoop != true {
                record.quarantined = ReturnRecord.Quarantined(isBootLoop: true, sinceWallSeconds: now)
            }
        } else if isFlapping, record.quarantined == nil {
            record.quarantined = ReturnRecord.Quarantined(isBootLoop: false, sinceWallSeconds: now)
        } else if let quarantined = record.quarantined {
            let isOver = quarantined.isBootLoop || removalLimit == 0 || isServed(quarantined, now, runSeconds)
            if isOver { record.quarantined = nil }
        }
        return ReturnDecision(
            quarantine: record.quarantined.map { $0.isBootLoop ? .bootLoop : .flapping },
            recentRemovals: UInt8(clamping: recent),
            selfFences: UInt8(clamping: record.selfFencesInRow)
        )
    }

    /// Whether the quarantine's time is over; a flapping host that was let in again starts counting from
    /// zero.
    private func isServed(_ quarantined: ReturnRecord.Quarantined, _ now: Int64, _ runSeconds: Int64) -> Bool
    {
        max(now - quarantined.sinceWallSeconds, runSeconds) >= ReturnPolicy.flappingSeconds
    }
}
