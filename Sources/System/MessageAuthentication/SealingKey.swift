import ByteFormat
import CCrypto

/// A private X25519 key (RFC 7748), with which a host or a join token opens the pool configuration.
///
/// All functions allocate; they are for ordinary threads.
package struct SealingKey: Sendable {
    private let secret: [UInt8]
    /// The public half, 32 bytes.
    package let publicKey: [UInt8]

    /// The key with these 32 bytes; nil if libcrypto refuses them.
    package init?(_ secret: [UInt8]) {
        // The bytes are copied, the key is freed here, and at most `count` bytes are written.
        guard let key = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nil, secret, secret.count) else {
            return nil
        }
        defer { unsafe EVP_PKEY_free(key) }
        var bytes = [UInt8](repeating: 0, count: 32)
        var count = bytes.count
        guard unsafe EVP_PKEY_get_raw_public_key(key, &bytes, &count) == 1 else { return nil }
        (self.secret, publicKey) = (secret, bytes)
    }

    /// The key that a join token stands for.
    package init?(token: String) { self.init(HMACAuthenticator.hash(Array("holdfast token \(token)".utf8))) }

    /// The name of a public key; it does not reveal the key.
    package static func name(of publicKey: [UInt8]) -> String {
        HexDigits.text(Array(HMACAuthenticator.hash(publicKey).prefix(8)))
    }

    /// Signs `message` for the owner of `other`, or recomputes that owner's signature for this key.
    ///
    /// The signature is the HMAC-SHA256 under the hash of the secret that the two keys share, cut to 96 bits,
    /// in hex digits. Only the two can make it, so each knows that the other did. The result is nil if
    /// `other` is invalid.
    package func signature(of message: [UInt8], sharedWith other: [UInt8]) -> String? {
        guard let shared = secret(sharedWith: other),
            let key = PoolKey(HMACAuthenticator.hash(Array("holdfast signature".utf8) + shared))
        else { return nil }
        var authenticator = HMACAuthenticator(current: key)
        let code = authenticator.code(of: message.span)
        return HexDigits.text((0..<12).map { code[$0] })
    }

    /// 128 bits of the hash of a public key, in hex digits; a token names its maker by it.
    package static func fingerprint(of publicKey: [UInt8]) -> String {
        HexDigits.text(Array(HMACAuthenticator.hash(publicKey).prefix(16)))
    }

    /// The secret that this key shares with the owner of `other`.
    fileprivate func secret(sharedWith other: [UInt8]) -> [UInt8]? {
        // The bytes are copied, every object is freed here, and at most `count` bytes are written.
        let own = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nil, secret, secret.count)
        let peer = unsafe EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nil, other, other.count)
        let context = unsafe own == nil ? nil : EVP_PKEY_CTX_new(own, nil)
        defer {
            unsafe EVP_PKEY_CTX_free(context)
            unsafe EVP_PKEY_free(peer)
            unsafe EVP_PKEY_free(own)
        }
        var shared = [UInt8](repeating: 0, count: 32)
        var count = shared.count
        guard unsafe context != nil, unsafe peer != nil, unsafe EVP_PKEY_derive_init(context) == 1,
            unsafe EVP_PKEY_derive_set_peer(context, peer) == 1,
            unsafe EVP_PKEY_derive(context, &shared, &count) == 1
        else { return nil }
        return shared
    }
}

/// A message that only the owners of certain keys can read.
///
/// The message is encrypted with a random key. That key is encrypted for each reader, with the hash of a
/// secret that the reader shares with a key made for this box. The cipher is ChaCha20-Poly1305 (RFC 8439).
/// Each key encrypts once, so the nonce is zero.
package struct SealedBox: Sendable {
    /// The public key that was made for this box.
    package let sender: [UInt8]
    /// The encrypted key of the message, by `SealingKey.name` of the reader.
    package let readers: [String: [UInt8]]
    package let ciphertext: [UInt8]

    package init(sender: [UInt8], readers: [String: [UInt8]], ciphertext: [UInt8]) {
        (self.sender, self.readers, self.ciphertext) = (sender, readers, ciphertext)
    }

    /// Seals `message` to these public keys; nil if one of them is invalid.
    package init?(_ message: [UInt8], to publicKeys: [[UInt8]]) {
        let key = HexDigits.randomKey()
        guard let own = SealingKey(HexDigits.randomKey()), let ciphertext = Cipher.seal(message, key: key)
        else {
            return nil
        }
        var readers: [String: [UInt8]] = [:]
        for reader in publicKeys {
            guard let shared = own.secret(sharedWith: reader),
                let wrapped = Cipher.seal(key, key: HMACAuthenticator.hash(shared + own.publicKey + reader))
            else { return nil }
            readers[SealingKey.name(of: reader)] = wrapped
        }
        self.init(sender: own.publicKey, readers: readers, ciphertext: ciphertext)
    }

    /// The message; nil if it is not sealed to `reader`, or was changed.
    package func open(with reader: SealingKey) -> [UInt8]? {
        guard let wrapped = readers[SealingKey.name(of: reader.publicKey)],
            let shared = reader.secret(sharedWith: sender),
            let key = Cipher.open(wrapped, key: HMACAuthenticator.hash(shared + sender + reader.publicKey))
        else { return nil }
        return Cipher.open(ciphertext, key: key)
    }
}

/// ChaCha20-Poly1305 for keys that are used once; the tag follows the ciphertext.
private enum Cipher {
    private static let tagBytes = 16

    static func seal(_ message: [UInt8], key: [UInt8]) -> [UInt8]? {
        var tag = [UInt8](repeating: 0, count: tagBytes)
        return run(message, key: key, tag: &tag, encrypts: true).map { $0 + tag }
    }

    static func open(_ sealed: [UInt8], key: [UInt8]) -> [UInt8]? {
        guard sealed.count >= tagBytes else { return nil }
        var tag = Array(sealed.suffix(tagBytes))
        return run(sealed.dropLast(tagBytes), key: key, tag: &tag, encrypts: false)
    }

    private static func run(_ input: [UInt8], key: [UInt8], tag: inout [UInt8], encrypts: Bool) -> [UInt8]? {
        // The key has 32 bytes, the nonce 12 and the tag 16. A stream cipher writes as much as it reads, and
        // nothing at the end. The context is freed here.
        guard key.count == 32, let context = unsafe EVP_CIPHER_CTX_new() else { return nil }
        defer { unsafe EVP_CIPHER_CTX_free(context) }
        let nonce = [UInt8](repeating: 0, count: 12)
        var output = [UInt8](repeating: 0, count: input.count)
        var end = [UInt8](repeating: 0, count: 64)
        var count: Int32 = 0
        guard
            unsafe EVP_CipherInit_ex(context, EVP_chacha20_poly1305(), nil, key, nonce, encrypts ? 1 : 0)
                == 1,
            unsafe EVP_CipherUpdate(context, &output, &count, input, Int32(input.count)) == 1,
            unsafe encrypts
                || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(tagBytes), &tag) == 1,
            unsafe EVP_CipherFinal_ex(context, &end, &count) == 1,
            unsafe !encrypts
                || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, Int32(tagBytes), &tag) == 1
        else { return nil }
        return output
    }
}
