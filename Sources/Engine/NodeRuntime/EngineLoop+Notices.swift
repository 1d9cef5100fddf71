import ByteFormat
import HeartbeatWire
import LivesetEngine
import PoolModel

// The notices that the loop finds by itself: a peer's panic, and the loss of all links.
extension EngineLoop
where
    Clock: ~Copyable, Transport: ~Copyable, Links: ~Copyable, Rounds: ~Copyable, Sink: ~Copyable,
    Authenticator: ~Copyable
{
    /// Tells the engine when the last link has gone, or the first has come back ([FAULT-11]).
    mutating func takeLostLinks() {
        guard links.areAllDown != linkState.reportedAllDown else { return }
        linkState.reportedAllDown.toggle()
        report(.linksLost(linkState.reportedAllDown))
    }

    /// Takes a line from a peer's failing kernel ([FAULT-10]); false for any other datagram.
    mutating func takeConsoleLine(_ received: ReceivedDatagram, byteCount: Int) -> Bool {
        guard let host = received.machine, host.row < gate.codec.hostCount,
            receiveBuffer.withBytes(in: 0..<byteCount, { PanicGate.isLine($0) })
        else { return false }
        let run = engine.newestRun(of: host)
        let verdict = panics.admit(from: host, port: received.port, run: run, authenticator: &authenticator)
        if verdict == .notice { report(.panicHeard(host)) }
        return verdict != .wrongPort
    }

    /// Gives the engine a request of this loop's own, which needs no answer.
    private mutating func report(_ request: OperatorRequest) {
        let now = clock.now()
        recorder?.take(.requested(request, ticket: 0), at: now, before: &engine)
        _ = engine.requested(request, now: now, into: &orders)
        recorder?.close(orders)
    }
}
