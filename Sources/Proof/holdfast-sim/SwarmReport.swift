import FoundationEssentials
import SimulatorProof
import SimulatorScenarios

/// The result of a swarm.
struct SwarmReport {
    /// A seed that broke a promise.
    struct Failure {
        let seed: UInt64
        let reason: String
        let scenario: Scenario
    }

    /// The JSON form of the report.
    private struct Document: Encodable {
        struct Found: Encodable {
            let seed: UInt64
            let reason: String
        }
        let firstSeed: UInt64
        let lastSeed: UInt64
        let runs: Int
        let failed: [Found]
        let seconds: Double
        let poolHours: Double
        let poolHoursPerSecond: Double
        let events: Int
        let views: UInt64
        let restartedVMs: Int
        /// The restarts that were compared with what the pool had said just before the death.
        let checkedRestarts: Int
        let runsWithMirrors: Int
        let fences: [String: Int]
        let certificates: [String: Int]
        /// In how many runs each feature met each other.
        let meetings: [String: [String: Int]]
        /// These two fields are set only with `--coverage`.
        let unreachedClauses: [String]?
        let failedTemplates: [String]?
    }

    let seeds: ClosedRange<UInt64>
    let tally: Tally
    let seconds: Double
    let failures: [Failure]
    /// The hash of each seed's trace, if requested.
    let hashes: [(seed: UInt64, hash: UInt64)]
    /// The clause coverage, if requested.
    var coverage: CoverageTable?

    /// Whether no promise broke and, where that was asked, every clause was reached.
    var holds: Bool {
        failures.isEmpty && (coverage.map { $0.failures.isEmpty && $0.unreached.isEmpty } ?? true)
    }

    private var rate: Double { tally.poolHours / max(seconds, 0.001) }

    var text: String {
        func list(_ counts: [(String, Int)]) -> String {
            counts.map { "\($0.0) \($0.1)" }.joined(separator: ", ")
        }
        func share(_ part: Int, of whole: Int) -> String { "\(part) (\(part * 100 / max(whole, 1)) %)" }
        let checked = share(tally.judgedRestarts, of: tally.restarts)
        let mirrored = share(tally.runsWithMirrors, of: tally.runs)
        return """
            seeds          \(tally.runs) played, \(tally.failed) broke a promise
            simulated      \(tally.poolHours.shown(2)) pool-hours in \(seconds.shown(1)) s: \(rate.shown(2)) a second
            events         \(tally.events)
            views          \(tally.views)
            fences         \(list(tally.fencesInWords.map { ($0.reason, $0.count) }))
            certificates   \(list(tally.certificatesInWords.map { ($0.clause, $0.count) }))
            VMs            \(tally.restarts) restarted, \(checked) checked against the preceding status
            history        \(tally.judgedOutages) outages checked
            mirrors        in \(mirrored) of the runs
            runs in which two features were at work at the same instant:
            \(meetings)

            """
    }

    /// The lower half of a table; its diagonal counts the runs in which a feature was at work at all.
    private var meetings: String {
        func line(_ cells: [String]) -> String {
            cells.map { String(repeating: " ", count: max(1, 10 - $0.count)) + $0 }.joined()
        }
        let rows = tally.meetingsInWords
        let lines = rows.enumerated().map { line([$1.feature] + $1.counts.prefix($0 + 1).map { "\($0)" }) }
        return ([line([""] + rows.map(\.feature))] + lines).joined(separator: "\n")
    }

    var json: String {
        get throws {
            let names = tally.meetingsInWords.map(\.feature)
            let meetings = tally.meetingsInWords.map {
                Dictionary(uniqueKeysWithValues: zip(names, $0.counts))
            }
            let document = Document(
                firstSeed: seeds.lowerBound,
                lastSeed: seeds.upperBound,
                runs: tally.runs,
                failed: failures.map { Document.Found(seed: $0.seed, reason: $0.reason) },
                seconds: seconds,
                poolHours: tally.poolHours,
                poolHoursPerSecond: rate,
                events: tally.events,
                views: tally.views,
                restartedVMs: tally.restarts,
                checkedRestarts: tally.judgedRestarts,
                runsWithMirrors: tally.runsWithMirrors,
                fences: Dictionary(uniqueKeysWithValues: tally.fencesInWords.map { ($0.reason, $0.count) }),
                certificates: Dictionary(
                    uniqueKeysWithValues: tally.certificatesInWords.map { ($0.clause, $0.count) }
                ),
                meetings: Dictionary(uniqueKeysWithValues: zip(names, meetings)),
                unreachedClauses: coverage?.unreached.map(\.words),
                failedTemplates: coverage?.failures
            )
            return try JSON.text(of: document)
        }
    }
}

extension Double {
    /// Formats the number with `decimals` decimal places.
    func shown(_ decimals: Int) -> String {
        var factor = 1.0
        for _ in 0..<decimals { factor *= 10 }
        let scaled = Int((self * factor).rounded())
        guard decimals > 0 else { return "\(scaled)" }
        let fraction = String(scaled % Int(factor))
        let zeros = String(repeating: "0", count: max(0, decimals - fraction.count))
        return "\(scaled / Int(factor)).\(zeros)\(fraction)"
    }
}
