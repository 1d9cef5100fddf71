import ByteFormat
import LivesetEngine
import PoolModel

extension EngineLoop
where
    Clock: ~Copyable, Transport: ~Copyable, Links: ~Copyable, Rounds: ~Copyable, Sink: ~Copyable,
    Authenticator: ~Copyable
{
    /// Tells the engine when the last link has gone, or the first has come back ([FAULT-11]).
    mutating func reportLostLinks() {
        guard links.areAllDown != linkState.reportedAllDown else { return }
        linkState.reportedAllDown.toggle()
        let (request, now) = (OperatorRequest.linksLost(linkState.reportedAllDown), clock.now())
        recorder?.record(.requested(request, ticket: 0), at: now, before: &engine)
        _ = engine.requested(request, now: now, into: &orders)
        recorder?.close(orders)
    }
}
