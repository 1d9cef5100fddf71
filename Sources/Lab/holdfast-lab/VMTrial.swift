import LabPlatform
import LabWorld
import PoolModel

/// One thing that is done to a pool of virtual machines, and what has to come of it.
struct VMTrial {
    /// What came of it.
    struct Outcome {
        var seen: String
        /// From the fault to what was seen.
        var seconds: Double
        var isAsExpected: Bool
    }

    /// How it is asked for.
    var name: String
    /// What has to come of it, with its bound.
    var expected: String
    /// Does it.
    var run: (VMDrill) throws(LabError) -> Outcome
}

/// The trials, and how they are judged.
enum VMTrials {
    /// Those that this pool can be put through.
    static func all(_ drill: VMDrill) -> [VMTrial] {
        let isSoftdog = drill.pool.plan.kernel == .cloud
        // That it resets an unfed host all the same is for the second one to show.
        if drill.pool.plan.hasNoWayOut { return [noWayOut(drill), stopped(drill), sysrq(drill)] }
        var trials = [killed(drill), sysrq(drill)]
        if drill.pool.plan.cagedHost != nil { trials.append(watchdogOnly(drill)) }
        trials += [
            stopped(drill), crashLimit(drill), starved(drill),
            isSoftdog ? panicWithTimeout(drill) : panic(drill),
        ]
        trials += [storageOfOne(drill), storageOfAll(drill), memory(drill), hungFileSystem(drill)]
        return trials + [toldAfterwards(drill), watchdogTest(drill)]
    }

    /// The host that trials strike; the last one of three is caged (neither sysrq nor reboot(2) resets it).
    static let victim = 2

    /// What a bound is measured from.
    enum Start {
        /// The fault itself.
        case fault
        /// The line with which the launched program announced itself.
        case launch
        /// The word of `holdfast watchdog test` that the device is armed.
        case armed
        /// The daemon's own word that it fences this host, which has to be there.
        case fence
    }

    /// Emulated VMs on a busy computer are late by this much.
    static let slack = 1.0

    /// The longest that the fence ladder may take, and what emulation adds.
    static func fenceSequence(_ drill: VMDrill) -> Double {
        drill.timing.fenceLimit.inSeconds + slack
    }

    /// The longest from the last feed to the watchdog's reset, and what emulation adds.
    static func watchdogBound(_ drill: VMDrill) -> Double {
        (drill.timing.watchdog + drill.timing.feedPeriod).inSeconds + slack
    }

    /// Waits for the end of the host and says whether it came in time and in one of these ways.
    static func judge(
        _ drill: VMDrill,
        _ host: VMHost,
        since: Int64,
        by ways: Set<VMHappening.End>,
        from start: Start,
        bound: Double
    ) throws(LabError) -> VMTrial.Outcome {
        guard let end = try drill.waitForEnd(of: host, since: since, seconds: 90) else {
            return VMTrial.Outcome(seen: "not reset within 90 s", seconds: 90, isAsExpected: false)
        }
        var outcome = VMTrial.Outcome(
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
            guard let told = host.line(with: fenceWords, since: since) else {
                outcome.seen += ", and its reason was not logged"
                outcome.isAsExpected = false
                return outcome
            }
            // By the machine's own clocks where they tell: a busy computer shows its console late.
            outcome.seconds =
                end.how.kernelWords.flatMap { host.seconds(from: fenceWords, toKernel: $0, since: since) }
                ?? Double(end.at - told) / 1e9
        }
        outcome.isAsExpected = outcome.isAsExpected && outcome.seconds <= bound
        return outcome
    }

    /// With these words a daemon announces that it fences its host.
    private static let fenceWords = "this host stops itself"

    /// The outcome of a trial that nobody was to be reset by.
    static func unharmed(_ ended: [String], since: Int64) -> VMTrial.Outcome {
        VMTrial.Outcome(
            seen: ended.isEmpty ? "nobody was reset" : "reset: \(ended.joined(separator: ", "))",
            seconds: Double(LabClock.now - since) / 1e9,
            isAsExpected: ended.isEmpty
        )
    }

    /// Seconds for people.
    static func words(_ seconds: Double) -> String { Timeline.short(seconds) }
}
