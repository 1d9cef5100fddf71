import ByteFormat
import CCrypto

/// The private key of a host or a join token, with which it opens the pool configuration and signs.
///
/// One secret gives an X25519 key (RFC 7748) and, through its hash, an Ed25519 key (RFC 8032). All functions
/// allocate; they are for ordinary threads.
package struct SealingKey: Sendable {
    /// The size of a signature.
    package static let signatureBytes = 64

    /// The 32 bytes that the key is made from.
    package let secret: [UInt8]
    /// The public X25519 key and then the public Ed25519 key, of 32 bytes each.
    package let publicKey: [UInt8]

    /// The key with these 32 bytes; nil if libcrypto refuses them.
    package init?(_ secret: [UInt8]) {
        guard let sealing = Self.publicKey(EVP_PKEY_X25519, of: secret),
            let signing = Self.publicKey(EVP_PKEY_ED25519, of: Self.signingSecret(secret))
        else { return nil }
        (self.secret, publicKey) = (secret, sealing + signing)
    }

    private static func signingSecret(_ secret: [UInt8]) -> [UInt8] {
        HMACAuthenticator.hash(Array("holdfast signature".utf8) + secret)
    }

    private static func publicKey(_ algorithm: Int32, of secret: [UInt8]) -> [UInt8]? {
        // The bytes are copied, the key is freed here, and at most `count` bytes are written.
        guard let key = unsafe EVP_PKEY_new_raw_private_key(algorithm, nil, secret, secret.count) else {
            return nil
        }
        defer { unsafe EVP_PKEY_free(key) }
        var bytes = [UInt8](repeating: 0, count: 32)
        var count = bytes.count
        return unsafe EVP_PKEY_get_raw_public_key(key, &bytes, &count) == 1 ? bytes : nil
    }

    /// The key that a join token stands for.
    package init?(token: String) { self.init(HMACAuthenticator.hash(Array("holdfast token \(token)".utf8))) }

    /// The name of a public key; it does not reveal the key.
    package static func name(of publicKey: [UInt8]) -> String {
        HexDigits.text(Array(HMACAuthenticator.hash(publicKey).prefix(8)))
    }

    /// The Ed25519 signature of `message`; nil if libcrypto fails.
    package func signature(of message: [UInt8]) -> [UInt8]? {
        let seed = Self.signingSecret(secret)
        // The bytes are copied, every object is freed here, and at most `count` bytes are written.
        let key = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, seed, seed.count)
        let context = unsafe EVP_MD_CTX_new()
        defer {
            unsafe EVP_MD_CTX_free(context)
            unsafe EVP_PKEY_free(key)
        }
        var signature = [UInt8](repeating: 0, count: Self.signatureBytes)
        var count = signature.count
        guard unsafe key != nil, unsafe context != nil,
            unsafe EVP_DigestSignInit(context, nil, nil, nil, key) == 1,
            unsafe EVP_DigestSign(context, &signature, &count, message, message.count) == 1
        else { return nil }
        return signature
    }

    /// Whether the owner of `publicKey`, which is in hex digits, has made this signature of `message`.
    package static func isValid(_ signature: [UInt8], of message: [UInt8], by publicKey: String) -> Bool {
        guard let bytes = HexDigits.bytes(publicKey), bytes.count == 64 else { return false }
        // The bytes are only read, and every object is freed here.
        let key = unsafe EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nil, Array(bytes.suffix(32)), 32)
        let context = unsafe EVP_MD_CTX_new()
        defer {
            unsafe EVP_MD_CTX_free(context)
            unsafe EVP_PKEY_free(key)
        }
        guard unsafe key != nil, unsafe context != nil,
            unsafe EVP_DigestVerifyInit(context, nil, nil, nil, key) == 1
        else { return false }
        return unsafe EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
    }

    /// 128 bits of the hash of a public key, in hex digits; a token names its maker by it.
    package static func fingerprint(of publicKey: [UInt8]) -> String {
        HexDigits.text(Array(HMACAuthenticator.hash(publicKey).prefix(16)))
    }

    /// The secret that this key shares with the owner of `other`.
    fileprivate func secret(sharedWith other: [UInt8]) -> [UInt8]? {
        guard other.count == publicKey.count else { return nil }
        // The bytes are copied, every object is freed here, and at most `count` bytes are written.
        let own = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nil, secret, secret.count)
        let peer = unsafe EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nil, other, 32)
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
