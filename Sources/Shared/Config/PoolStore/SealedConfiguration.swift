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
        /// The state of each token when the copy was written, by the name of its key.
        var tokens: [String: JoinToken.State]
        /// The writer's signature under each of its public keys ([CONF-7]).
        var signatures: [String: String] = [:]
    }

    private(set) var heading: Heading
    private let ciphertext: [UInt8]

    /// Seals a decided configuration to its hosts and to the tokens that are open at `now`, and signs it.
    ///
    /// With nil it seals a proposal, which no token opens.
    init?(_ configuration: PoolConfiguration, now: Int64?, signer: HostKeys) {
        let open = now.map { configuration.openTokens(at: $0) } ?? []
        let keys = (configuration.hosts.map(\.publicKey) + open.map(\.publicKey)).map {
            HexDigits.bytes($0) ?? []
        }
        guard let box = SealedBox(configuration.json, to: keys) else { return nil }
        var tokens: [String: JoinToken.State] = [:]
        for token in configuration.tokens { tokens[token.readerName] = now.map(token.state) }
        heading = Heading(
            epoch: configuration.epoch,
            sender: HexDigits.text(box.sender),
            readers: box.readers.mapValues(HexDigits.text),
            tokens: tokens
        )
        ciphertext = box.ciphertext
        let message = signedBytes(isDecided: now != nil)
        for (key, name) in zip(signer.all, signer.publicKeys) {
            guard let signature = key.signature(of: message) else { return nil }
            heading.signatures[name] = HexDigits.text(signature)
        }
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

    /// What a signature covers: all but the wrapped keys of tokens, which `close` may remove.
    ///
    /// A proposal that was refused must not pass for a decision.
    private func signedBytes(isDecided: Bool) -> [UInt8] {
        let hosts = heading.readers.filter { heading.tokens[$0.key] == nil }.map { [$0.key, $0.value] }
        let tokens = heading.tokens.map { [$0.key, $0.value.rawValue] }
        let lists = [hosts, tokens].map { $0.sorted { $0[0] < $1[0] } }
        let covered = [[[isDecided ? "decided" : "proposed", "\(heading.epoch)", heading.sender]]] + lists
        return ((try? covered.jsonBytes()) ?? []) + ciphertext
    }

    /// Takes the wrapped key from each token but those in `open`; returns whether there was one.
    mutating func close(except open: [JoinToken]) -> Bool {
        let closed = Set(heading.tokens.keys).subtracting(open.map(\.readerName))
        return !closed.compactMap { heading.readers.removeValue(forKey: $0) }.isEmpty
    }

    /// Opens the configuration with one of `keys`.
    ///
    /// Returns nil unless a host whose public key `isTrusted` accepts has signed it. Nothing in the heading
    /// is believed before that check.
    func open(with keys: [SealingKey], isDecided: Bool, signedBy isTrusted: (String) -> Bool) -> Fetched? {
        let message = signedBytes(isDecided: isDecided)
        let isSigned = heading.signatures.contains { signer, signature in
            isTrusted(signer) && SealingKey.isValid(HexDigits.bytes(signature) ?? [], of: message, by: signer)
        }
        guard isSigned else { return nil }
        let readers = heading.readers.compactMapValues { HexDigits.bytes($0) }
        let names = keys.map { SealingKey.name(of: $0.publicKey) }
        guard names.contains(where: { readers[$0] != nil || heading.tokens[$0] == .open }) else {
            return .excluded(epoch: heading.epoch)
        }
        let box = SealedBox(
            sender: HexDigits.bytes(heading.sender) ?? [],
            readers: readers,
            ciphertext: ciphertext
        )
        let json = keys.lazy.compactMap(box.open).first
        return json.flatMap(PoolConfiguration.init(json:)).map { .found($0) } ?? .nothing
    }
}

extension JoinToken {
    fileprivate var readerName: String { SealingKey.name(of: HexDigits.bytes(publicKey) ?? []) }
}
