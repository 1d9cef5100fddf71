/// A control socket command: a request type with its own name and reply type.
///
/// On the wire a request is one line of JSON with the command's name and fields:
/// `{"id":1,"command":"fence","host":"lab2"}`. The daemon's commands are in `DaemonCommands.swift`; the
/// manager has its own.
package protocol AdminCommand: Codable, Sendable {
    /// What a successful call gives back.
    associatedtype Reply: Codable & Sendable
    /// The word on the wire: `fence`, `vm-list`.
    static var name: String { get }
}

/// A command that changes nothing and reveals no secret, so the read-only group may send it.
package protocol AdminQuestion: AdminCommand {}

/// A command that the daemon answers with one sentence.
package protocol DaemonOrder: AdminCommand where Reply == Accepted {}

/// A reply that only confirms that the command was accepted.
package struct Accepted: Codable, Sendable, Equatable {
    /// What happens now, as a sentence for the operator.
    package var message: String

    package init(message: String) { self.message = message }
}

/// The client, as the kernel identifies it (SO_PEERCRED).
package struct AdminPeer: Sendable, Equatable {
    /// The client's process id.
    package var processID: Int32
    /// The client's user id.
    package var userID: UInt32
    /// The user who logged in and started the client, which `sudo` and `su` do not change; nil if nobody did.
    package var loginUserID: UInt32?
    /// The client has read-only access.
    package var mayOnlyAsk: Bool

    package init(processID: Int32, userID: UInt32, mayOnlyAsk: Bool = false) {
        self.processID = processID
        self.userID = userID
        self.mayOnlyAsk = mayOnlyAsk
    }
}

/// The kinds of refusal, as words on the wire; a server may add its own.
package struct AdminErrorCode: RawRepresentable, Codable, Hashable, Sendable {
    package var rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }

    /// The line is not a JSON object with an id and a command, or its fields do not fit the command.
    package static let malformedRequest = AdminErrorCode(rawValue: "malformed-request")
    /// The line exceeds the server's limit.
    package static let tooLarge = AdminErrorCode(rawValue: "too-large")
    /// No such command here.
    package static let unknownCommand = AdminErrorCode(rawValue: "unknown-command")
    /// The caller is neither root nor the daemon's own user.
    package static let forbidden = AdminErrorCode(rawValue: "forbidden")
    /// The daemon cannot answer yet: no statefile, no engine.
    package static let notReady = AdminErrorCode(rawValue: "not-ready")
    /// Guests run on this host.
    package static let guestsRun = AdminErrorCode(rawValue: "guests-run")
    /// This host or pool is not in the state that the request needs.
    package static let wrongPhase = AdminErrorCode(rawValue: "wrong-phase")
    /// No host of that name in the pool's host table.
    package static let unknownHost = AdminErrorCode(rawValue: "unknown-host")
    /// The host is not in the state that the request needs.
    package static let wrongHost = AdminErrorCode(rawValue: "wrong-host")
    /// `permit-start`: no guest may be started now.
    package static let notPermitted = AdminErrorCode(rawValue: "not-permitted")
    /// The request needs a confirmation that was not given.
    package static let notConfirmed = AdminErrorCode(rawValue: "not-confirmed")
    /// The responsible component did not answer in time.
    package static let timedOut = AdminErrorCode(rawValue: "timed-out")
    /// Something that only a bug or a broken machine can cause.
    package static let failed = AdminErrorCode(rawValue: "failed")
}

/// A refusal: what kind, and a sentence that a person can act on.
package struct AdminFailure: Error, Codable, Equatable, Sendable, CustomStringConvertible {
    package var code: AdminErrorCode
    /// What happened, to what, and the next step.
    package var message: String

    /// The refusal with this code and sentence.
    package init(_ code: AdminErrorCode, _ message: String) {
        self.code = code
        self.message = message
    }

    package var description: String { message }
}
