public import ByteFormat
public import PoolModel

/// Recognises the console lines that a peer's kernel sends when it panics ([FAULT-10]).
///
/// A kernel cannot sign its lines, so their source port is the secret. The pool key gives another port for
/// each daemon run and receiver. Only the first line in a run's name is checked: a forger gets one guess, and
/// a recorded line cannot be used again. Nothing here blocks or allocates.
public struct PanicGate: BitwiseCopyable, Sendable {
    /// The verdict on one line.
    public enum Verdict: BitwiseCopyable, Equatable, Sendable {
        /// The first line of that run, from the right port.
        case notice
        /// A further line from the right port; it is no news.
        case repeated
        /// The line comes from another port.
        case wrongPort
    }

    private struct Run: BitwiseCopyable, Sendable {
        var nonce = RunNonce.none
        var port: UInt16 = 0
    }

    private static let magic: UInt32 = 0x6E70_4648
    private let own: HostIndex
    private var checked = PerHost(repeating: Run())

    /// The gate of host `own`.
    public init(own: HostIndex) { self.own = own }

    /// The port, from 1024 up, from which the kernel below `run` of `sender` speaks to `receiver`.
    public static func port<Authenticator: MessageAuthenticator & ~Copyable>(
        of run: RunNonce,
        from sender: HostIndex,
        to receiver: HostIndex,
        authenticator: inout Authenticator
    ) -> UInt16 {
        var message = InlineArray<14, UInt8>(repeating: 0)
        var bytes = message.mutableSpan
        var writer = ByteWriter()
        writer.write(magic, to: &bytes)
        writer.write(run.rawValue, to: &bytes)
        writer.write(sender.rawValue, to: &bytes)
        writer.write(receiver.rawValue, to: &bytes)
        return UInt16(1024 + authenticator.code(of: bytes.span)[word: 0] % 64512)
    }

    /// Whether a datagram may be a console line: it ends with a newline, and has none of Holdfast's marks.
    public static func isLine(_ datagram: Span<UInt8>) -> Bool {
        guard datagram.count >= 2, datagram[datagram.count - 1] == UInt8(ascii: "\n") else { return false }
        return datagram[0] != UInt8(ascii: "H") || datagram[1] != UInt8(ascii: "F")
    }

    /// Judges a line that came from `port` at the address of `sender`, whose newest known run is `run`.
    public mutating func admit<Authenticator: MessageAuthenticator & ~Copyable>(
        from sender: HostIndex,
        port: UInt16,
        run: RunNonce,
        authenticator: inout Authenticator
    ) -> Verdict {
        guard run != .none else { return .wrongPort }
        guard checked[sender].nonce != run else {
            return checked[sender].port == port ? .repeated : .wrongPort
        }
        let expected = PanicGate.port(of: run, from: sender, to: own, authenticator: &authenticator)
        checked[sender] = Run(nonce: run, port: expected)
        return expected == port ? .notice : .wrongPort
    }
}
