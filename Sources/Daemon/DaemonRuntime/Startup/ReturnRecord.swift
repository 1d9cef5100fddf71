import PoolModel

/// How one incarnation of this host ended, when it did not end cleanly.
struct UncleanEnd: Equatable, Sendable {
    /// The incarnation number of that incarnation.
    var number: IncarnationNumber
    /// Seconds since 1970 by the wall clock, when it was noted.
    var wallSeconds: Int64
    /// The host fenced itself; otherwise it was reset, lost power or was removed while it was down.
    var didFenceItself: Bool
}

/// The failure history that a host keeps across boots: the counters of [FAULT-7] and [FAULT-8].
///
/// There is one entry per incarnation, so a removal and the resulting self-fence count once.
struct ReturnRecord: Equatable, Sendable {
    /// The last unclean ends, oldest first.
    private(set) var ends: [UncleanEnd] = []
    /// How many of the ends, counted from the newest, were self-fences without a stable hour between.
    private(set) var selfFencesInRow = 0
    /// Since when this host stays out, and why.
    var quarantined: Quarantined?

    /// A quarantine that is in force.
    struct Quarantined: Equatable, Sendable {
        var isBootLoop: Bool
        var sinceWallSeconds: Int64
    }

    /// The maximum number of ends kept, which is above any configurable limit.
    static let limit = 128

    init() {}

    /// An incarnation fenced itself; also turns a mere unclean end of the same incarnation into a self-fence.
    mutating func recordSelfFence(_ number: IncarnationNumber, at wallSeconds: Int64) {
        if let index = ends.lastIndex(where: { $0.number == number }) {
            guard !ends[index].didFenceItself else { return }
            ends[index].didFenceItself = true
        } else {
            append(UncleanEnd(number: number, wallSeconds: wallSeconds, didFenceItself: true))
        }
        selfFencesInRow += 1
    }

    /// A start found that a former incarnation ended without a tombstone.
    mutating func recordUncleanEnd(_ number: IncarnationNumber, at wallSeconds: Int64) {
        guard !ends.contains(where: { $0.number == number }) else { return }
        append(UncleanEnd(number: number, wallSeconds: wallSeconds, didFenceItself: false))
    }

    /// Drops the newest end, because the whole pool ended with it.
    mutating func forgiveNewestEnd() {
        guard let end = ends.popLast() else { return }
        if end.didFenceItself { selfFencesInRow = max(0, selfFencesInRow - 1) }
    }

    /// This host was a member for an hour without a break.
    mutating func recordStableHour() { selfFencesInRow = 0 }

    /// Drops ends dated in the future, which were recorded with a wrong clock over an hour ago.
    mutating func forgetEnds(after now: Int64) { ends.removeAll { $0.wallSeconds > now } }

    mutating func clear() { self = ReturnRecord() }

    private mutating func append(_ end: UncleanEnd) {
        ends.append(end)
        if ends.count > ReturnRecord.limit { ends.removeFirst(ends.count - ReturnRecord.limit) }
    }
}

extension ReturnRecord {
    /// The format tag of the file `returns` in the state directory.
    static let kind = "holdfast-returns 1"

    /// The file's key-value pairs.
    ///
    /// Example: `row = 2`, `quarantined = boot-loop 1769860800`, `ends = 7:1769860700:fenced
    /// 8:1769860790:unclean`.
    var pairs: [(key: String, value: String)] {
        let list = ends.map { "\($0.number):\($0.wallSeconds):\($0.didFenceItself ? "fenced" : "unclean")" }
        var pairs = [
            (key: "row", value: "\(selfFencesInRow)"), (key: "ends", value: list.joined(separator: " ")),
        ]
        if let quarantined {
            let why = quarantined.isBootLoop ? "boot-loop" : "flapping"
            pairs.append((key: "quarantined", value: "\(why) \(quarantined.sinceWallSeconds)"))
        }
        return pairs
    }

    /// Reads the file's pairs; nil when they are invalid.
    init?(pairs: [String: String]) {
        self.init()
        guard let row = pairs["row"].flatMap({ Int($0) }), (0...1000).contains(row) else { return nil }
        selfFencesInRow = row
        for word in (pairs["ends"] ?? "").split(separator: " ") {
            guard let end = UncleanEnd(word) else { return nil }
            append(end)
        }
        if let text = pairs["quarantined"] {
            let words = text.split(separator: " ")
            guard words.count == 2, let since = Int64(words[1]) else { return nil }
            guard words[0] == "boot-loop" || words[0] == "flapping" else { return nil }
            quarantined = Quarantined(isBootLoop: words[0] == "boot-loop", sinceWallSeconds: since)
        }
    }
}

extension UncleanEnd {
    /// Reads `7:1769860700:fenced`.
    fileprivate init?(_ word: Substring) {
        let parts = word.split(separator: ":")
        guard parts.count == 3, let number = UInt32(parts[0]), let at = Int64(parts[1]) else { return nil }
        guard parts[2] == "fenced" || parts[2] == "unclean" else { return nil }
        self.init(
            number: IncarnationNumber(number),
            wallSeconds: at,
            didFenceItself: parts[2] == "fenced"
        )
    }
}
