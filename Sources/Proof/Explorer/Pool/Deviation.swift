import PoolModel

/// One departure from fault-free behaviour; each counts against the bound of a search.
enum Deviation: Hashable, Sendable {
    // Network
    /// One heartbeat is lost.
    case heartbeatLost(HostIndex, to: HostIndex)
    /// The first host's heartbeats no longer reach the second.
    case linkCut(HostIndex, to: HostIndex)
    /// The first host's heartbeats take two steps more to the second one from now on.
    case linkSlow(HostIndex, to: HostIndex)
    /// The host's network cable is unplugged, and the host sees the loss of carrier.
    case cableOut(HostIndex)
    /// All traffic is lost, but every carrier stays up.
    case networkLost
    /// All links and cables work again.
    case networkMended

    // Storage
    /// The round's writes fail.
    case writeFails(HostIndex)
    /// The round is given up during its writes, which land two steps later, after newer ones.
    case writeLate(HostIndex)
    /// The writes land, but their answer is lost.
    case answerLost(HostIndex)
    /// The round's reads fail.
    case readFails(HostIndex)
    /// The round has read, and ends a step later.
    case roundHeld(HostIndex)
    /// The round begins later than those of the others.
    case roundWaits(HostIndex)
    /// The host loses its path to the disk.
    case pathLost(HostIndex)
    /// Every host loses its path to the disk.
    case arrayLost
    /// Every storage path works again.
    case pathsMended

    // Hosts
    /// The power is gone.
    case powerLost(HostIndex)
    /// The host boots, as a new incarnation.
    case boots(HostIndex)
    /// The daemon crashes and restarts, in the same boot.
    case daemonCrashes(HostIndex)
    /// The engine stalls for `steps` steps; the fence loop keeps running.
    case engineStalls(HostIndex, steps: Int)
    /// The whole host stalls for `steps` steps between the lease check and the feed.
    case hostStalls(HostIndex, steps: Int)
    /// A self-fencing host can neither stop its VMs nor reset itself; only its watchdog resets it.
    case resetFails(HostIndex)
    /// The watchdog cannot be opened.
    case watchdogFails(HostIndex)
    /// The host's incarnation file cannot be written.
    case fileFails(HostIndex)
    /// The host puts a decided configuration in force a step later.
    case configurationLate(HostIndex)

    // Operators
    /// An operator asks the host `by` to have the first host fenced.
    case askedOut(HostIndex, by: HostIndex)

    /// A description for traces.
    var words: String {
        switch self {
        case .heartbeatLost(let from, let to): "a heartbeat from \(from) to \(to) is lost"
        case .linkCut(let from, let to): "the link from \(from) to \(to) is cut"
        case .linkSlow(let from, let to): "the link from \(from) to \(to) takes two steps more"
        case .cableOut(let host): "\(host) loses its network cable"
        case .networkLost: "the network is lost"
        case .networkMended: "the network works again"
        case .writeFails(let host): "the writes of \(host) fail"
        case .writeLate(let host): "the writes of \(host) are given up, and land two steps later"
        case .answerLost(let host): "the writes of \(host) land, and their answer is lost"
        case .readFails(let host): "the reads of \(host) fail"
        case .roundHeld(let host): "the round of \(host) has read, and ends a step later"
        case .roundWaits(let host): "the round of \(host) begins after those of the others"
        case .pathLost(let host): "\(host) loses its path to the disk"
        case .arrayLost: "every host loses its path to the disk"
        case .pathsMended: "all paths to the disk work again"
        case .powerLost(let host): "\(host) loses its power"
        case .boots(let host): "\(host) boots"
        case .daemonCrashes(let host): "the daemon of \(host) crashes and restarts"
        case .engineStalls(let host, let steps): "the engine of \(host) stalls for \(steps) steps"
        case .hostStalls(let host, let steps): "\(host) stalls for \(steps) steps before a feed"
        case .resetFails(let host): "\(host) can neither stop its VMs nor reset itself"
        case .watchdogFails(let host): "the watchdog of \(host) cannot be opened"
        case .fileFails(let host): "the own file of \(host) cannot be written"
        case .configurationLate(let host): "\(host) is late with the new configuration"
        case .askedOut(let host, let by): "the operator asks \(by) to have \(host) fenced"
        }
    }
}

/// The deviations chosen for one step.
///
/// The world calls `pick` wherever something can go wrong; nil means no deviation. A search repeats the step
/// and calls `next` in between, until it has tried every combination of at most `budget` deviations.
struct Script: Sendable {
    private struct Answer: BitwiseCopyable {
        /// 0 for no deviation, otherwise 1 + its index.
        var chosen: UInt8
        let count: UInt8
    }

    private var answers: [Answer] = []
    private var place = 0
    /// How many deviations this step may still have.
    private(set) var budget: Int

    /// Creates a script whose first combination has no deviations.
    init(budget: Int) { self.budget = budget }

    /// One of `options`, or none of them.
    mutating func pick(_ options: @autoclosure () -> [Deviation]) -> Deviation? {
        guard budget > 0 else { return nil }
        let options = options()
        guard !options.isEmpty else { return nil }
        if place == answers.count { answers.append(Answer(chosen: 0, count: UInt8(options.count))) }
        let answer = answers[place]
        precondition(Int(answer.count) == options.count, "a step played again asks the same questions")
        place += 1
        guard answer.chosen > 0 else { return nil }
        budget -= 1
        return options[Int(answer.chosen) - 1]
    }

    /// Restarts with the same answers, to replay the step for a trace.
    mutating func rewind() {
        budget += answers[..<place].count { $0.chosen > 0 }
        place = 0
    }

    /// Begins again with the next combination of answers; false when all have been tried.
    mutating func next() -> Bool {
        rewind()
        while var last = answers.popLast() {
            guard last.chosen < last.count else { continue }
            last.chosen += 1
            answers.append(last)
            return true
        }
        return false
    }
}
