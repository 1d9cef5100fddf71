import ArgumentParser
import PoolModel

/// `holdfast timing`: previews the effect of a timing choice.
struct TimingCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "timing",
        abstract: "Show the timeouts of a timing choice, and how long recovery from a failure takes.",
        discussion: """
            A preview only computes; it needs neither a pool nor root. All times derive from one choice: a \
            profile, or the longest storage stall to survive. An unsafe choice is refused, and the conflicting \
            values are shown. docs/internals/timing.md explains the derivation.

            To see whether your storage is fast enough, run 'holdfast statefile check' and pass its longest round as \
            --round-time.

            EXAMPLE: holdfast timing --profile fast
            EXAMPLE: holdfast timing --storage-stall-tolerance 20 --round-time 150
            """
    )

    @Option(help: "conservative, default or fast. (default: all three)")
    var profile: TimingProfile?

    @Option(
        help: ArgumentHelp(
            "The longest stall of the storage to survive, instead of a profile.",
            valueName: "seconds"
        )
    )
    var storageStallTolerance: Double?

    @Option(
        help: ArgumentHelp("How long a round of the statefile takes at most.", valueName: "milliseconds")
    )
    var roundTime = 25

    @OptionGroup var majority: MajorityLeaseOption

    @OptionGroup var output: Output

    func validate() throws {
        guard profile == nil || storageStallTolerance == nil else {
            throw ValidationError(
                "give either --profile or --storage-stall-tolerance; all times follow from one of them"
            )
        }
        if let seconds = storageStallTolerance, !(0...600).contains(seconds) {
            throw ValidationError("--storage-stall-tolerance \(seconds) is not between 0 and 600 seconds")
        }
        guard (1...60_000).contains(roundTime) else {
            throw ValidationError("--round-time \(roundTime) is not between 1 and 60000 milliseconds")
        }
    }

    func run() throws {
        let reports = try choices.map { name, choice throws(CommandFailure) in
            let timing = Timing(choice)
            do throws(TimingError) { try timing.check() } catch { throw CommandFailure(.usage, "\(error)") }
            let round = TimeSpan.milliseconds(roundTime)
            guard round <= timing.ioDeadline else {
                throw CommandFailure(
                    .usage,
                    "a round of \(round) is too slow for \(name): its I/O deadline is \(timing.ioDeadline),"
                        + " so a host on such a path would lose its storage at once. Choose a slower profile,"
                        + " or a larger storage-stall-tolerance"
                )
            }
            return TimingTable(name: name, timing: timing, majorityLease: majority.span, roundTime: round)
        }
        try output.show(reports) { ink in reports.map { $0.text(ink) }.joined(separator: "\n\n") }
    }

    private var choices: [(String, TimingChoice)] {
        if let storageStallTolerance {
            return [
                (
                    "storage-stall-tolerance = \"\(TimeSpan.seconds(storageStallTolerance).inSeconds)s\"",
                    .storageStallTolerance(.seconds(storageStallTolerance))
                )
            ]
        }
        let profiles = profile.map { [$0] } ?? TimingProfile.allCases
        return profiles.map { ("profile = \"\($0.rawValue)\"", $0.choice) }
    }
}

/// The times of one choice, and the time line of each single failure.
struct TimingTable: Codable {
    struct Step: Codable {
        let what: String
        let clause: String
        let earliestSeconds: Double
        let latestSeconds: Double
    }

    /// The two figures that a choice trades against each other.
    struct Summary: Codable {
        /// The longest loss of all its networks that costs a host nothing.
        let freeCutSeconds: Double
        /// From a loss of power to the order to restart the VMs, as a rule.
        let restartSeconds: Double

        init(_ timing: Timing, isGated: Bool) {
            freeCutSeconds = timing.freeCut(isGated: isGated).inSeconds
            restartSeconds =
                ((isGated ? timing.gatedDead : timing.certainlyDead) + timing.roundInterval).inSeconds
        }
    }

    let choice: String
    let withGate: Summary
    let withoutGate: Summary
    let heartbeatIntervalSeconds: Double
    let roundIntervalSeconds: Double
    let networkTimeoutSeconds: Double
    let storageTimeoutSeconds: Double
    let graceSeconds: Double
    let watchdogSeconds: Double
    let feedPeriodSeconds: Double
    let ioDeadlineSeconds: Double
    let certainlyDeadSeconds: Double
    let majorityLeaseSeconds: Double
    /// The longest stall that the other hosts survive when a host's death causes it, in a pool of two.
    let stallWithoutMajoritySeconds: Double
    let failures: [String: [Step]]

    init(name: String, timing: Timing, majorityLease: TimeSpan, roundTime: TimeSpan) {
        majorityLeaseSeconds = majorityLease.inSeconds
        stallWithoutMajoritySeconds = timing.stallWithoutMajority.inSeconds
        choice = name
        (withGate, withoutGate) = (Summary(timing, isGated: true), Summary(timing, isGated: false))
        heartbeatIntervalSeconds = timing.heartbeatInterval.inSeconds
        roundIntervalSeconds = timing.roundInterval.inSeconds
        networkTimeoutSeconds = timing.networkTimeout.inSeconds
        storageTimeoutSeconds = timing.storageTimeout.inSeconds
        graceSeconds = timing.grace.inSeconds
        watchdogSeconds = timing.watchdog.inSeconds
        feedPeriodSeconds = timing.feedPeriod.inSeconds
        ioDeadlineSeconds = timing.ioDeadline.inSeconds
        certainlyDeadSeconds = timing.certainlyDead.inSeconds
        var failures: [String: [Step]] = [:]
        for kind in FailureKind.allCases {
            let line = FailureTimeline(kind, timing: timing, roundTime: roundTime)
            failures[kind.rawValue] = line.steps.map { step in
                Step(
                    what: step.what,
                    clause: step.clause,
                    earliestSeconds: step.earliest.inSeconds,
                    latestSeconds: step.latest.inSeconds
                )
            }
        }
        self.failures = failures
    }

    /// The report as a page for a terminal.
    func text(_ ink: Ink) -> String {
        ([summary(ink), times(ink)] + FailureKind.allCases.map { timeline($0, ink) } + [stall]).joined(
            separator: "\n\n"
        )
    }

    private func summary(_ ink: Ink) -> String {
        var table = TextTable(["SECONDS", "WITH THE GATE", "WITHOUT"])
        let figures = [
            ("the longest cut that costs nothing", \Summary.freeCutSeconds),
            ("from a power loss until a VM restarts", \Summary.restartSeconds),
        ]
        for (words, figure) in figures {
            table.add(
                [.init(words)] + [withGate, withoutGate].map { .init(Self.seconds($0[keyPath: figure])) }
            )
        }
        return ink.strong(choice) + "\n" + table.text(ink)
    }

    private var stall: String {
        let (alone, lease) = (Int(stallWithoutMajoritySeconds), Int(majorityLeaseSeconds))
        let title = "The death of B stalls the storage for all hosts (Ceph, GlusterFS, OCFS2):\n"
        guard lease > 0 else {
            return title
                + "  The majority lease is off. The others fence themselves unless the stall ends within"
                + " \(alone) s."
        }
        return title + """
              While the others are a majority and hear each other, they survive a stall of \(alone + lease) s. [LEASE-Q]
              B is certified dead about D after the stall. In a pool of two, the other host survives only \(alone) s.
              If a majority of the hosts falls silent at once, their VMs are restarted \(lease) s later. [DEAD-1]
            """
    }

    private func times(_ ink: Ink) -> String {
        let rows: [(String, Double, String)] = [
            ("h", heartbeatIntervalSeconds, "a heartbeat is sent every"),
            ("r", roundIntervalSeconds, "a round of the statefile starts every"),
            ("Tn", networkTimeoutSeconds, "a host counts as unheard after this long without a heartbeat"),
            ("Ts", storageTimeoutSeconds, "a host's storage is lost after this long without a good round"),
            ("", ioDeadlineSeconds, "a request to the statefile times out after"),
            ("G", graceSeconds, "a host whose newest proof is this old fences itself"),
            ("W", watchdogSeconds, "the watchdog resets a host that did not feed it for"),
            ("D", certainlyDeadSeconds, "a host is certainly dead after this long without a sign of life"),
            ("Tm", majorityLeaseSeconds, "a majority without storage keeps running this much longer than G"),
        ]
        var table = TextTable(["", "SECONDS", "MEANING"])
        for (symbol, seconds, meaning) in rows {
            table.add([.init(symbol), .init(Self.seconds(seconds)), .init(meaning)])
        }
        return table.text(ink)
    }

    private func timeline(_ kind: FailureKind, _ ink: Ink) -> String {
        var table = TextTable(["EARLIEST", "LATEST", "WHAT", "RULE"])
        for step in failures[kind.rawValue] ?? [] {
            table.add([
                .init(Self.seconds(step.earliestSeconds)), .init(Self.seconds(step.latestSeconds)),
                .init(step.what), .init(step.clause),
            ])
        }
        let title =
            switch kind {
            case .power: "The power plug of host B is pulled (this and the following are without the gate):"
            case .storage: "B alone loses its storage (on-storage-loss = \"fence\"):"
            case .vouched:
                "B alone loses its storage and keeps running (in a pool of two, for path-loss-limit):"
            case .network: "The network cable of B is pulled:"
            }
        return title + "\n" + table.text(ink)
    }

    private static func seconds(_ value: Double) -> String {
        let hundredths = Int((value * 100).rounded())
        return "\(hundredths / 100)." + (hundredths % 100 < 10 ? "0" : "") + "\(hundredths % 100)"
    }
}
