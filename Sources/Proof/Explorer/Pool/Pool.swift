import LivesetEngine
import PoolModel

/// A pool of real engines in a minimal world that can be restored to any earlier state.
final class Pool {
    /// The immutable inputs from which a run's engine is created.
    final class Birth: Sendable {
        let settings: EngineSettings
        let start: EngineStart
        let startedAt: MonotonicInstant

        init(_ settings: EngineSettings, _ start: EngineStart, at now: MonotonicInstant) {
            self.settings = settings
            self.start = start
            startedAt = now
        }
    }

    /// One run of a host's daemon.
    final class Run {
        let birth: Birth
        var engine: Engine

        init(_ birth: Birth) {
            self.birth = birth
            engine = Engine(settings: birth.settings, start: birth.start, now: birth.startedAt)
        }
    }

    /// A snapshot of the pool.
    struct Image {
        fileprivate struct Run {
            let birth: Birth
            let words: [UInt64]
        }
        fileprivate let state: ExploredPoolState
        fileprivate let runs: [Run?]
    }

    var state: ExploredPoolState
    var runs: [Run?]
    /// The deviations of the current step.
    var script = Script(budget: 0)
    /// The first broken promise.
    private(set) var violation: String?
    /// The log of events; nil while tracing is off.
    var trace: [String]?
    /// The clauses that discarded engines reached.
    private var formerlyReached = ClauseSet()

    /// How much later than promised every watchdog resets.
    var watchdogLateness = TimeSpan.zero

    /// The vacant rows of the configuration that the first host asks for; nil if it asks for none.
    var wantedVacant: HostSet?

    /// The host that was asked for an emergency disable.
    var askedToUnguard: HostIndex?
    /// A daemon may be restarted with the long watchdog, which makes longer ages matter.
    var plansRestarts = false

    /// Every host has a gate.
    var hasGates = false
    /// An upper bound for every age that a rule compares.
    var horizon: TimeSpan {
        max(
            PoolTimes.horizon(hosts: state.hosts.count),
            hasGates ? PoolTimes.isolationLimit + PoolTimes.step * 2 : .zero
        )
            + (plansRestarts ? PoolTimes.restartAllowance * 2 + PoolTimes.step : .zero)
    }

    // Buffers
    var orders: [Orders]
    let results: [RoundResult]
    private var words: StateCoder
    private var turns: [TurnQuestion: FenceDecisions.Turn] = [:]
    private let settings: [EngineSettings]

    /// Hosts without power and a freshly formatted statefile.
    init(hostCount: Int, mutation: Mutation = Mutation()) {
        state = ExploredPoolState(hostCount: hostCount)
        formatted = state
        runs = Array(repeating: nil, count: hostCount)
        orders = (0..<hostCount).map { Orders(own: HostIndex($0)) }
        results = (0..<hostCount).map { _ in RoundResult(hostCount: hostCount) }
        words = StateCoder(rowCount: hostCount, capacity: 2048)
        settings = (0..<hostCount).map { row in
            var settings = EngineSettings(
                own: HostIndex(row),
                hostCount: hostCount,
                timing: PoolTimes.timing,
                largestD: PoolTimes.timing.certainlyDead
            )
            settings.majorityLease = PoolTimes.majorityLease(hosts: hostCount)
            settings.largestMajorityLease = settings.majorityLease
            settings.enableTimeout = PoolTimes.enableTimeout
            (settings.channelLimit, settings.restartAllowance) = (
                PoolTimes.channelLimit, PoolTimes.restartAllowance
            )
            (settings.isolationLimit, settings.returnWait) = (
                PoolTimes.isolationLimit, PoolTimes.channelLimit
            )
            settings.mutation = mutation
            return settings
        }
    }

    /// The state before any host has booted.
    let formatted: ExploredPoolState

    var now: MonotonicInstant { state.now }

    // MARK: states

    /// Takes a snapshot between two steps.
    func image() -> Image {
        let images = runs.map { run -> Image.Run? in
            guard let run else { return nil }
            words.beginTakingOut()
            run.engine.code(in: &words)
            return Image.Run(birth: run.birth, words: words.list)
        }
        return Image(state: state, runs: images)
    }

    func restore(_ image: Image) {
        (state, violation) = (image.state, nil)
        for (row, former) in image.runs.enumerated() {
            guard let former else {
                forgetEngine(row)
                continue
            }
            if runs[row]?.birth !== former.birth {
                forgetEngine(row)
                runs[row] = Run(former.birth)
            }
            guard let run = runs[row] else { continue }
            words.beginPuttingBack(former.words)
            run.engine.code(in: &words)
            precondition(words.isPutBackWhole, "an engine's saved state is restored completely")
        }
    }

    /// A hash of the current state that does not depend on absolute time.
    func fingerprint() -> UInt64 {
        words.beginHashing(
            from: StateOrigin(
                now: now,
                horizon: horizon,
                rowCount: state.hosts.count
            )
        )
        for (row, run) in runs.enumerated() {
            guard let run else { continue }
            words.turn(to: HostIndex(row))
            words.encode(run.birth.startedAt)
            words.encode(run.birth.start)
            run.engine.code(in: &words)
        }
        state.encode(into: &words)
        words.endHashing()
        return words.hash
    }

    // MARK: runs

    /// A new run of a host's daemon.
    func startRun(_ row: Int) {
        state.hosts[row].run += 1
        let host = state.hosts[row]
        let start = EngineStart(
            boot: BootID(UInt128(host.boot)),
            nonce: RunNonce(UInt64(row + 1) << 32 | host.run),
            persisted: host.file
        )
        var settings = settings[row]
        settings.configuration = host.configuration
        runs[row] = Run(Birth(settings, start, at: now))
        step(row) { engine, now, orders in engine.begin(now: now, into: &orders) }
        if host.cableIsOut { reportLinks(row) }
        if hasGates { request(.gate(true), of: HostIndex(row)) }
        // VMs outlive a daemon that crashes.
        guard host.hasGuests else { return }
        step(row) { engine, now, orders in
            engine.guestsObserved(running: true, now: now, into: &orders)
        }
    }

    /// The run of a host's daemon is over.
    func endRun(_ row: Int) {
        forgetEngine(row)
        state.hosts[row].endRun()
    }

    private func forgetEngine(_ row: Int) {
        if let run = runs[row] { formerlyReached.formUnion(run.engine.reached) }
        runs[row] = nil
    }

    /// The clauses that all engines have passed since the pool was made.
    var reached: ClauseSet {
        var reached = formerlyReached
        for run in runs {
            if let run { reached.formUnion(run.engine.reached) }
        }
        return reached
    }

    // MARK: what the steps share

    /// Chooses one of the possible deviations, or none.
    func pick(_ options: @autoclosure () -> [Deviation]) -> Deviation? {
        guard let deviation = script.pick(options()) else { return nil }
        report("*** \(deviation.words)")
        return deviation
    }

    /// Logs an event if tracing is on.
    func report(_ what: @autoclosure () -> String) {
        guard trace != nil else { return }
        trace?.append("step \(state.step) + \(state.moment): \(what())")
    }

    /// Records a broken promise; only the first is kept.
    func broken(_ promise: String, _ what: String) {
        if violation == nil { violation = "\(promise): \(what)" }
    }

    private struct TurnQuestion: Hashable {
        let leaseLeft: TimeSpan
        let stop: TimeSpan
        let permitLeft: TimeSpan
    }

    /// The fence loop's decision when it finds `leaseLeft` and then stalls for `stop` before the feed.
    func fenceTurn(leaseLeft: TimeSpan, stop: TimeSpan, permitLeft: TimeSpan) -> FenceDecisions.Turn {
        let question = TurnQuestion(leaseLeft: leaseLeft, stop: stop, permitLeft: permitLeft)
        if let known = turns[question] { return known }
        let turn = FenceDecisions.turn(
            PoolTimes.timing,
            leaseLeft: leaseLeft,
            stop: stop,
            permitLeft: permitLeft
        )
        turns[question] = turn
        return turn
    }
}
