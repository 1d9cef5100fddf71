/// The NFSv4.1 requests that make a server drop everything that a client holds (RFC 8881, 18.35 and 18.36).
///
/// The requests say what the client would say after a reboot: its name with a new verifier. The server drops
/// the old state when CREATE_SESSION confirms that. The last two requests remove the new, empty client again.
///
/// This type only makes and reads bytes. libnfs speaks NFSv4.0, where servers refuse this.
package struct NFSTakeOver: Sendable {
    /// The operations, by their numbers on the wire.
    package enum Step: UInt32, Sendable {
        case exchangeID = 42
        case createSession = 43
        case destroySession = 44
        case destroyClientID = 57
    }

    /// Why a reply ends the take-over.
    package struct Failure: Error, Equatable, Sendable, CustomStringConvertible {
        package let description: String

        package init(_ description: String) { self.description = description }
    }

    /// The next request; nil when all are answered.
    package private(set) var step: Step? = .exchangeID
    private let client: String
    private let minorVersion: UInt32
    private let verifier: UInt64
    /// The client id and the sequence number, as the server sent them.
    private var grant: [UInt32] = []
    private var session: [UInt32] = []

    /// `verifier` must be new for each take-over.
    package init(client: String, minorVersion: UInt32, verifier: UInt64) {
        self.client = client
        self.minorVersion = minorVersion
        self.verifier = verifier
    }

    /// Whether the server has dropped the old client.
    package var hasReleased: Bool { !session.isEmpty }

    /// The request for `step`, with its record mark for TCP.
    package func request(_ step: Step) -> [UInt8] {
        // AUTH_SYS as root, like the kernel's own requests about its lease: stamp, name, user, group, groups.
        let credentials = [0] + XDR.words("holdfast") + [0, 0, 0]
        // A call of RPC version 2 to COMPOUND of NFS version 4.
        var words: [UInt32] = [transaction(step), 0, 2, 100_003, 4, 1]
        words += [1, UInt32(credentials.count * 4)] + credentials
        // No RPC verifier, no tag, one operation.
        words += [0, 0, 0, minorVersion, 1, step.rawValue]
        words += arguments(step)
        return XDR.record(words)
    }

    private func transaction(_ step: Step) -> UInt32 { UInt32(truncatingIfNeeded: verifier) &+ step.rawValue }

    private func arguments(_ step: Step) -> [UInt32] {
        switch step {
        case .exchangeID:
            // Then no flags, no state protection, no implementation id.
            let halves = [UInt32(verifier >> 32), UInt32(truncatingIfNeeded: verifier)]
            return halves + XDR.words(client) + [0, 0, 0]
        case .createSession:
            // Padding, largest request, reply and cached reply, operations, slots, no RDMA.
            let channel: [UInt32] = [0, 65536, 65536, 4096, 8, 1, 0]
            // No flags, both channels, then a callback program with AUTH_NONE that is never called.
            let callback: [UInt32] = [0x4000_0000, 1, 0]
            return [grant, [0], channel, channel, callback].flatMap { $0 }
        case .destroySession: return session
        case .destroyClientID: return Array(grant.prefix(2))
        }
    }

    /// Whether `bytes` hold the first record of a reply, or so much that it cannot be one of these replies.
    package static func isWhole(_ bytes: [UInt8]) -> Bool {
        guard let mark = XDR.words(bytes.prefix(4)).first else { return false }
        return bytes.count - 4 >= min(Int(mark & 0x7FFF_FFFF), 8192)
    }

    /// Reads the reply to `step`, and moves on to the next step.
    package mutating func advance(_ reply: [UInt8]) throws(Failure) {
        guard let step else { return }
        var rest = XDR.words(reply.dropFirst(4))[...]
        func next(_ count: Int) throws(Failure) -> [UInt32] {
            guard count <= rest.count else { throw Failure("the reply to \(step) is too short") }
            defer { rest = rest.dropFirst(count) }
            return Array(rest.prefix(count))
        }
        func skipText() throws(Failure) { _ = try next((Int(try next(1)[0]) + 3) / 4) }
        guard try next(2) == [transaction(step), 1] else { throw Failure("the reply is not for \(step)") }
        guard try next(2)[0] == 0 else { throw Failure("the server denies access with AUTH_SYS") }
        try skipText()
        guard try next(1) == [0] else { throw Failure("the server does not serve NFSv4 on this port") }
        let status = try next(1)[0]
        guard status == 0 else {
            throw Failure("the server answers \(step) with \(NFSTakeOver.name(status))")
        }
        try skipText()
        guard try next(3) == [1, step.rawValue, 0] else { throw Failure("the reply is not for \(step)") }
        switch step {
        case .exchangeID:
            grant = try next(3)
            self.step = .createSession
        case .createSession:
            session = try next(4)
            self.step = .destroySession
        case .destroySession: self.step = .destroyClientID
        case .destroyClientID: self.step = nil
        }
    }

    private static func name(_ status: UInt32) -> String {
        let names: [UInt32: String] = [
            1: "PERM", 13: "ACCESS", 10008: "DELAY", 10017: "CLID_INUSE", 10021: "MINOR_VERS_MISMATCH",
        ]
        return names[status].map { "NFS4ERR_\($0)" } ?? "the status \(status)"
    }
}
