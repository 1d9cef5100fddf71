import PoolModel

/// One thing that goes otherwise than well; each counts against the bound of a search.
enum Deviation: Hashable, Sendable {
    // Network
    /// One heartbeat is lost.
    case heartbeatLost(HostIndex, to: HostIndex)
    /// The first host's heartbeats reach the second one no more.
    case linkCut(HostIndex, to: HostIndex)
    /// The first host's heartbeats take two steps more to the second one from now on.
    case linkSlow(HostIndex, to: HostIndex)
    /// The host's network cable is out: nothing comes or goes, and it sees that.
    case cableOut(HostIndex)
    /// Nobody reaches anybody any more, and no cable tells why.
    case networkLost
    /// All links and cables are whole again.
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
    /// Every path is whole again.
    case pathsMended

    // Hosts
    /// The power is gone.
    case powerLost(HostIndex)
    /// The host boots, as a new life.
    case boots(HostIndex)
    /// The daemon crashes and starts anew, in the same boot.
    case daemonCrashes(HostIndex)
    /// The engine stands still for so many steps; the fence loop goes on.
    case engineStalls(HostIndex, steps: Int)
    /// The whole host stands still for so many steps, with a checked lease and a feed in hand.
    case hostStalls(HostIndex, steps: Int)
    /// A host that fences itself cannot stop its VMs nor reset itself: only its watchdog does.
    case resetFails(HostIndex)
    /// The watchdog cannot be opened.
    case watchdogFails(HostIndex)
    /// The host's own file cannot be written.
    case fileFails(HostIndex)

    // Operators
    /// The first host is asked to have the second one fenced.
    case askedOut(HostIndex, by: HostIndex)

    /// What happens, in words.
    var words: String {
        switch self {
        case .heartbeatLost(let from, let to): "a heartbeat from \(from) to \(to) is lost"
        case .linkCut(let from, let to): "the link from \(from) to \(to) is cut"
        case .linkSlow(let from, let to): "the link from \(from) to \(to) takes two steps more"
        case .cableOut(let host): "\(host) loses its network cable"
        case .networkLost: "the network is lost"
        case .networkMended: "the network is whole again"
        case .writeFails(let host): "the writes of \(host) fail"
        case .writeLate(let host): "the writes of \(host) are given up, and land two steps later"
        case .answerLost(let host): "the writes of \(host) land, and their answer is lost"
        case .readFails(let host): "the reads of \(host) fail"
        case .roundHeld(let host): "the round of \(host) has read, and ends a step later"
        case .roundWaits(let host): "the round of \(host) begins after those of the others"
        case .pathLost(let host): "\(host) loses its path to the disk"
        case .arrayLost: "every host loses its path to the disk"
        case .pathsMended: "all paths to the disk are whole again"
        case .powerLost(let host): "\(host) loses its power"
        case .boots(let host): "\(host) boots"
        case .daemonCrashes(let host): "the daemon of \(host) crashes and starts anew"
        case .engineStalls(let host, let steps): "the engine of \(host) stands still for \(steps) steps"
        case .hostStalls(let host, let steps): "\(host) stands still for \(steps) steps, a feed in hand"
        case .resetFails(let host): "\(host) can neither stop its VMs nor reset itself"
        case .watchdogFails(let host): "the watchdog of \(host) cannot be opened"
        case .fileFails(let host): "the own file of \(host) cannot be written"
        case .askedOut(let host, let by): "the operator asks \(by) to have \(host) fenced"
        }
    }
}

/// What goes otherwise than well in one step: the answers to the questions that the world asks on its way.
///
/// Wherever something can go wrong the world asks `pick` for one of the deviations that are possible there;
/// nil says that all goes well. A search plays the same step again and again, `next` in between, until it has
/// seen every combination of answers with at most `budget` deviations.
struct Script: Sendable {
    private struct Answer: BitwiseCopyable {
        /// 0 for well, else 1 + the place of the deviation.
        var chosen: UInt8
        let count: UInt8
    }

    private var answers: [Answer] = []
    private var place = 0
    /// How many deviations this step may still have.
    private(set) var budget: Int

    /// The script in which all goes well, at first.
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

    /// Begins again with the same answers, for a step that is told anew.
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
