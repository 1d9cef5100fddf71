import ByteFormat
package import LinuxPlatform
package import MessageAuthentication

/// The pool's keys and hosts as this process holds them; both may change while it runs.
package struct RecordKeys: Sendable {
    /// The keys to write and read with.
    let live: LiveValue<KeySet>
    /// Brings the keys up to date, and returns the host names by row; nil if the header has them.
    let refresh: @Sendable () -> [String]?

    package init(_ live: LiveValue<KeySet>, refresh: @escaping @Sendable () -> [String]?) {
        self.live = live
        self.refresh = refresh
    }

    /// A `KeyedDigest`; it is too short to pass for a message's authentication code.
    package func digest(of bytes: [UInt8]) -> String {
        var authenticator = HMACAuthenticator(current: live.value.current)
        return [([], 4), (bytes, 8)].map { (bytes: [UInt8], count: Int) in
            let message = Array("holdfast digest ".utf8) + bytes
            let code = authenticator.code(of: message.span)
            return HexDigits.text((0..<count).map { code[$0] })
        }.joined(separator: " ")
    }

    /// Creates keys that never change; nil if one is not 32 bytes long.
    package init?(current: [UInt8], previous: [UInt8]?) {
        guard let keys = KeySet(current: current, previous: previous) else { return nil }
        self.init(LiveValue(keys)) { nil }
    }
}
