import LabWorld

/// Draws faults that give a daemon inherited state that it must not trust ([INC-2]).
///
/// These are a lost state directory, another host with its name, and changed timing. Programs may be paused
/// at the same time.
struct StormLives {
    private var random: StormGenerator
    private let plan: LabPlan

    init(seed: UInt64, plan: LabPlan) {
        // A separate random stream, so that the other faults of a seed do not change.
        random = StormGenerator(seed: seed ^ 0x11FE_0F_40_57)
        self.plan = plan
    }

    /// The next storm step, or nil (three times in five) to use an ordinary one.
    mutating func next() -> Blow? {
        guard Int.random(in: 0..<5, using: &random) < 2 else { return nil }
        let host = Int.random(in: 1...plan.hostCount, using: &random)
        let seconds = Double(Int.random(in: 30...180, using: &random)) / 10
        let manager = stop("holdfast-manager", of: host, 2000...10_000)
        let kind = Int.random(in: 0..<10, using: &random)
        switch kind {
        case 0, 1: return Blow(faults: [manager], seconds: seconds, mayEndOnly: [])
        case 2, 3:
            let state = LabFault.loseState(hosts: [host], withReset: false)
            // The host's VMs keep running.
            return Blow(faults: kind == 2 ? [manager, state] : [state], seconds: seconds, mayEndOnly: [host])
        case 4:
            return Blow(
                faults: [.loseState(hosts: [host], withReset: true)],
                seconds: seconds,
                mayEndOnly: [host]
            )
        case 5, 6:
            guard let faster else { return Blow(faults: [manager], seconds: seconds, mayEndOnly: []) }
            // On a busy machine a restart can take longer than W, which resets the host.
            return Blow(faults: [.changeTiming(profile: faster)], seconds: 2 * seconds, mayEndOnly: all)
        default: return clone(of: host, seconds, isAlone: kind == 7)
        }
    }

    private mutating func clone(of host: Int, _ seconds: Double, isAlone: Bool) -> Blow {
        let clone = LabClone(
            sharesHardwareId: Bool.random(using: &random),
            reachesOnlyStorage: Bool.random(using: &random)
        )
        let stopped = stop("holdfastd", of: host, watchdogMilliseconds / 2...watchdogMilliseconds * 17 / 20)
        let isReset = Int.random(in: 0..<4, using: &random) == 0
        guard plan.mode == .netns, plan.driver == .process else {
            return Blow(faults: [stopped], seconds: seconds, mayEndOnly: [host])
        }
        let start = LabFault.clone(hosts: [host], clone)
        if isAlone { return Blow(faults: [start], seconds: seconds, mayEndOnly: []) }
        // The last feed may come some time before the pause, so the watchdog may fire during it.
        return Blow(
            faults: [start, isReset ? .reset(hosts: [host]) : stopped],
            seconds: seconds,
            mayEndOnly: [host]
        )
    }

    private mutating func stop(_ program: String, of host: Int, _ length: ClosedRange<Int>) -> LabFault {
        .stop(hosts: [host], program: program, milliseconds: Int.random(in: length, using: &random))
    }

    private var all: Set<Int> { Set(1...plan.hostCount) }

    /// W of the lab's profile (docs/internals/timing.md).
    private var watchdogMilliseconds: Int {
        switch plan.profile {
        case "fast": 2000
        case "default": 4000
        default: 15_000
        }
    }

    /// The next faster profile, whose W is shorter than the one that the daemons inherit.
    private var faster: String? {
        switch plan.profile {
        case "conservative": "default"
        case "default": "fast"
        default: nil
        }
    }
}
