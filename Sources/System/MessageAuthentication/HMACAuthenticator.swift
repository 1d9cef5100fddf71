package import ByteFormat
import CCrypto
package import LinuxPlatform

/// HMAC-SHA256 (RFC 2104, FIPS 198-1) with libcrypto's SHA-256, under one key or two.
///
/// The hash states after the inner and outer key blocks are computed once and copied for each message. This
/// saves two compressions and needs no allocation or lock. With OpenSSL 3.0.19 and 1,200 bytes, a code takes
/// 0.63 us. EVP_MAC with a reused context takes 0.71 us and two allocations. That is why the older SHA256_*
/// functions are used (formats.md, section 7). Use one authenticator per thread. No call blocks.
///
/// Key rotation takes three steps, each completed on all hosts before the next. First add the new key as
/// `previous`. Then swap the two keys. Then remove the old key.
@safe
package struct HMACAuthenticator: MessageAuthenticator, ~Copyable {
    private var current: KeyStates
    private var previous: KeyStates?
    private var kept: Set<UInt128> = []
    private var source: LiveValue<KeySet>?
    private var seen = 0

    /// Signs with `current`; checks with `current`, then with `previous` where there is one.
    package init(current: PoolKey, previous: PoolKey? = nil) {
        self.current = KeyStates(current)
        self.previous = previous.map { KeyStates($0) }
    }

    /// Uses the keys of `source`, and follows each change of them.
    package init(following source: LiveValue<KeySet>) {
        let keys = source.value
        self.init(current: keys.current, previous: keys.previous)
        (kept, self.source) = (keys.kept, source)
    }

    private mutating func syncKeys() {
        guard let keys = source?.news(since: &seen) else { return }
        (current, previous, kept) = (KeyStates(keys.current), keys.previous.map { KeyStates($0) }, keys.kept)
    }

    /// The code of `message` under the current key.
    package mutating func code(of message: Span<UInt8>) -> MessageCode {
        syncKeys()
        return current.code(of: message)
    }

    /// The first 128 bits of the SHA-256 of `message`, as `KeySet.kept` lists them.
    package static func digest(of message: Span<UInt8>) -> UInt128 {
        let bytes = KeyStates.hash(message)
        return (0..<16).reduce(0) { $0 << 8 | UInt128(bytes[$1]) }
    }

    /// The SHA-256 of `bytes`.
    static func hash(_ bytes: [UInt8]) -> [UInt8] {
        let digest = KeyStates.hash(bytes.span)
        return digest.indices.map { digest[$0] }
    }

    /// Which key makes `code` from `message`; nil when none does.
    package mutating func key(making code: MessageCode, of message: Span<UInt8>) -> AuthenticationKey? {
        syncKeys()
        if current.code(of: message).isEqualInConstantTime(to: code) { return .current }
        if let previous, previous.code(of: message).isEqualInConstantTime(to: code) { return .previous }
        return !kept.isEmpty && kept.contains(Self.digest(of: message)) ? .previous : nil
    }
}

/// The SHA-256 states that every code of one key starts from.
private struct KeyStates {
    private let inner: SHA256_CTX
    private let outer: SHA256_CTX

    init(_ key: PoolKey) {
        inner = KeyStates.state(key, pad: 0x36)
        outer = KeyStates.state(key, pad: 0x5C)
    }

    private static func state(_ key: PoolKey, pad: UInt8) -> SHA256_CTX {
        var block = InlineArray<64, UInt8>(repeating: pad)
        for index in 0..<PoolKey.byteCount { block[index] = key.bytes[index] ^ pad }
        var state = SHA256_CTX()
        KeyStates.start(&state)
        KeyStates.add(block.span, to: &state)
        return state
    }

    func code(of message: Span<UInt8>) -> MessageCode {
        var state = inner
        KeyStates.add(message, to: &state)
        let digest = KeyStates.finish(&state)
        state = outer
        KeyStates.add(digest.span, to: &state)
        let bytes = KeyStates.finish(&state)
        var code = MessageCode()
        for index in 0..<MessageCode.byteCount { code[index] = bytes[index] }
        return code
    }

    static func hash(_ message: Span<UInt8>) -> InlineArray<32, UInt8> {
        var state = SHA256_CTX()
        start(&state)
        add(message, to: &state)
        return finish(&state)
    }

    /// The corresponding C function is `SHA256_Init`.
    private static func start(_ state: inout SHA256_CTX) {
        // The pointer is valid for the call; the function only writes the fixed-size struct.
        let result = unsafe SHA256_Init(&state)
        precondition(result == 1, "SHA256_Init does not fail")
    }

    /// The corresponding C function is `SHA256_Update`.
    private static func add(_ bytes: Span<UInt8>, to state: inout SHA256_CTX) {
        // Both pointers are valid for the call, which reads `count` bytes; an empty span may have no address,
        // and the function does nothing for a length of 0.
        let result = unsafe bytes.withUnsafeBytes { unsafe SHA256_Update(&state, $0.baseAddress, $0.count) }
        precondition(result == 1, "SHA256_Update does not fail")
    }

    /// The corresponding C function is `SHA256_Final`.
    private static func finish(_ state: inout SHA256_CTX) -> InlineArray<32, UInt8> {
        var digest = InlineArray<32, UInt8>(repeating: 0)
        var span = digest.mutableSpan
        // The function writes exactly 32 bytes, which the span has.
        let result = unsafe span.withUnsafeMutableBytes { bytes in
            unsafe SHA256_Final(bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), &state)
        }
        precondition(result == 1, "SHA256_Final does not fail")
        return digest
    }
}
