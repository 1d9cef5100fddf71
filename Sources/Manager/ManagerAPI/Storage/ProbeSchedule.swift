package import PoolModel

/// Decides when each subject is probed, for every check of the manager that can hang.
///
/// Subjects that hang together share a *lane*, such as the files of one mount. A lane runs one batch at a
/// time, so a dead server holds one thread and delays no other lane. The schedule keeps each subject's last
/// finding. What a missing finding permits is for its user to say.
package struct ProbeSchedule<Subject: Hashable & Sendable, Finding: Sendable>: Sendable {
    /// Not private, because Swift 6.3 would then make optimised code in other modules that does not link.
    package struct Lane: Sendable {
        var dueAt: [Subject: MonotonicInstant] = [:]
        /// No subject is due before this.
        var next = MonotonicInstant.distantFuture
        /// The part of the present batch that has not ended.
        var running: Set<Subject> = []
        /// When the batch began, or its last probe ended.
        var progressAt = MonotonicInstant.distantPast
        /// When the lane's last probe ended.
        var endedAt: MonotonicInstant?
    }

    package private(set) var findings: [Subject: Finding] = [:]
    /// When each finding arose: between the end of the last probe without it and the start of the first with
    /// it.
    private var onsets: [Subject: ClosedRange<MonotonicInstant>] = [:]
    private var clearAt: [Subject: MonotonicInstant] = [:]
    private var lanes: [String: Lane] = [:]
    private var laneNames: [Subject: String] = [:]

    package init() {}

    /// Replaces the subjects and their lanes; a new subject is due at `now`.
    package mutating func track(_ wanted: [Subject: String], now: MonotonicInstant) {
        let former = exchange(&laneNames, with: wanted)
        for (subject, lane) in former where wanted[subject] != lane {
            lanes[lane]?.dueAt[subject] = nil
            if wanted[subject] == nil {
                (findings[subject], onsets[subject], clearAt[subject]) = (nil, nil, nil)
            }
        }
        for (subject, lane) in wanted where former[subject] != lane {
            lanes[lane, default: Lane()].dueAt[subject] = .distantFuture
            advance(subject, to: now)
        }
        lanes = lanes.filter { !$1.dueAt.isEmpty || !$1.running.isEmpty }
    }

    /// Makes a subject due no later than `instant`, also if it is being probed now.
    package mutating func advance(_ subject: Subject, to instant: MonotonicInstant) {
        guard let name = laneNames[subject], let lane = lanes.index(forKey: name) else { return }
        lanes.values[lane].dueAt[subject] = min(lanes.values[lane].dueAt[subject] ?? instant, instant)
        lanes.values[lane].next = min(lanes.values[lane].next, instant)
    }

    /// The lanes in which a batch can begin.
    package func dueLanes(now: MonotonicInstant) -> [String] {
        lanes.compactMap { $1.running.isEmpty && $1.next <= now ? $0 : nil }
    }

    package func nextDue(in lane: String) -> MonotonicInstant { lanes[lane]?.next ?? .distantFuture }

    /// Begins a batch with the subjects that have waited longest; the batch is empty if the lane is busy or
    /// not due.
    ///
    /// Subjects that are due within `slack` join the batch. The caller must `end` each subject.
    package mutating func begin(in name: String, limit: Int = .max, slack: TimeSpan, now: MonotonicInstant)
        -> [Subject]
    {
        guard var lane = lanes.removeValue(forKey: name) else { return [] }
        defer { lanes[name] = lane }
        guard lane.running.isEmpty, lane.next <= now else { return [] }
        var due: [(subject: Subject, at: MonotonicInstant)] = []
        for (subject, at) in lane.dueAt where at <= now + slack { due.append((subject, at)) }
        let batch = due.sorted { $0.at < $1.at }.prefix(limit).map { $0.subject }
        for subject in batch { lane.dueAt[subject] = .distantFuture }
        lane.running = Set(batch)
        lane.progressAt = now
        lane.next = lane.dueAt.values.min() ?? .distantFuture
        return batch
    }

    /// Takes the result of one probe; the subject is due again after `pause`, or never if that is nil.
    package mutating func end(
        _ subject: Subject,
        in lane: String,
        finding: Finding?,
        pause: TimeSpan?,
        now: MonotonicInstant
    ) {
        lanes[lane]?.running.remove(subject)
        let begunAt = lanes[lane]?.progressAt ?? now
        lanes[lane]?.progressAt = now
        lanes[lane]?.endedAt = now
        guard laneNames[subject] == lane else { return }
        findings[subject] = finding
        onsets[subject] =
            finding == nil ? nil : onsets[subject] ?? min(clearAt[subject] ?? begunAt, begunAt)...begunAt
        if finding == nil { clearAt[subject] = now }
        if let pause { advance(subject, to: now + pause) }
    }

    /// When the subject's finding, or else the hang of its lane, has begun.
    package func onset(of subject: Subject) -> ClosedRange<MonotonicInstant>? {
        onsets[subject]
            ?? laneNames[subject].flatMap { lanes[$0] }.map {
                min($0.endedAt ?? $0.progressAt, $0.progressAt)...$0.progressAt
            }
    }

    /// One of `subjects` for each of their lanes.
    package func samples(of subjects: Set<Subject>) -> Set<Subject> {
        Set(Dictionary(subjects.map { (laneNames[$0], $0) }) { first, _ in first }.values)
    }

    /// The subjects of each lane in which one probe has run for longer than `limit`.
    package func hung(for limit: TimeSpan, now: MonotonicInstant) -> [Subject] {
        lanes.values.flatMap {
            !$0.running.isEmpty && now - $0.progressAt > limit ? Array($0.dueAt.keys) : []
        }
    }
}
