import ByteFormat
import Control
package import LinuxPlatform
import MessageAuthentication
import NodeRuntime
package import PoolChange
import PoolModel
import Synchronization

/// What hosts tell each other about a recovery, on the heartbeat ports.
package enum RecoveryMessage: Codable, Equatable, Sendable {
    /// From `pool recover`.
    case order(RecoveryOrder)
    /// What a daemon knows: its reply to every question, and its notice to hosts that may not ask it.
    case answer(RecoveryAnswer)
}

/// A `RecoveryMessage` under the signatures of its host, in place of a code under the pool key ([RECOVER-4]).
///
///     offset  size  field
///     0       4     magic: HFrq for a question, HFra for its reply
///     4       1     n, the number of signatures; 0 in a question that carries no message
///     5       64 n  one signature of the rest under each of the sender's host keys
///     ...           the sender's identity and the message in JSON; spaces fill a question to 700 bytes
package enum RecoveryDatagram {
    enum Kind: UInt32 {
        case question = 0x7172_4648
        case reply = 0x6172_4648
    }

    private struct Content: Codable {
        var sender: String
        var message: RecoveryMessage
    }

    static let headBytes = 5
    /// Anybody gets a reply, so it is at most three times as large as the question, as in RFC 9000, 8.1.
    static let (leastQuestionBytes, limitBytes) = (700, 2100)
    private static let context = Array("recovery".utf8)

    /// The kind of a datagram; nil if it is about something else.
    ///
    /// The call does not allocate.
    static func kind(of bytes: Span<UInt8>) -> Kind? {
        var reader = ByteReader(0..<bytes.count)
        return bytes.count < headBytes ? nil : Kind(rawValue: reader.readUInt32(from: bytes))
    }

    static func encode(_ kind: Kind, _ message: RecoveryMessage?, from sender: String, _ keys: HostKeys)
        -> [UInt8]
    {
        var json = message.flatMap { try? Content(sender: sender, message: $0).jsonBytes() } ?? []
        if kind == .question {
            json += repeatElement(UInt8(ascii: " "), count: max(0, leastQuestionBytes - json.count))
        }
        let signatures = message == nil ? [] : keys.all.compactMap { $0.signature(of: context + json) }
        let magic = (0..<4).map { UInt8(truncatingIfNeeded: kind.rawValue >> (8 * $0)) }
        return magic + [UInt8(signatures.count)] + signatures.joined() + json
    }

    /// The message, and the host of `pool` that has signed it, if any; nil if the bytes are malformed.
    package static func decode(_ bytes: [UInt8], in pool: PoolConfiguration)
        -> (sender: PoolHost?, message: RecoveryMessage)?
    {
        guard kind(of: bytes.span) != nil, bytes[headBytes - 1] <= PoolHost.keyLimit else { return nil }
        let size = SealingKey.signatureBytes
        let end = headBytes + Int(bytes[headBytes - 1]) * size
        let json = Array(bytes.dropFirst(end))
        guard end < bytes.count, let content = try? Content(jsonBytes: json) else { return nil }
        let sender = RecoveryRule.sender(content.sender, in: pool) { key in
            stride(from: headBytes, to: end, by: size).contains {
                SealingKey.isValid(Array(bytes[$0..<$0 + size]), of: context + json, by: key)
            }
        }
        return (sender, content.message)
    }
}

/// Holds a daemon's reply to `pool recover`, and the last question, between its sockets and a thread.
///
/// The engine's thread reads and writes it without waiting or allocating. It checks no signature.
package final class RecoveryMailbox: Sendable {
    private struct Letter {
        var bytes = InlineArray<2100, UInt8>(repeating: 0)
        var count = 0

        mutating func fill(from source: Span<UInt8>) {
            count = source.count <= bytes.count ? source.count : 0
            for index in 0..<count { bytes[index] = source[index] }
        }
    }

    /// Wakes the mailbox's reader for each message.
    package let waker: Waker
    private let letters = Mutex((question: Letter(), reply: Letter()))

    package init() throws(SystemError) { waker = try Waker() }

    /// Signs `answer`, which is the reply to every question from now on.
    package func publish(_ answer: RecoveryAnswer, from sender: String, _ keys: HostKeys) {
        let bytes = RecoveryDatagram.encode(.reply, .answer(answer), from: sender, keys)
        letters.withLock { $0.reply.fill(from: bytes.span) }
    }

    /// Removes the newest question that has a message; empty if there is none.
    package func consume() -> [UInt8] {
        let letter = letters.withLock { exchange(&$0.question, with: Letter()) }
        return (0..<letter.count).map { letter.bytes[$0] }
    }

    /// Keeps the question in the first `count` bytes, and puts the reply in its place; returns its size.
    func swap(_ count: Int, in bytes: inout MutableSpan<UInt8>) -> Int? {
        guard count >= RecoveryDatagram.leastQuestionBytes else { return nil }
        var question = Letter()
        if bytes[RecoveryDatagram.headBytes - 1] > 0 { question.fill(from: bytes.span.extracting(0..<count)) }
        let reply = letters.withLockIfAvailable { [question] letters in
            if question.count > 0 { letters.question = question }
            return letters.reply
        }
        if question.count > 0 { waker.wake() }
        guard let reply, reply.count > 0, reply.count <= bytes.count else { return nil }
        for index in 0..<reply.count { bytes[index] = reply.bytes[index] }
        return reply.count
    }
}

/// Asks daemons for their `RecoveryAnswer` over the heartbeat networks, which needs no statefile.
///
/// An answer can be an old one that somebody has recorded. Only its `attempt` ties it to a command.
package struct RecoveryCall: ~Copyable {
    /// The newest answer of each host, by the row of the host that has signed it.
    package private(set) var answers: [Int: RecoveryAnswer] = [:]
    /// The newest answer that tells of a recovery, and that no host of the pool has signed.
    package private(set) var unsigned: RecoveryAnswer?
    private let endpoints: [NetworkEndpoint]
    private let pool: PoolConfiguration
    private let sender: String
    private let keys: HostKeys
    private var sockets: UDPTransport

    /// Opens a socket on a free port of each network; `sender` is this host's identity.
    package init(
        _ endpoints: [NetworkEndpoint],
        in pool: PoolConfiguration,
        from sender: String,
        _ keys: HostKeys
    )
        throws(SystemError)
    {
        self.endpoints = endpoints.map(\.onFreePort)
        sockets = try UDPTransport(self.endpoints)
        (self.pool, self.sender, self.keys) = (pool, sender, keys)
    }

    /// Sends `message` to every peer, or only a question if it is nil; then collects answers for 200 ms.
    package mutating func ask(_ message: RecoveryMessage?) {
        let question = RecoveryDatagram.encode(.question, message, from: sender, keys)
        for (network, endpoint) in endpoints.enumerated() {
            for peer in endpoint.peers.keys { _ = sockets.send(question.span, to: peer, over: network) }
        }
        BootClock().sleep(until: BootClock().now() + .milliseconds(200))
        var buffer = [UInt8](repeating: 0, count: RecoveryDatagram.limitBytes)
        for _ in 0..<1024 {
            var bytes = buffer.mutableSpan
            guard let count = sockets.receive(into: &bytes)?.byteCount else { break }
            switch RecoveryDatagram.decode(Array(buffer.prefix(count)), in: pool) {
            case (let host?, .answer(let answer))?: answers[host.row] = answer
            case (nil, .answer(let answer))? where answer.recovery != nil: unsigned = answer
            default: break
            }
        }
    }
}
