public import LivesetEngine
public import PoolModel

/// A message from another thread to the engine loop; each producer has its own ring.
public enum EngineInput: BitwiseCopyable, Sendable {
    /// The answer to `Order.persist`.
    case incarnationPersisted(PersistedIncarnation, succeeded: Bool)
    /// The answer to `Order.openWatchdog`, from the fence loop.
    case watchdogOpened(WatchdogOutcome)
    /// Whether every physical port below a heartbeat network has carrier ([FAULT-3]).
    case carriersObserved(allUp: Bool)
    /// Whether every configured ping target answers ([FAULT-3]).
    case pingTargetsObserved(allAnswer: Bool)
    /// Whether any guest runs on this host, and whether it is proved to be empty of the pool's VMs.
    case guestsObserved(running: Bool, isEmpty: Bool = false)
    /// Whether the guests are proved stopped in a self-fence.
    case guestsStopped(proven: Bool)
    /// An operator's request; the answer carries the same ticket.
    case requested(OperatorRequest, ticket: UInt64)
    /// Publish a status taken after this was received, then answer with the same ticket.
    case statusWanted(ticket: UInt64)
}

/// The engine loop's answer to an `EngineInput` that carries a ticket.
public struct EngineAnswer: BitwiseCopyable, Sendable {
    /// The ticket of the input.
    public var ticket: UInt64
    /// Whether the request was accepted; always `accepted` for `statusWanted`.
    public var answer: RequestAnswer
    /// The status publication count after the request; a status with at least this count reflects it.
    public var publication: UInt64

    /// Creates the answer from its fields.
    public init(ticket: UInt64, answer: RequestAnswer, publication: UInt64) {
        self.ticket = ticket
        self.answer = answer
        self.publication = publication
    }
}
