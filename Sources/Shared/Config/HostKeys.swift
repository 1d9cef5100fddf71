package import MessageAuthentication
import PoolChange

/// The private keys of this host: the newest one, and those that it has replaced.
///
/// The host signs with all of them, because a host that was off knows only a former one ([CONF-8]). The key
/// file has one key in each line, the newest first.
package struct HostKeys: Sendable {
    /// The key in the first line of the file.
    package let newest: SealingKey
    /// The keys, newest first.
    package let all: [SealingKey]

    package init(_ newest: SealingKey, former: [SealingKey] = []) {
        (self.newest, all) = (newest, [newest] + former)
    }

    /// Reads the key file, which only its owner may read.
    package init(contentsOf path: String) throws(ConfigError) {
        let secrets = try PoolKeys(contentsOf: path, limit: PoolHost.keyLimit).all
        let keys = secrets.compactMap { SealingKey($0) }
        guard keys.count == secrets.count else {
            throw ConfigError(path, "libcrypto does not accept this key")
        }
        self.init(keys[0], former: Array(keys.dropFirst()))
    }

    /// The content of the key file.
    package var text: String { all.map { HexDigits.text($0.secret) }.joined(separator: "\n") }

    /// The public keys in hex digits, newest first.
    package var publicKeys: [String] { all.map { HexDigits.text($0.publicKey) } }

    /// These keys after `key` is made; the one that the pool lists as `inForce` is never dropped.
    package func adding(_ key: SealingKey, inForce: String) -> HostKeys {
        let kept = PoolHost.keptKeys(publicKeys, inForce: inForce)
        return HostKeys(key, former: all.filter { kept.contains(HexDigits.text($0.publicKey)) })
    }
}
