/// What the pool knows of a join token; the token itself is stored nowhere.
package struct JoinToken: Codable, Hashable, Sendable {
    /// The public key that is derived from the token, in hex digits.
    package var publicKey: String
    /// The end of the token's validity, in seconds since 1970.
    package var expiresAt: Int64
    /// How many hosts may use the token; nil for any number.
    package var limit: Int?
    /// The names of the hosts that have used it.
    package var usedBy: [String] = []
    /// The machine-id hashes of those hosts.
    package var usedOn: [UInt64] = []
    package var isRevoked = false

    package init(publicKey: String, expiresAt: Int64, limit: Int?) {
        (self.publicKey, self.expiresAt, self.limit) = (publicKey, expiresAt, limit)
    }

    /// The name by which operators refer to the token.
    package var id: String { String(publicKey.prefix(8)) }

    /// Whether a token can be used.
    package enum State: String, Codable, Sendable, CaseIterable {
        case open
        case expired
        case used
        case revoked

        /// Why a host cannot join with a token in this state, and what to do.
        package var obstacle: String? {
            let remedy = "; make a new one with 'holdfast pool tokens new' on a host of the pool"
            return switch self {
            case .open: nil
            case .expired: "the token has expired" + remedy
            case .used: "the token is used up" + remedy
            case .revoked: "the token was revoked" + remedy
            }
        }
    }

    /// The token's state at `now`, in seconds since 1970.
    package func state(at now: Int64) -> State {
        if isRevoked { return .revoked }
        if let limit, usedBy.count >= limit { return .used }
        return now < expiresAt ? .open : .expired
    }
}

/// A host's request to be added to the pool.
package struct JoinRequest: Codable, Equatable, Sendable {
    /// The host; the pool chooses its row.
    package var host: PoolHost
    /// The host's boot id, as a UUID.
    package var boot: String
    /// The host's address on each network, by the network's name.
    package var addresses: [String: String]
    /// The public key of its token.
    package var token: String
    /// The host takes the place of the host that has its name.
    package var replaces: Bool
    /// The newest feature level that the host supports; nil if it does not say.
    package var featureLevel: UInt16?

    package init(host: PoolHost, boot: String, addresses: [String: String], token: String, replaces: Bool) {
        (self.host, self.boot, self.addresses) = (host, boot, addresses)
        (self.token, self.replaces) = (token, replaces)
    }
}
