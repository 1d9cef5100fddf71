import ByteFormat
import Control
import HeartbeatWire
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel

@testable import Config
@testable import StatefileLayout

// What the daemon reads from the network and from the statefile.
extension FuzzTarget {
    private static let generation = PoolGeneration(7)
    private static let heartbeats = HeartbeatCodec(generation: generation, hostCount: 3)
    private static let view = View.first(configuration: 5, vacant: HostSet(HostIndex(2)))
    private static let geometry = try? StatefileGeometry(
        deviceBytes: 16 << 20,
        hostCount: 3,
        blockBytes: 4096,
        hasConfiguration: true
    )
    private static let hostKey = SealingKey(token: "host")
    private static let keys = KeySet(current: [UInt8](repeating: 1, count: 32), previous: nil)

    private static var pool: PoolConfiguration {
        let founder = PoolHost(
            row: 0,
            name: "lab1",
            publicKey: HexDigits.text(hostKey?.publicKey ?? []),
            machine: 1
        )
        let settings = PoolSettings(networks: [.init(name: "net1", addresses: ["lab1": "10.0.0.1"])])
        return PoolConfiguration(id: 5, settings: settings, hostCapacity: 3, founder: founder, key: "00")
    }

    private static let order = RecoveryOrder(count: 1, attempt: 9, address: "/dev/sdb")

    static let datagrams = FuzzTarget(description: "datagrams") {
        var heartbeat = Heartbeat(
            sender: HostIndex(1),
            incarnation: Incarnation(number: IncarnationNumber(3), boot: BootID(1), nonce: RunNonce(2))
        )
        (heartbeat.view, heartbeat.sequence) = (view, 1)
        var (authenticator, count) = (TrustingAuthenticator(), 0)
        let datagram = bytes(heartbeats.largestBytes) {
            count = heartbeats.encode(heartbeat, into: &$0, authenticator: &authenticator)
        }
        var answer = RecoveryAnswer()
        answer.numbers = [1]
        let question = hostKey.map {
            RecoveryDatagram.encode(.question, .order(order), from: pool.hosts[0].identity, HostKeys($0))
        }
        return [Array(datagram.prefix(count)), question ?? [], try answer.jsonBytes()]
    } run: { input in
        if let keys {
            var authenticator = HMACAuthenticator(following: LiveValue(keys))
            _ = Probe.read(input.span, &authenticator)
        }
        if let answer = try? RecoveryAnswer(jsonBytes: input) {
            let entry = ChangeEntry(epoch: 0, ticket: "", text: "", by: "", at: 0)
            _ = RecoveryRule.order(following: answer, pool, StatefileMemory())
            _ = RecoveryRule.refusal([0: answer], off: [], pool)
            _ = RecoveryRule.outcome(of: order, [0: answer], off: [], pool, entry: entry)
            return true
        }
        var verifier = HeartbeatVerifier(codec: heartbeats, own: HostIndex(0), nonce: RunNonce(1))
        var heartbeat = Heartbeat(
            sender: HostIndex(0),
            incarnation: Incarnation(number: .none, boot: BootID(0), nonce: RunNonce(0))
        )
        var authenticator = TrustingAuthenticator()
        return verifier.admit(input.span, from: HostIndex(1), into: &heartbeat, authenticator: &authenticator)
            == .accepted
            || RecoveryDatagram.decode(input, in: pool) != nil
    }

    static let statefile = FuzzTarget(description: "statefile") {
        guard let geometry else { return [] }
        let header = try StatefileHeader(
            generation: generation,
            hostNames: ["", "", ""],
            largestD: .seconds(30),
            timing: .standard,
            createdAtUnixSeconds: 1,
            geometry: geometry
        )
        let (codec, host) = (header.codec, HostIndex(0))
        var ballot = BallotRecord(formattedFor: host)
        ballot.decided = view
        var signer = TrustingAuthenticator()
        return [
            bytes(geometry.headerBytes) {
                HeaderFormat.encode(header, state: .ready, into: &$0, authenticator: &signer)
            },
            bytes(geometry.slotBytes) {
                codec.encode(Slot(emptyFor: host), into: &$0, authenticator: &signer)
            },
            bytes(geometry.ballotBytes) {
                codec.encode(ballot, subBlock: 0, into: &$0, authenticator: &signer)
            },
            bytes(4096) { codec.encode(parcel: [1, 2], of: host, .note, into: &$0, authenticator: &signer) },
            bytes(4096) { codec.encodeEmptyPoolRecord(of: host, copy: 0, into: &$0, authenticator: &signer) },
        ].map { Array($0.prefix(StatefileCodec.length(of: $0.span))) }
    } run: { input in
        guard let geometry else { return false }
        let (codec, host) = (StatefileCodec(geometry: geometry, generation: generation), HostIndex(0))
        let (first, block) = (record(input, in: 8192), record(input, in: 4096))
        let (slotBytes, ballotBytes) = (
            record(input, in: geometry.slotBytes), record(input, in: geometry.ballotBytes)
        )
        var (slot, ballot, reader) = (
            Slot(emptyFor: host), BallotRecord(formattedFor: host), TrustingAuthenticator()
        )
        _ = (StatefileRecognition.recognise(input.span), StatefileRecognition.isWipedStatefile(first.span))
        _ = (
            codec.glance(atBallot: ballotBytes.span, of: host, subBlock: 0),
            codec.glance(atPoolRecord: block.span, of: host, copy: 0)
        )
        if case .valid = codec.decodePoolRecord(block.span, of: host, copy: 0, authenticator: &reader) {
            return true
        }
        if codec.decodeSlot(slotBytes.span, of: host, into: &slot, authenticator: &reader) == nil {
            return slotBytes[codec.appendix(of: slotBytes.span)].count <= geometry.slotBytes
        }
        return (try? StatefileHeader.read(first.span, deviceBytes: 16 << 20, authenticator: &reader).hostList)
            != nil
            || codec.decodeBallot(
                ballotBytes.span,
                of: host,
                subBlock: 0,
                into: &ballot,
                authenticator: &reader
            ) == nil
            || codec.decodeParcel(block.span, of: host, .note, authenticator: &reader) != nil
    }

    /// The input in a block of `size` bytes, with the checksum that no fuzzer would find.
    private static func record(_ input: [UInt8], in size: Int) -> [UInt8] {
        var block = Array(input.prefix(size)) + [UInt8](repeating: 0, count: max(0, size - input.count))
        let length = StatefileCodec.length(of: block.span)
        guard length >= RecordEnvelope.overhead else { return block }
        let sum = CRC32C.checksum(of: block.span.extracting(0..<length - 4))
        for index in 0..<4 { block[length - 4 + index] = UInt8(truncatingIfNeeded: sum >> (8 * index)) }
        return block
    }

    static let configuration = FuzzTarget(description: "configuration") {
        var note = ChangeNote()
        let request = JoinRequest(
            host: pool.hosts[0],
            boot: "b",
            addresses: [:],
            token: "00",
            replaces: false
        )
        (note.join, note.signature) = (ChangeRequest(.join(request), ticket: "t", by: "", text: ""), "00")
        return [
            hostKey.flatMap { SealedConfiguration(pool, now: 0, signer: HostKeys($0)) }?.bytes ?? [],
            pool.json,
            try note.jsonBytes(),
        ]
    } run: { input in
        guard let hostKey else { return false }
        if let found = PoolConfiguration(json: input) {
            _ = (found.vacant, found.summary, found.joinRows, found.openTokens(at: 0), KeySet(found.keys))
            _ = found.nextStep { [] }
            return true
        }
        if let note = try? ChangeNote(jsonBytes: input) {
            _ = note.isSigned
            if let join = note.join {
                _ = try? ChangeRule.apply(join, to: pool, signs: HostSigns(), newKey: "", now: 0)
            }
            return true
        }
        let opened = SealedConfiguration(bytes: input)?.open(with: [hostKey], isDecided: true) { _ in true }
        if case .found = opened { return true }
        return false
    }
}
