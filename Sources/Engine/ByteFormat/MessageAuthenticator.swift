/// A 32-byte message authentication code, which proves that a holder of the pool key made the message.
public struct MessageCode: BitwiseCopyable, Sendable {
    /// How many bytes a code has.
    public static let byteCount = 32
    /// The size of a code in words of eight bytes.
    public static let wordCount = 4
    private var words: InlineArray<4, UInt64>

    /// All zeros.
    public init() { words = InlineArray(repeating: 0) }

    /// The byte at `index`.
    public subscript(index: Int) -> UInt8 {
        get { UInt8(truncatingIfNeeded: words[index / 8] >> UInt64(index % 8 * 8)) }
        set {
            let shift = UInt64(index % 8 * 8)
            words[index / 8] = words[index / 8] & ~(0xFF << shift) | UInt64(newValue) << shift
        }
    }

    /// Eight bytes from 8 x `index` on, low byte first.
    public subscript(word index: Int) -> UInt64 {
        get { words[index] }
        set { words[index] = newValue }
    }

    /// Whether both codes are the same, in a time that does not depend on where they differ.
    public func isEqualInConstantTime(to other: MessageCode) -> Bool {
        var difference: UInt64 = 0
        for index in 0..<MessageCode.wordCount { difference |= words[index] ^ other.words[index] }
        return difference == 0
    }
}

/// Which of the pool's keys made a code.
public enum AuthenticationKey: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// The key that this host signs with.
    case current = 0
    /// The other key that is valid while the pool's key is rotated.
    case previous = 1
}

/// Makes and checks message codes with the pool key: HMAC-SHA256 in the product.
///
/// The type is not copyable and all methods mutate, so two threads never share a context. No call blocks, and
/// none allocates after initialisation.
public protocol MessageAuthenticator: ~Copyable, Sendable {
    /// The code of `message` under the current key.
    mutating func code(of message: Span<UInt8>) -> MessageCode
    /// The key that produces `code` for `message`, or nil.
    ///
    /// The comparison takes constant time.
    mutating func key(making code: MessageCode, of message: Span<UInt8>) -> AuthenticationKey?
}
