import Dispatch
import Glibc
import SimulatorScenarios
import Synchronization

/// Distributes seeds to workers and collects their results.
///
/// Each worker plays one seed at a time in its own world.
final class SwarmSharedState: Sendable {
    private struct State {
        var next: UInt64?
        var tally = Tally()
        var failures: [SwarmReport.Failure] = []
        var hashes: [UInt64: UInt64] = [:]
        var lastShown: ContinuousClock.Instant
    }

    private let seeds: ClosedRange<UInt64>
    private let stopsAtFailure: Bool
    private let showsProgress: Bool
    private let hashed: HashedTrace?
    private let began = ContinuousClock.now
    private let state: Mutex<State>

    init(
        _ seeds: ClosedRange<UInt64>,
        stopsAtFailure: Bool,
        showsProgress: Bool,
        hashed: HashedTrace? = nil
    ) {
        self.seeds = seeds
        self.hashed = hashed
        self.stopsAtFailure = stopsAtFailure
        self.showsProgress = showsProgress && isatty(STDOUT_FILENO) == 1
        state = Mutex(State(next: seeds.lowerBound, lastShown: began))
    }

    /// Plays all seeds on `jobs` threads; returns when they are done or a promise breaks.
    func work(jobs: Int, _ scenario: @Sendable (UInt64) -> Scenario) {
        DispatchQueue.concurrentPerform(iterations: jobs) { _ in
            while let seed = allocateSeed() {
                let drawn = scenario(seed)
                let playback = drawn.play(hashesTrace: hashed != nil, tracesChatter: hashed == .chatter)
                finished(seed, drawn, playback)
            }
        }
        if showsProgress { print("\r\u{1B}[K", terminator: "") }
    }

    private func allocateSeed() -> UInt64? {
        state.withLock { state in
            guard let seed = state.next, !stopsAtFailure || state.failures.isEmpty else { return nil }
            state.next = seed < seeds.upperBound ? seed + 1 : nil
            return seed
        }
    }

    private func finished(_ seed: UInt64, _ scenario: Scenario, _ playback: Playback) {
        state.withLock { state in
            state.tally.add(playback.tally)
            if hashed != nil { state.hashes[seed] = playback.traceHash }
            if let failure = playback.failures.first {
                var scenario = scenario
                scenario.found = playback.finding
                state.failures.append(
                    SwarmReport.Failure(seed: seed, reason: failure.reason, scenario: scenario)
                )
            }
            show(&state)
        }
    }

    private func show(_ state: inout State) {
        let now = ContinuousClock.now
        guard showsProgress, now - state.lastShown > .milliseconds(200) else { return }
        state.lastShown = now
        let hours = state.tally.poolHours
        let rate = hours / ((now - began) / .seconds(1))
        let done = "\(state.tally.runs) of \(seeds.upperBound - seeds.lowerBound + 1) seeds"
        print("\r\u{1B}[K\(done), \(hours.shown(1)) pool-hours, \(rate.shown(2)) a second", terminator: "")
        fflush(nil)
    }

    /// What was found, with the time that it took until now.
    var report: SwarmReport {
        state.withLock { state in
            SwarmReport(
                seeds: seeds,
                tally: state.tally,
                seconds: (ContinuousClock.now - began) / .seconds(1),
                failures: state.failures.sorted { $0.seed < $1.seed },
                hashes: state.hashes.sorted { $0.key < $1.key }.map { (seed: $0.key, hash: $0.value) }
            )
        }
    }
}
