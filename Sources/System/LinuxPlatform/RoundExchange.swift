package import NodeRuntime
package import PoolModel
import Synchronization

/// Passes rounds between the engine thread and the storage thread without waiting or allocating.
///
/// `@unchecked Sendable` is safe because `phase` gives `request` and `result` to one thread at a time:
/// - *idle*: the engine thread may write `request`. It then stores *started* (release).
/// - *started*: the storage thread loads the phase (acquire) and uses both. It then stores *ended* (release).
/// - *ended*: the engine thread loads the phase (acquire) and reads `result`. It then stores *idle*.
///
/// Only the owner changes the phase, so there are never two owners. The two methods that lend the values
/// check the phase themselves.
package final class RoundExchange: @unchecked Sendable {
    private enum Phase {
        static let idle: UInt8 = 0
        static let started: UInt8 = 1
        static let ended: UInt8 = 2
    }

    private let phase = Atomic<UInt8>(Phase.idle)
    private let stopped = Atomic<Bool>(false)
    private let storageWaker: any LoopWaker
    private let engineWaker: any LoopWaker
    private var request = RoundRequest(id: 0)
    private let result: RoundResult

    package init(hostCount: Int, storage: any LoopWaker, engine: any LoopWaker) {
        result = RoundResult(hostCount: hostCount)
        storageWaker = storage
        engineWaker = engine
    }

    // MARK: engine thread

    fileprivate func start(_ next: RoundRequest) {
        precondition(phase.load(ordering: .acquiring) == Phase.idle, "the engine starts one round at a time")
        request = next
        phase.store(Phase.started, ordering: .releasing)
        storageWaker.wake()
    }

    fileprivate func completed() -> RoundResult? {
        phase.load(ordering: .acquiring) == Phase.ended ? result : nil
    }

    fileprivate func release() {
        precondition(phase.load(ordering: .acquiring) == Phase.ended, "a result is released once")
        phase.store(Phase.idle, ordering: .releasing)
    }

    // MARK: storage thread

    /// Runs the pending round with `body`, and returns whether there was one.
    package func serve(_ body: (RoundRequest, RoundResult) -> Void) -> Bool {
        guard phase.load(ordering: .acquiring) == Phase.started else { return false }
        body(request, result)
        phase.store(Phase.ended, ordering: .releasing)
        engineWaker.wake()
        return true
    }

    /// Asks the storage thread to end after its current round; any thread may call this.
    package func stop() {
        stopped.store(true, ordering: .releasing)
        storageWaker.wake()
    }

    /// Whether `stop` was called.
    package var isStopped: Bool { stopped.load(ordering: .acquiring) }
}

/// The engine thread's side of a `RoundExchange`; made once, for that thread.
package struct EngineSideOfRounds: RoundPort, ~Copyable {
    private let exchange: RoundExchange

    package init(_ exchange: RoundExchange) { self.exchange = exchange }

    /// Hands the request to the storage thread.
    package mutating func start(_ request: RoundRequest) { exchange.start(request) }
    /// The result of the round that has ended.
    package mutating func completed() -> RoundResult? { exchange.completed() }
    /// Gives the result back.
    package mutating func release() { exchange.release() }
}
