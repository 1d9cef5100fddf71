public import ByteFormat

/// A message authentication code for tests: keyed, order-dependent and fast, but not secure.
public struct SumAuthenticator: MessageAuthenticator {
    private let key: UInt64
    private let previous: UInt64?
    private let kept: Set<UInt64>

    /// Creates an authenticator that signs with `key` and also accepts `previous`.
    ///
    /// It accepts the messages whose fingerprints are in `kept` under any key.
    public init(key: UInt64, previous: UInt64? = nil, kept: Set<UInt64> = []) {
        self.kept = kept
        self.key = key
        self.previous = previous
    }

    /// The code of `message`.
    public mutating func code(of message: Span<UInt8>) -> MessageCode {
        SumAuthenticator.code(of: message, key: key)
    }

    /// Returns the key that produced `code`, if any.
    public mutating func key(making code: MessageCode, of message: Span<UInt8>) -> AuthenticationKey? {
        if SumAuthenticator.code(of: message, key: key).isEqualInConstantTime(to: code) { return .current }
        if !kept.isEmpty, kept.contains(Fingerprint.of(message)) { return .previous }
        guard let previous else { return nil }
        let other = SumAuthenticator.code(of: message, key: previous)
        return other.isEqualInConstantTime(to: code) ? .previous : nil
    }

    private static func code(of message: Span<UInt8>, key: UInt64) -> MessageCode {
        var state = key ^ 0x9E37_79B9_7F4A_7C15 ^ UInt64(message.count)
        var index = 0
        // Four lanes, so that no step waits for the one before it.
        var (second, third, fourth) = (state &+ 1, state &+ 2, state &+ 3)
        while message.count - index >= 32 {
            state = mixed(state, message.number(at: index, as: UInt64.self))
            second = mixed(second, message.number(at: index + 8, as: UInt64.self))
            third = mixed(third, message.number(at: index + 16, as: UInt64.self))
            fourth = mixed(fourth, message.number(at: index + 24, as: UInt64.self))
            index += 32
        }
        state = mixed(mixed(mixed(state, second), third), fourth)
        while message.count - index >= 8 {
            state = mixed(state, message.number(at: index, as: UInt64.self))
            index += 8
        }
        while index < message.count {
            state = mixed(state, UInt64(message[index]))
            index += 1
        }
        var code = MessageCode()
        for index in 0..<MessageCode.wordCount {
            state = mixed(state, UInt64(index * 8))
            code[word: index] = state
        }
        return code
    }

    private static func mixed(_ state: UInt64, _ word: UInt64) -> UInt64 {
        let product = (state ^ word) &* 0x9FB2_1C65_1E98_DF25
        return product ^ product >> 32
    }
}
