import LivesetEngine
package import PoolModel
import Simulator

/// Statistics summed over runs.
package struct Tally: Sendable {
    /// How many runs.
    package private(set) var runs = 0
    /// How many of them broke a promise or an expectation.
    package private(set) var failed = 0
    /// Simulated time of pools.
    package private(set) var simulated = TimeSpan.zero
    /// Events carried out.
    package private(set) var events = 0
    /// Views decided.
    package private(set) var views: UInt64 = 0
    /// Fences by reason.
    package private(set) var fences: [FenceReason: Int] = [:]
    /// Certificates by clause.
    package private(set) var certificates: [CertificateClause: Int] = [:]
    /// VMs that were restarted after their host was lost.
    package private(set) var restarts = 0
    /// The outages that were compared with `history`, and the restarts that were compared with `what-if`.
    package private(set) var judgedOutages = 0
    package private(set) var judgedRestarts = 0

    /// How many runs reached each clause of the protocol.
    package private(set) var coverage = ClauseCoverage()

    /// In how many runs each pair of features met.
    private var meetings: [FeaturePair: Int] = [:]

    /// No run yet.
    package init() {}

    /// The statistics of one run.
    package init(_ playback: Playback) {
        runs = 1
        failed = playback.holds ? 0 : 1
        simulated = playback.simulated
        events = playback.events
        views = playback.chronicle.epoch.rawValue
        for fence in playback.chronicle.fences { fences[fence.reason, default: 0] += 1 }
        for (_, _, certificate) in playback.chronicle.certificates {
            certificates[certificate.clause, default: 0] += 1
        }
        restarts = playback.chronicle.lost.count { $0.restart != nil }
        (judgedOutages, judgedRestarts) = playback.judged
        coverage.add(playback.reached)
        for pair in playback.metFeatures { meetings[pair] = 1 }
    }

    /// Adds other runs.
    package mutating func add(_ other: Tally) {
        runs += other.runs
        failed += other.failed
        simulated = simulated + other.simulated
        events += other.events
        views += other.views
        fences.merge(other.fences, uniquingKeysWith: +)
        certificates.merge(other.certificates, uniquingKeysWith: +)
        restarts += other.restarts
        judgedOutages += other.judgedOutages
        judgedRestarts += other.judgedRestarts
        coverage.add(other.coverage)
        meetings.merge(other.meetings, uniquingKeysWith: +)
    }

    /// Simulated hours of pools.
    package var poolHours: Double { simulated.inSeconds / 3600 }

    /// In how many runs a guest wrote to a mirror.
    package var runsWithMirrors: Int { meetings[FeaturePair(.mirror, .mirror)] ?? 0 }

    /// For each feature: in how many runs it met each feature, in the same order.
    package var meetingsInWords: [(feature: String, counts: [Int])] {
        Feature.allCases.map { one in
            (one.rawValue, Feature.allCases.map { meetings[FeaturePair(one, $0)] ?? 0 })
        }
    }

    /// The fence count for every reason, by name.
    package var fencesInWords: [(reason: String, count: Int)] {
        Words.reason.pairs.map { ($0.phrase, fences[$0.value] ?? 0) }
    }

    /// The death certificate count for every clause, by name.
    package var certificatesInWords: [(clause: String, count: Int)] {
        Words.clause.pairs.map { ($0.phrase, certificates[$0.value] ?? 0) }
    }
}
