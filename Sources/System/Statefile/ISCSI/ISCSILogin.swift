import LinuxPlatform

/// The initiator name, secrets and session purpose with which this host logs in.
package struct ISCSILogin: Sendable {
    /// The initiator's name, unique in the storage network.
    package var initiatorName: String
    /// The secrets, where the target asks for them.
    package var secrets: CHAPSecrets?
    /// Identifies the session's user; nil for a session that no later run takes over.
    package var purpose: UInt16?

    /// The login of a session that takes over former ones of its `purpose` and portal.
    package init(initiatorName: String, secrets: CHAPSecrets?, purpose: UInt16?) {
        self.initiatorName = initiatorName
        self.secrets = secrets
        self.purpose = purpose
    }

    /// The identifier of the session over `portal`.
    ///
    /// The identifier is the same in every run of this host for a given purpose and portal. A login therefore
    /// ends the former session and its writes in flight (RFC 7143, section 6.3.5, *session reinstatement*).
    /// Other purposes and portals have other identifiers. Their sessions do not end each other, even if the
    /// target puts all its portals in one group.
    func sessionID(portal: SocketAddress) -> ISCSISessionID {
        guard let purpose else {
            return ISCSISessionID(random: UInt32(truncatingIfNeeded: KernelRandom.bits64()), qualifier: 0)
        }
        return ISCSISessionID(random: ISCSISessionID.hash("\(portal)"), qualifier: purpose)
    }
}

/// The initiator's part of a session's name: ISID of the format *random*.
struct ISCSISessionID: Hashable {
    /// 24 bits.
    let random: UInt32
    let qualifier: UInt16

    init(random: UInt32, qualifier: UInt16) {
        self.random = random & 0xFF_FFFF
        self.qualifier = qualifier
    }

    /// The FNV-1a hash, which must stay the same in every version.
    static func hash(_ text: String) -> UInt32 {
        var hash: UInt32 = 2_166_136_261
        for byte in text.utf8 { hash = (hash ^ UInt32(byte)) &* 16_777_619 }
        // Folded to 24 bits.
        return (hash >> 24) ^ (hash & 0xFF_FFFF)
    }
}

/// CHAP credentials, whose secrets are never printed.
package struct CHAPSecrets: Sendable, Equatable, CustomStringConvertible, CustomReflectable {
    /// The user that the target knows this host by.
    package let user: String
    let secret: String
    /// Mutual CHAP: the user that the target answers as, and its secret.
    let target: Pair?

    struct Pair: Sendable, Equatable {
        let user: String
        let secret: String
    }

    /// The name only.
    package var description: String { "CHAP user \(user)" }
    /// An empty mirror, so that a dump shows no secret.
    package var customMirror: Mirror { Mirror(self, children: [:]) }

    /// The shortest secret that RFC 7143 allows without further protection.
    static let leastSecretBytes = 12
    /// The longest secret that every target accepts.
    static let mostSecretBytes = 255

    /// Parses a secrets file.
    ///
    /// Each line is `user`, `secret`, `target-user` or `target-secret`, followed by its value. `#` begins a
    /// comment line.
    ///
    /// `urlUser` is the user that the address names, if any.
    package init(text: String, urlUser: String?, path: String) throws(CHAPFileError) {
        var values: [String: String] = [:]
        for line in text.split(separator: "\n") where !line.isEmpty && !line.hasPrefix("#") {
            let parts = line.split(separator: " ", maxSplits: 1)
            guard parts.count == 2 else {
                throw CHAPFileError(path: path, problem: "has a line without a value")
            }
            guard ["user", "secret", "target-user", "target-secret"].contains(parts[0]) else {
                throw CHAPFileError(
                    path: path,
                    problem: "has a line that begins with none of user, secret, target-user, target-secret"
                )
            }
            values[String(parts[0])] = String(parts[1])
        }
        guard let user = values["user"] ?? urlUser else {
            throw CHAPFileError(path: path, problem: "has no line 'user …', and the address names none")
        }
        if let urlUser, urlUser != user {
            throw CHAPFileError(
                path: path,
                problem: "is for the user \(user), and the address names \(urlUser)"
            )
        }
        guard let secret = values["secret"] else {
            throw CHAPFileError(path: path, problem: "has no line 'secret …'")
        }
        self.user = user
        self.secret = secret
        switch (values["target-user"], values["target-secret"]) {
        case (nil, nil): target = nil
        case (let user?, let secret?): target = Pair(user: user, secret: secret)
        default:
            throw CHAPFileError(
                path: path,
                problem: "has one of target-user and target-secret; mutual CHAP needs both"
            )
        }
        let lengths = CHAPSecrets.leastSecretBytes...CHAPSecrets.mostSecretBytes
        for secret in [secret, target?.secret].compactMap({ $0 }) where !lengths.contains(secret.utf8.count) {
            throw CHAPFileError(
                path: path,
                problem:
                    "has a secret of \(secret.utf8.count) bytes; RFC 7143 wants at least 12, and 255 is the most"
            )
        }
        guard target?.secret != secret else {
            throw CHAPFileError(
                path: path,
                problem: "has the same secret for both directions, which proves nothing"
            )
        }
    }
}

/// What is wrong with a file of secrets.
package struct CHAPFileError: TransportError, Equatable {
    let path: String
    let problem: String

    package init(path: String, problem: String) {
        self.path = path
        self.problem = problem
    }

    /// An operator must fix the file.
    package var sort: TransportErrorSort { .refused }
    package var description: String { "the file of CHAP secrets \(path) \(problem)" }
}
