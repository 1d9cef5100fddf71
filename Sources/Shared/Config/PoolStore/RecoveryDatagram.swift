import ByteFormat
import Control
package import LinuxPlatform
package import MessageAuthentication
import NodeRuntime
package import PoolChange
import PoolModel
import Synchronization

/// What a question on the heartbeat ports may carry.
package enum RecoveryMessage: Codable, Sendable {
    /// From `pool recover`.
    case order(RecoveryOrder)
    /// From a recovered host, for peers that have removed it and so never ask it ([RECOVER-4]).
    case notice(RecoveryAnswer)
}

/// Holds a daemon's answer to `pool recover`, and the last message, between its sockets and a thread.
///
/// The engine's thread reads and writes it without waiting or allocating.
package final class RecoveryMailbox: Sendable {
    private struct Letter {
        var bytes = InlineArray<1600, UInt8>(repeating: 0)
        var count = 0

        mutating func fill(from source: Span<UInt8>) {
            count = source.count <= bytes.count ? source.count : 0
            for index in 0..<count { bytes[index] = source[index] }
        }
    }

    /// Wakes the mailbox's reader for each message.
    package let waker: Waker
    private let letters = Mutex((order: Letter(), answer: Letter()))

    package init() throws(SystemError) { waker = try Waker() }

    package func publish(_ answer: RecoveryAnswer) {
        let bytes = (try? answer.jsonBytes()) ?? []
        letters.withLock { $0.answer.fill(from: bytes.span) }
    }

    /// Removes the newest message.
    package func take() -> RecoveryMessage? {
        let letter = letters.withLock { exchange(&$0.order, with: Letter()) }
        return try? RecoveryMessage(jsonBytes: (0..<letter.count).map { letter.bytes[$0] })
    }

    /// Keeps the order in `payload` of `bytes`, and puts the answer in its place; returns the answer's size.
    func swap(_ payload: Range<Int>, in bytes: inout MutableSpan<UInt8>) -> Int? {
        var order = Letter()
        order.fill(from: bytes.span.extracting(payload))
        let answer = letters.withLockIfAvailable { [order] letters in
            if order.count > 0 { letters.order = order }
            return letters.answer
        }
        if order.count > 0 { waker.wake() }
        guard let answer, answer.count > 0, Probe.byteCount + answer.count <= bytes.count else { return nil }
        for index in 0..<answer.count { bytes[payload.lowerBound + index] = answer.bytes[index] }
        return answer.count
    }
}

/// Asks daemons for their `RecoveryAnswer` over the heartbeat networks, which needs no statefile.
package struct RecoveryCall: ~Copyable {
    /// The newest answer of each host, by row.
    package private(set) var answers: [Int: RecoveryAnswer] = [:]
    private let endpoints: [NetworkEndpoint]
    private var sockets: UDPTransport
    private var authenticator: HMACAuthenticator
    /// A random number that, with the row added, ties an answer to its host and to this call.
    private let number = KernelRandom.bits64() >> 1

    /// Opens a socket on a free port of each network.
    package init(_ endpoints: [NetworkEndpoint], keys: LiveValue<KeySet>) throws(SystemError) {
        self.endpoints = endpoints.map(\.onFreePort)
        sockets = try UDPTransport(self.endpoints)
        authenticator = HMACAuthenticator(following: keys)
    }

    /// Sends `message` to every peer, or only a question if it is nil; then collects answers for 200 ms.
    package mutating func ask(_ message: RecoveryMessage?) {
        let payload = (try? message?.jsonBytes()) ?? []
        var buffer = [UInt8](repeating: 0, count: max(4096, Probe.byteCount + payload.count))
        buffer.replaceSubrange(Probe.signedBytes..<Probe.signedBytes + payload.count, with: payload)
        var bytes = buffer.mutableSpan
        for (network, endpoint) in endpoints.enumerated() {
            for peer in endpoint.peers.keys {
                Probe.recoveryQuestion.write(
                    number + UInt64(peer.row),
                    payloadBytes: payload.count,
                    to: &bytes,
                    &authenticator
                )
                _ = sockets.send(
                    bytes.span.extracting(0..<Probe.byteCount + payload.count),
                    to: peer,
                    over: network
                )
            }
        }
        BootClock().sleep(until: BootClock().now() + .milliseconds(200))
        for _ in 0..<1024 {
            guard let received = sockets.receive(into: &bytes) else { break }
            let count = min(received.byteCount, bytes.count)
            guard
                case (.recoveryAnswer, let echo)? = Probe.read(
                    bytes.span.extracting(0..<count),
                    &authenticator
                ),
                echo &- number < UInt64(HostIndex.limit)
            else { continue }
            var json: [UInt8] = []
            for index in Probe.signedBytes..<count - MessageCode.byteCount { json.append(bytes[index]) }
            if let answer = try? RecoveryAnswer(jsonBytes: json) { answers[Int(echo - number)] = answer }
        }
    }
}
