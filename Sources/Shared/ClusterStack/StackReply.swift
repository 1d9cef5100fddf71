/// The exit codes of XAPI's cluster-stack interface that Holdfast uses; XAPI fails on an unknown code.
package enum StackCode: UInt8, Sendable {
    case success = 0
    case invalidParameter = 1
    case systemError = 2
    case watchdogError = 4
    case cannotReadConfiguration = 6
    case invalidConfiguration = 7
    case cannotAccessStatefile = 8
    case invalidStatefile = 9
    case otherGeneration = 10
    /// At boot, XAPI takes this for "HA was disabled".
    case invalidPoolState = 11
    case joinTimeout = 12
    case cannotJoin = 13
    /// XAPI takes this for "HA is off on this host", and may detach the statefile.
    case daemonAbsent = 14
    case daemonPresent = 15
    case invalidEnvironment = 16
    case invalidHostState = 17
    case blockedByExclusion = 18
}

/// What a script asks of the daemon; every request can be repeated.
package enum StackRequest: UInt8, CaseIterable, Sendable {
    case join = 1
    case query, propose, disarm, stop, invalidate, restart
}

/// The exit code of a script, and its output.
package struct StackReply: Error, Equatable, Sendable {
    package var code: StackCode
    /// For standard output after a success, else for standard error.
    package var text: String

    package init(_ code: StackCode, _ text: String = "") { (self.code, self.text) = (code, text) }

    /// Ends a message; UTF-8 never contains this byte.
    package static let end: UInt8 = 0xFF

    package var bytes: [UInt8] { [code.rawValue] + text.utf8 + [StackReply.end] }

    /// Nil for a message that is cut short.
    package init?(bytes: [UInt8]) {
        guard bytes.last == StackReply.end, let code = StackCode(rawValue: bytes[0]) else { return nil }
        self.init(code, String(decoding: bytes.dropFirst().dropLast(), as: UTF8.self))
    }
}

extension StackReply {
    package static let poolDisabled = StackReply(.invalidPoolState, "HA was disabled for the pool")
}
