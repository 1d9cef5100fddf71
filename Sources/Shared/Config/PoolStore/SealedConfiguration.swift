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
        /// The public key of the host that wrote it; nil from a version that did not sign.
        var signer: String?
        /// The writer's signature for each reader, by the name of the reader's key ([CONF-7]).
        var signatures: [String: String]?
    }

    let heading: Heading
    private let ciphertext: [UInt8]

    /// Seals a decided configuration to its hosts and to the tokens that are open at `now`, and signs it.
    ///
    /// With nil it seals a proposal, which no token opens.
    init?(_ configuration: PoolConfiguration, now: Int64?, signer: SealingKey) {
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
        let signed = SealedConfiguration.signed(
            configuration.json,
            by: signer.publicKey,
            isDecided: now != nil
        )
        var signatures: [String: String] = [:]
        for key in keys {
            signatures[SealingKey.name(of: key)] = signer.signature(of: signed, sharedWith: key)
        }
        heading = Heading(
            epoch: configuration.epoch,
            sender: HexDigits.text(box.sender),
            readers: box.readers.mapValues(HexDigits.text),
            closed: closed,
            signer: HexDigits.text(signer.publicKey),
            signatures: signatures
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

    /// What a signature covers; a proposal that was refused must not pass for a decision.
    private static func signed(_ json: [UInt8], by signer: [UInt8], isDecided: Bool) -> [UInt8] {
        Array((isDecided ? "decided " : "proposed").utf8) + signer + json
    }

    /// Opens the configuration; returns nil unless a host whose public key `isTrusted` accepts has signed it.
    func open(with key: SealingKey, isDecided: Bool, signedBy isTrusted: (String) -> Bool) -> Fetched? {
        let name = SealingKey.name(of: key.publicKey)
        guard let wrapped = heading.readers[name] else { return .excluded(epoch: heading.epoch) }
        let box = SealedBox(
            sender: HexDigits.bytes(heading.sender) ?? [],
            readers: [name: HexDigits.bytes(wrapped) ?? []],
            ciphertext: ciphertext
        )
        guard let json = box.open(with: key) else { return .nothing }
        guard let signer = heading.signer.flatMap({ isTrusted($0) ? HexDigits.bytes($0) : nil }),
            let signature = heading.signatures?[name],
            signature
                == key.signature(
                    of: SealedConfiguration.signed(json, by: signer, isDecided: isDecided),
                    sharedWith: signer
                )
        else { return nil }
        return PoolConfiguration(json: json).map { .found($0) } ?? .nothing
    }
}
