package import LinuxPlatform
package import PoolModel

/// The operation during which an iSCSI error occurred.
package enum ISCSIStep: Hashable, Sendable, CustomStringConvertible {
    case connecting
    case loggingIn
    /// Querying the unit's identity and size.
    case asking
    case reading
    case writing

    package var description: String {
        switch self {
        case .connecting: "connecting"
        case .loggingIn: "logging in"
        case .asking: "asking the unit for its identity and size"
        case .reading: "reading"
        case .writing: "writing"
        }
    }
}

/// An iSCSI statefile error, with its portal and cause.
package struct ISCSIError: TransportError, Hashable {
    package enum Cause: Hashable, Sendable {
        /// No answer came in time; the session was given up.
        case timedOut(ISCSIStep, after: TimeSpan)
        /// The connection failed, with the library's message.
        case broken(ISCSIStep, words: String)
        /// The target rejected the user or secret, or failed mutual CHAP.
        case authentication
        /// The target knows this host but denies access.
        case notAuthorised
        /// There is no such target for this initiator.
        case noTarget
        /// The target refused the login for another reason.
        case loginRefused(words: String)
        /// The portal sends logins elsewhere.
        case redirected(to: String)
        /// There is no such unit.
        case noUnit
        case notADisk(type: UInt8)
        /// The unit's identity has changed.
        case otherUnit(expected: String, found: String)
        /// The unit has a size that a statefile cannot use.
        case unusableBlocks(blockBytes: Int, blockCount: UInt64)
        case writeProtected
        /// Another initiator has reserved the unit.
        case reserved
        /// The unit answered with an error.
        case check(ISCSIStep, SenseText)
        /// There is no memory for a session.
        case noMemory
    }

    /// Sense data in words.
    package struct SenseText: Hashable, Sendable, CustomStringConvertible {
        package let description: String
        init(_ sense: SenseData) { description = sense.description }
    }

    package let address: ISCSIAddress
    package let portal: SocketAddress
    package let initiatorName: String
    package let cause: Cause

    package var sort: TransportErrorSort {
        switch cause {
        case .timedOut, .broken: .unreachable
        case .authentication, .notAuthorised, .noTarget, .loginRefused, .redirected, .noUnit, .notADisk,
            .otherUnit, .reserved, .writeProtected, .unusableBlocks:
            .refused
        case .check, .noMemory: .failed
        }
    }

    package var description: String { "statefile \(address): portal \(portal): \(what)" }

    private var what: String {
        switch cause {
        case .timedOut(let step, let span):
            "\(step): no answer within \(span)\(ISCSIError.fate(step)); check the cable and switch to it, and the array"
        case .broken(let step, let words):
            "\(step): the connection failed (\(words))\(ISCSIError.fate(step)); check that the target runs"
        case .authentication:
            "the CHAP secrets are wrong on one side, or missing; compare the file of secrets with the target's settings"
        case .notAuthorised:
            "the target does not let \(initiatorName) in; allow this initiator name there"
        case .noTarget:
            "there is no target \(address.target), or none that \(initiatorName) may see; compare the names"
        case .loginRefused(let words):
            "the target refused the login (\(words))"
        case .redirected(let place):
            "it sends logins to \(place); name that portal in the address, for writes in flight must be "
                + "tracked per portal"
        case .noUnit:
            "there is no logical unit \(address.lun); map the statefile's LUN to \(initiatorName) under that number"
        case .notADisk(let type):
            "logical unit \(address.lun) is a device of type \(type) and not a disk"
        case .otherUnit(let expected, let found):
            "logical unit \(address.lun) has changed its identity (was \(expected), is \(found)): it is not used; "
                + "map the right LUN to every portal"
        case .unusableBlocks(let bytes, let count):
            "logical unit \(address.lun) has \(count) blocks of \(bytes) bytes; a statefile needs blocks of 512 or "
                + "4096, of the same size as when it was formatted"
        case .writeProtected:
            "logical unit \(address.lun) is write-protected; map it for writing"
        case .reserved:
            "logical unit \(address.lun) is reserved by another initiator; it must belong to the pool alone"
        case .check(let step, let sense):
            "\(step): the unit answers with an error (\(sense)); look at the array's log"
        case .noMemory:
            "there is no memory for a session"
        }
    }

    private static func fate(_ step: ISCSIStep) -> String {
        step == .writing ? " (it may have been carried out, or may still be)" : ""
    }

    /// Derives the cause of a failed login from the library's message, which ends with the status:
    /// `...(513)`.
    static func loginCause(words: String) -> Cause {
        let digits = words.split(separator: "(").last.map { $0.prefix { $0.isNumber } }
        // Status class and detail of RFC 7143, section 11.13.5.
        switch digits.flatMap({ Int($0) }) {
        case 0x0201: return .authentication
        case 0x0202: return .notAuthorised
        case 0x0203: return .noTarget
        default:
            // There is no status if the initiator itself detects a wrong CHAP response.
            let isCHAP = words.contains("CHAP") || words.contains("uthenticat")
            return isCHAP ? .authentication : .loginRefused(words: words)
        }
    }
}
