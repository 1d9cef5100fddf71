import ByteFormat

/// A group of our decoders that read bytes from outside (SECURITY.md).
///
/// `make fuzz` feeds them with libFuzzer, and `FuzzReplayTests` with their seeds.
struct FuzzTarget: Sendable, CustomStringConvertible {
    let description: String
    /// Valid inputs, from our own encoders.
    let seeds: @Sendable () throws -> [[UInt8]]
    /// Decodes any bytes without a crash, and returns whether a decoder has accepted them.
    let run: @Sendable ([UInt8]) -> Bool

    static let all: [FuzzTarget] = [.datagrams, .statefile, .record, .configuration, .socket, .images, .nfs]
}

/// Accepts every code, so that the fuzzer gets as far as a sender who has the pool key.
struct TrustingAuthenticator: MessageAuthenticator {
    mutating func code(of message: Span<UInt8>) -> MessageCode { MessageCode() }
    mutating func key(making code: MessageCode, of message: Span<UInt8>) -> AuthenticationKey? { .current }
}

/// `count` bytes, as `fill` leaves them.
func bytes(_ count: Int, _ fill: (inout MutableSpan<UInt8>) throws -> Void) rethrows -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: count)
    var span = bytes.mutableSpan
    try fill(&span)
    return bytes
}
