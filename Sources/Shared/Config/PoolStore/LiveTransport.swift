import ByteFormat
package import LinuxPlatform
package import MessageAuthentication
package import NodeRuntime
package import PoolModel

/// A datagram that asks a host for an answer, or is that answer.
///
///     offset  size  field
///     0       4     magic: HFpq for a question, HFpa for an answer;
///                   HFnw for `AreaNews`, which gets no answer
///     4       8     a number that the answer repeats; for news, the sender's row
///     12      32    message code over the bytes before it
enum Probe: UInt32 {
    case question = 0x7170_4648
    case answer = 0x6170_4648
    case news = 0x776E_4648

    static let signedBytes = 12
    static let byteCount = signedBytes + MessageCode.byteCount

    /// The kind and the number of an authentic probe.
    static func read(_ bytes: Span<UInt8>, _ authenticator: inout HMACAuthenticator) -> (Probe, UInt64)? {
        var reader = ByteReader(0..<bytes.count)
        guard bytes.count == byteCount, let kind = Probe(rawValue: reader.readUInt32(from: bytes)) else {
            return nil
        }
        let number = reader.readUInt64(from: bytes)
        let code = reader.readMessageCode(from: bytes)
        return authenticator.key(making: code, of: bytes.extracting(0..<signedBytes)) == nil
            ? nil : (kind, number)
    }

    /// Writes the probe to the start of `bytes`.
    func write(
        _ number: UInt64,
        to bytes: inout MutableSpan<UInt8>,
        _ authenticator: inout HMACAuthenticator
    ) {
        var writer = ByteWriter()
        writer.write(rawValue, to: &bytes)
        writer.write(number, to: &bytes)
        let code = authenticator.code(of: bytes.span.extracting(0..<Probe.signedBytes))
        for index in 0..<MessageCode.byteCount { bytes[Probe.signedBytes + index] = code[index] }
    }
}

/// The daemon's heartbeat sockets: they follow changes of the addresses, and answer probes.
///
/// A probe tests a path before a host relies on it. It is also the knock that makes this host read the notes.
/// Nothing here blocks or allocates.
package struct LiveTransport: HeartbeatTransport, ~Copyable {
    private var sockets: UDPTransport
    private let endpoints: LiveValue<[NetworkEndpoint]>
    private var seen = 0
    private var authenticator: HMACAuthenticator
    private let knocked: @Sendable () -> Void
    private let mailbox: RecoveryMailbox?
    private let areaNews: AreaNews?

    /// Opens the sockets; `knocked` is called on the engine's thread for each probe.
    package init(
        _ endpoints: LiveValue<[NetworkEndpoint]>,
        keys: LiveValue<KeySet>,
        mailbox: RecoveryMailbox? = nil,
        areaNews: AreaNews? = nil,
        knocked: @escaping @Sendable () -> Void
    ) throws(SystemError) {
        sockets = try UDPTransport(endpoints.value, room: 4)
        authenticator = HMACAuthenticator(following: keys)
        (self.endpoints, self.mailbox, self.knocked) = (endpoints, mailbox, knocked)
        self.areaNews = areaNews
    }

    package var descriptor: Int32 { sockets.descriptor }
    package var counters: [NetworkCounters] { sockets.counters }
    package var networkCount: Int { sockets.networkCount }

    package mutating func send(_ bytes: Span<UInt8>, to peer: HostIndex, over network: Int) -> SendOutcome {
        sockets.send(bytes, to: peer, over: network)
    }

    /// Receives the next datagram that is not a probe.
    ///
    /// The engine calls this in every turn.
    package mutating func receive(into bytes: inout MutableSpan<UInt8>) -> ReceivedDatagram? {
        if let news = endpoints.news(since: &seen) { sockets.reconfigure(news) }
        if let areaNews, areaNews.consumeDue() {
            Probe.news.write(UInt64(areaNews.own.row), to: &bytes, &authenticator)
            for peer in HostSet(first: HostIndex.limit).without(areaNews.own) {
                for network in 0..<sockets.networkCount {
                    _ = sockets.send(bytes.span.extracting(0..<Probe.byteCount), to: peer, over: network)
                }
            }
        }
        // After this many probes the engine gets its turn; the socket stays readable.
        for _ in 0..<16 {
            guard let received = sockets.receive(into: &bytes) else { return nil }
            let count = min(received.byteCount, bytes.count)
            if RecoveryDatagram.kind(of: bytes.span.extracting(0..<count)) == .question {
                guard let size = mailbox?.swap(count, in: &bytes) else { continue }
                sockets.reply(bytes.span.extracting(0..<size), over: received.network)
                continue
            }
            switch Probe.read(bytes.span.extracting(0..<count), &authenticator) {
            case (.question, let number)?:
                Probe.answer.write(number, to: &bytes, &authenticator)
                sockets.reply(bytes.span.extracting(0..<Probe.byteCount), over: received.network)
                knocked()
            case (.news, let row)?: areaNews?.record(row: row)
            default: return received
            }
        }
        return nil
    }
}
