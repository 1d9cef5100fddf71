import LabPlatform
import LabWorld
import PoolModel

/// One test on a pool of emulated hosts, with its expected outcome.
struct VMCase {
    struct Outcome {
        var seen: String
        /// The time from the fault to the observed outcome.
        var seconds: Double
        var isAsExpected: Bool
    }

    /// The name for `--trial`.
    var name: String
    /// The expected outcome, with its time limit.
    var expected: String
    var run: (VMDrill) throws(LabError) -> Outcome
}

/// The trials, and how they are judged.
enum VMCases {
    /// The trials that this pool supports.
    static func all(_ drill: VMDrill) -> [VMCase] {
        let isSoftdog = drill.pool.plan.kernel == .cloud
        // The second trial shows that this watchdog still resets a host that stops feeding it.
        if drill.pool.plan.hasNoWayOut { return [noWayOut(drill), stopped(drill), sysrq(drill)] }
        var trials = [killed(drill), sysrq(drill)]
        if drill.pool.plan.cagedHost != nil { trials.append(watchdogOnly(drill)) }
        trials += [
            stopped(drill), crashLimit(drill), starved(drill),
            isSoftdog ? panicWithTimeout(drill) : panic(drill),
        ]
        trials += [storageOfOne(drill), storageOfAll(drill), memory(drill), hungFileSystem(drill)]
        return trials + forcedReboots(drill) + [reportedAfterwards(drill), watchdogTest(drill)]
    }

    /// The host that the trials target.
    ///
    /// The last of three hosts is caged: neither sysrq nor reboot(2) resets it.
    static let victim = 2

    /// What a bound is measured from.
    enum Start {
        /// The fault itself.
        case fault
        /// The line with which the launched program announced itself.
        case launch
        /// The message of `holdfast watchdog test` that the device is armed.
        case armed
        /// The daemon's self-fence message, which must appear.
        case fence
    }

    /// Seconds that an emulated host may lag on a busy computer.
    static let slack = 1.0

    /// The time limit of the fence sequence, plus slack for emulation.
    static func fenceSequence(_ drill: VMDrill) -> Double {
        drill.timing.fenceLimit.inSeconds + slack
    }

    /// The time limit from the last feed to the watchdog reset, plus slack for emulation.
    static func watchdogBound(_ drill: VMDrill) -> Double {
        (drill.timing.watchdog + drill.timing.feedPeriod).inSeconds + slack
    }

    /// Waits for the host's reset and checks its time and its cause.
    static func judge(
        _ drill: VMDrill,
        _ host: VMHost,
        since: Int64,
        by ways: Set<VMHappening.End>,
        from start: Start,
        bound: Double
    ) throws(LabError) -> VMCase.Outcome {
        guard let end = try drill.waitForEnd(of: host, since: since, seconds: 90) else {
            return VMCase.Outcome(seen: "not reset within 90 s", seconds: 90, isAsExpected: false)
        }
        var outcome = VMCase.Outcome(
            seen: "reset by \(end.how.rawValue)",
            seconds: Double(end.at - since) / 1e9,
            isAsExpected: ways.contains(end.how)
        )
        switch start {
        case .fault: break
        case .launch: outcome.seconds = Double(end.at - drill.beginning(of: host, since: since)) / 1e9
        case .armed:
            outcome.seconds = Double(end.at - (host.line(with: "and not fed", since: since) ?? since)) / 1e9
        case .fence:
            guard let reported = host.line(with: fenceWords, since: since) else {
                outcome.seen += ", and its reason was not logged"
                outcome.isAsExpected = false
                return outcome
            }
            // Prefer the host's own clocks, because a busy computer delays the console output.
            outcome.seconds =
                end.how.kernelWords.flatMap { host.seconds(from: fenceWords, toKernel: $0, since: since) }
                ?? Double(end.at - reported) / 1e9
        }
        outcome.isAsExpected = outcome.isAsExpected && outcome.seconds <= bound
        return outcome
    }

    /// The message that a daemon logs when it fences its host.
    private static let fenceWords = "this host stops itself"

    /// The outcome of a trial in which no host may be reset.
    static func unharmed(_ ended: [String], since: Int64) -> VMCase.Outcome {
        VMCase.Outcome(
            seen: ended.isEmpty ? "no host was reset" : "reset: \(ended.joined(separator: ", "))",
            seconds: Double(LabClock.now - since) / 1e9,
            isAsExpected: ended.isEmpty
        )
    }

    static func words(_ seconds: Double) -> String { Timeline.short(seconds) }
}
