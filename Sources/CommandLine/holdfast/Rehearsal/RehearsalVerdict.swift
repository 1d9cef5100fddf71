import DaemonAPI
import PoolModel

/// What the findings of a rehearsal mean for going live.
///
/// It is pure.
struct RehearsalVerdict: Codable, Equatable {
    /// What a host can wait for too long.
    enum Cause: String, Codable, CaseIterable {
        case storage, network, daemon

        func moment(of tally: RehearsalTally) -> RehearsalTally.Moment {
            switch self {
            case .storage: tally.storage
            case .network: tally.network
            case .daemon: tally.daemon
            }
        }

        /// The reset that such a wait ends in.
        var reset: RehearsalDecision.Kind {
            switch self {
            case .storage: .leaseEnded
            case .network: .removedItself
            case .daemon: .watchdog
            }
        }

        /// The longest delay that `timing` allows.
        func allowance(_ timing: Timing) -> Int {
            switch self {
            case .storage: (timing.grace - timing.roundInterval).inMilliseconds
            case .network: (timing.networkTimeout - timing.heartbeatInterval).inMilliseconds
            case .daemon: (timing.watchdog - timing.feedPeriod).inMilliseconds
            }
        }
    }

    /// The pool's worst moment of one cause.
    struct Slowest: Codable, Equatable {
        var cause: Cause
        var host: String
        var moment: RehearsalTally.Moment
        var allowedMilliseconds: Int
    }

    /// Nothing speaks against going live with the present times.
    var isReady: Bool
    /// The shortest time that any host has rehearsed as a member.
    var seconds: Int
    /// How often a host that kept running would have been reset.
    var falseFences: Int
    var slowest: [Slowest]
    /// The fastest line for `[timing]` that allows twice the slowest moments; nil if there is none.
    var fittingTiming: String?
    /// What to repair, the most urgent first.
    var repairs: [String]

    /// A day shows the nightly backups.
    static let leastSeconds = 86_400
    /// A rehearsal does not see the worst moment that will ever come.
    private static let margin = 2

    /// `obstacles` says, for each host, why it cannot be armed.
    init(_ report: RehearsalReport, obstacles: [String] = []) {
        let timing = Timing(report.timing)
        let tallies = report.tallies.sorted { $0.key < $1.key }
        seconds = report.hosts.map { report.tallies[$0]?.seconds ?? 0 }.min() ?? 0
        falseFences = tallies.map { Self.resets($0.value) }.reduce(0, +)
        let slowest: [Slowest] = Cause.allCases.compactMap { cause in
            tallies.max { cause.moment(of: $0.value).milliseconds < cause.moment(of: $1.value).milliseconds }
                .map {
                    let allowed = cause.allowance(timing)
                    return Slowest(
                        cause: cause,
                        host: $0.key,
                        moment: cause.moment(of: $0.value),
                        allowedMilliseconds: allowed
                    )
                }
        }
        self.slowest = slowest
        fittingTiming =
            Self.choices.first { _, choice in
                slowest.allSatisfy {
                    $0.moment.milliseconds * Self.margin <= $0.cause.allowance(Timing(choice))
                }
            }?.line
        let absent = report.hosts.filter { report.tallies[$0]?.seconds ?? 0 == 0 }
        repairs =
            obstacles + absent.map { "\($0) has not taken part: start holdfastd there, and read its journal" }
            + Self.repairs(tallies, timing)
        isReady = repairs.isEmpty && seconds >= Self.leastSeconds
    }

    static func resets(_ tally: RehearsalTally) -> Int {
        Cause.allCases.map { tally.count($0.reset) }.reduce(0, +)
    }

    private static let choices: [(line: String, choice: TimingChoice)] =
        [
            ("profile = \"fast\"", .fast), ("profile = \"default\"", .standard),
            ("profile = \"conservative\"", .conservative),
        ]
        + stride(from: 30, through: 600, by: 10).map {
            ("storage-stall-tolerance = \"\($0)s\"", .storageStallTolerance(.seconds(Double($0))))
        }

    /// Resets come first, then the delays that came closest to their limit.
    private static func repairs(_ tallies: [(key: String, value: RehearsalTally)], _ timing: Timing)
        -> [String]
    {
        var found: [(resets: Int, percent: Int, sentence: String)] = []
        for (host, tally) in tallies {
            for cause in Cause.allCases {
                let (moment, resets) = (cause.moment(of: tally), tally.count(cause.reset))
                let allowed = max(cause.allowance(timing), 1)
                guard resets > 0 || moment.milliseconds * margin > allowed else { continue }
                // A host that was cut off is named once, and not by each of its peers.
                let peer = tallies.first { $0.key == moment.peer }?.value
                if resets == 0, peer?.count(.removedItself) ?? 0 > 0 { continue }
                let delay = TimeText.span(moment.milliseconds)
                let (what, remedy) =
                    switch cause {
                    case .storage: ("waited \(delay) for the statefile", "check its path to the array")
                    case .network:
                        (
                            "did not hear \(moment.peer ?? "its peers") for \(delay)",
                            "check the heartbeat networks, or add one"
                        )
                    case .daemon: ("had a daemon that stood still for \(delay)", "check its load and swap")
                    }
                let result =
                    resets == 0
                    ? "" : ", and would have been reset \(resets == 1 ? "once" : "\(resets) times")"
                let sentence = "\(host) \(what) (\(TimeText.span(allowed)) are allowed)\(result): \(remedy)"
                found.append((resets, moment.milliseconds * 100 / allowed, sentence))
            }
        }
        return found.sorted { ($0.resets, $0.percent) > ($1.resets, $1.percent) }.map(\.sentence)
    }
}

extension Timing {
    /// The times that a daemon reports.
    fileprivate init(_ report: TimingReport) {
        self.init(.standard)
        heartbeatInterval = .milliseconds(report.heartbeatIntervalMilliseconds)
        roundInterval = .milliseconds(report.roundIntervalMilliseconds)
        networkTimeout = .milliseconds(report.networkTimeoutMilliseconds)
        storageTimeout = .milliseconds(report.storageTimeoutMilliseconds)
        grace = .milliseconds(report.graceMilliseconds)
        watchdog = .milliseconds(report.watchdogMilliseconds)
    }
}
