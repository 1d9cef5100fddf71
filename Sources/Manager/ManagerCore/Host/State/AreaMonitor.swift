import DaemonAPI
import PoolModel

/// Keeps what the areas and the slots say of each manager, and knows which areas can have changed ([REC-4]).
struct AreaMonitor: Sendable {
    /// The newest payload of each host's area, with its newest beat.
    private(set) var payloads: [Int: RecordPayload] = [:]
    /// The newest record in `payloads`.
    @Boxed private(set) var newestRecord: PoolRecord?
    /// By row: the requests to hosts in `payloads`; a row without any is left out.
    private(set) var tasks: [Int: [HostRequest]] = [:]
    private(set) var damaged: [Int: String] = [:]
    /// Grows whenever a reading shows more than signs of life.
    private(set) var newsCount = 0
    /// When each host last gave a sign of life.
    private(set) var changedAt: [Int: MonotonicInstant] = [:]
    /// What each slot says, and since when.
    private(set) var beats: [Int: (beat: ManagerBeat, since: MonotonicInstant)] = [:]
    private var sequences: [Int: UInt64] = [:]
    private var watchedSince: [Int: MonotonicInstant] = [:]
    private var readAt = MonotonicInstant.distantPast

    /// After this time a manager has missed a sign of life.
    static let lateness = ManagerState.beatInterval + .seconds(3)

    mutating func forgetAreas() {
        payloads = [:]
        (newestRecord, tasks) = (nil, [:])
        sequences = [:]
        beats = [:]
    }

    mutating func learn(_ slots: [ManagerBeat?], now: MonotonicInstant) {
        for case (let row, let beat?) in slots.enumerated() where beats[row]?.beat != beat {
            // The first beat that is seen may be of any age, so it does not count as fresh.
            beats[row] = (beat, beats[row] == nil ? .distantPast : now)
        }
    }

    mutating func learn(_ areas: [AreaContent], now: MonotonicInstant) {
        damaged = [:]
        // Restart the silence timers after a gap in the readings: the others may have been unable to write.
        if now - readAt > ManagerReport.silence / 2 {
            let silent = hosts(silentFor: ManagerReport.silence)
            for row in areas.indices where !silent.contains(row) { watchedSince[row] = now }
        }
        readAt = now
        var hasNewPayloads = false
        for (row, area) in areas.enumerated() {
            switch area {
            case .blank: break
            case .damaged(let reason): damaged[row] = reason
            case .payload(let sequence, var payload):
                // Skip a copy older than one already seen. The newer one is being written or is briefly
                // unreadable.
                guard sequence >= sequences[row] ?? 0 else { continue }
                let former = payloads[row]
                // Reusing the former payload keeps the last beat, and a record that the reader now skips as
                // old.
                var isReused = false
                if sequence == sequences[row], let former, former.master != nil || payload.master == nil {
                    (payload, isReused) = (former, true)
                }
                if let beat = beats[row]?.beat, beat.sequence == sequence, beat.count > payload.report.beat {
                    payload.report.beat = beat.count
                    payload.report.beatWallSeconds = beat.wallSeconds
                }

                if sequence != sequences[row] || payload.report.beat > former?.report.beat ?? 0 {
                    changedAt[row] = now
                    watchedSince[row] = now
                }
                if !isReused, former?.hasNews(since: payload) != false { newsCount += 1 }
                hasNewPayloads = hasNewPayloads || !isReused
                sequences[row] = sequence
                payloads[row] = payload
            }
        }
        guard hasNewPayloads else { return }
        newestRecord = payloads.values.compactMap { $0.master }.max { $0.version < $1.version }
        tasks = payloads.compactMapValues { $0.report.tasks }
    }

    /// When the slot of `row` last confirmed that its area is unchanged since it was read; nil if it does
    /// not.
    func unchangedAt(_ row: Int) -> MonotonicInstant? {
        guard let (beat, since) = beats[row], damaged[row] == nil else { return nil }
        return beat.sequence <= sequences[row] ?? 0 ? since : nil
    }

    func hosts(silentFor span: TimeSpan) -> Set<Int> {
        Set(watchedSince.filter { readAt - $0.value > span }.keys)
    }
}
