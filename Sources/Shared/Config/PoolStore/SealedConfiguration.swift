import Control
import MessageAuthentication
import PoolChange

/// A pool configuration as it lies on the statefile: one line of JSON, then the ciphertext.
struct SealedConfiguration {
    /// The part that anybody can read.
    struct Heading: Codable {
        var epoch: Int
        var sender: String
        /// The encrypted key of the configuration, by the name of the reader's key.
        var readers: [String: String]
        /// Why a token is not among the readers, by the name of its key.
        var closed: [String: JoinToken.State]
    }

    let heading: Heading
    private let ciphertext: [UInt8]

    /// Seals it to its hosts, and to the tokens that are open at `now`; with nil, to no token.
    init?(_ configuration: PoolConfiguration, now: Int64?) {
        let open = now.map { configuration.openTokens(at: $0) } ?? []
        let keys = (configuration.hosts.map(\.publicKey) + open.map(\.publicKey)).map {
            HexDigits.bytes($0) ?? []
        }
        guard let box = SealedBox(configuration.json, to: keys) else { return nil }
        var closed: [String: JoinToken.State] = [:]
        for token in configuration.tokens where !open.contains(token) {
            closed[SealingKey.name(of: HexDigits.bytes(token.publicKey) ?? [])] = now.map {
                token.state(at: $0)
            }
        }
        heading = Heading(
            epoch: configuration.epoch,
            sender: HexDigits.text(box.sender),
            readers: box.readers.mapValues(HexDigits.text),
            closed: closed
        )
        ciphertext = box.ciphertext
    }

    init?(bytes: [UInt8]) {
        guard let end = bytes.firstIndex(of: UInt8(ascii: "\n")),
            let found = try? Heading(jsonBytes: bytes[..<end])
        else { return nil }
        (heading, ciphertext) = (found, Array(bytes[(end + 1)...]))
    }

    var bytes: [UInt8] {
        ((try? heading.jsonBytes()) ?? []) + [UInt8(ascii: "\n")] + ciphertext
    }

    func open(with key: SealingKey) -> Fetched {
        let name = SealingKey.name(of: key.publicKey)
        guard let wrapped = heading.readers[name] else { return .excluded(epoch: heading.epoch) }
        let box = SealedBox(
            sender: HexDigits.bytes(heading.sender) ?? [],
            readers: [name: HexDigits.bytes(wrapped) ?? []],
            ciphertext: ciphertext
        )
        return box.open(with: key).flatMap { PoolConfiguration(json: $0) }.map { .found($0) } ?? .nothing
    }
}
