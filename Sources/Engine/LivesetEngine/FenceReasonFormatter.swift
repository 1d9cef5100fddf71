import PoolModel

// The text that a fenced host leaves in its slot: the reason, the figures and its last inputs. The most
// important part comes first, because text beyond the limit is cut.
extension Engine {
    /// Composes the fence reason in ASCII, without allocating.
    func composeFenceReason(_ reason: SelfFenceReason, _ figures: FenceFigures, now: MonotonicInstant)
        -> FenceReasonText
    {
        var words = FenceReasonText()
        words.add("fenced itself")
        if start.bootedAtWallSeconds > 0 {
            words.add(" at ")
            words.addTime(start.bootedAtWallSeconds + now.nanoseconds / 1_000_000_000)
        }
        words.add(": ")
        words.add(
            fence.isShutdown ? "the system was shut down by force" : FenceReasonFormatter.message(reason)
        )
        if reason == .removedFromView { addRemoval(&words) }
        words.add("; epoch ")
        words.add(figures.epoch.rawValue)
        words.add(", last good round ")
        words.addAge(figures.lastGoodRound, now)
        words.add(", last grant ")
        words.addAge(figures.lastGrant, now)
        words.add(", heard ")
        words.add(UInt64(figures.heard.intersection(figures.members).count))
        words.add(" of ")
        words.add(UInt64(max(0, figures.members.count - 1)))
        words.add(" other members")
        addLastRound(&words, now: now)
        if !health.isPublishedOK { words.add(", links bad") }
        addLastHeard(&words, figures.members, now: now)
        return words
    }

    /// Adds the view that removed this host, and the reason.
    private func addRemoval(_ words: inout FenceReasonText) {
        words.add(" (")
        words.add(known.epoch.rawValue)
        if let reason = known.entries[own].reason {
            words.add(": ")
            words.add(FenceReasonFormatter.word(reason))
        }
        words.add(")")
    }

    private func addLastRound(_ words: inout FenceReasonText, now: MonotonicInstant) {
        words.add("; last round ")
        words.addAge(round.lastEndedAt, now)
        guard round.lastEndedAt != .distantPast else { return }
        words.add(", write ")
        words.add(FenceReasonFormatter.word(round.lastWrite))
        words.add(round.lastRead ? ", read ok" : ", read failed")
    }

    /// Adds when each member was last heard; in a large pool the list is cut at the limit.
    private func addLastHeard(_ words: inout FenceReasonText, _ members: HostSet, now: MonotonicInstant) {
        for host in members where host != own {
            words.add("; #")
            words.add(UInt64(host.rawValue))
            words.add(" heard ")
            words.addAge(peers[host.row].heardAt, now)
        }
    }
}

/// The fixed parts of fence reason; all are literals, which live in the program's image.
private enum FenceReasonFormatter {
    static func message(_ reason: SelfFenceReason) -> String {
        switch reason {
        case .leaseExpired: "it reached neither its storage nor enough hosts"
        case .removedFromView: "the pool went on without this host"
        case .stalledFeed: "the fence loop was stopped too long between check and feed"
        case .watchdogUnavailable: "the watchdog could not be opened or fed"
        case .operatorRequest: "the operator asked for it"
        case .crashLoop: "the daemon crashed too often in a row"
        case .toolstackFailed: "XAPI failed, and a restart did not help"
        case .guestDiskLost: "a VM lost its disk here, and only a reset lets it restart elsewhere"
        case .guestWriteHung: "a write of a VM hung here, and only a reset lets it restart"
        }
    }

    static func word(_ reason: RemovalReason) -> String {
        switch reason {
        case .silent: "silent"
        case .partitioned: "partitioned"
        case .storageLost: "storage-lost"
        case .askedOut: "asked-out"
        case .left: "left"
        case .knownDead: "known-dead"
        case .formedWithout: "formed-without"
        }
    }

    static func word(_ outcome: WriteOutcome) -> String {
        switch outcome {
        case .notAsked: "none"
        case .succeeded: "ok"
        case .failed: "failed"
        case .unknown: "unknown"
        }
    }
}

extension FenceReasonText {
    /// Adds a literal.
    fileprivate mutating func add(_ text: String) {
        for byte in text.utf8 { append(byte) }
    }

    fileprivate mutating func add(_ number: UInt64) {
        var divisor: UInt64 = 1
        while number / divisor >= 10 { divisor *= 10 }
        while divisor > 0 {
            append(UInt8(48 + number / divisor % 10))
            divisor /= 10
        }
    }

    /// Adds seconds since 1970 as `2026-01-31T12:00:00Z`; civil-from-days after Howard Hinnant.
    fileprivate mutating func addTime(_ seconds: Int64) {
        let (days, rest) = (seconds / 86_400 + 719_468, seconds % 86_400)
        let (era, dayOfEra) = (days / 146_097, days % 146_097)
        let yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let shiftedMonth = (5 * dayOfYear + 2) / 153
        let month = shiftedMonth < 10 ? shiftedMonth + 3 : shiftedMonth - 9
        add(UInt64(yearOfEra + era * 400 + (month <= 2 ? 1 : 0)))
        addTwo("-", month)
        addTwo("-", dayOfYear - (153 * shiftedMonth + 2) / 5 + 1)
        addTwo("T", rest / 3600)
        addTwo(":", rest / 60 % 60)
        addTwo(":", rest % 60)
        add("Z")
    }

    private mutating func addTwo(_ separator: String, _ number: Int64) {
        add(separator)
        if number < 10 { add("0") }
        add(UInt64(number))
    }

    fileprivate mutating func addAge(_ instant: MonotonicInstant, _ now: MonotonicInstant) {
        guard instant != .distantPast else {
            add("never")
            return
        }
        let milliseconds = UInt64(max(0, (now - instant).inMilliseconds))
        add(milliseconds / 1000)
        add(".")
        add(milliseconds % 1000 / 100)
        add(" s ago")
    }
}
