package import LinuxPlatform
package import MessageAuthentication

/// The pool's keys and hosts as this process holds them; both may change while it runs.
package struct RecordKeys: Sendable {
    /// The keys to write and read with.
    let live: LiveValue<KeySet>
    /// Brings the keys up to date, and returns the host names by row; nil if the header has them.
    let refresh: @Sendable () -> [String]?

    package init(_ live: LiveValue<KeySet>, refresh: @escaping @Sendable () -> [String]?) {
        (self.live, self.refresh) = (live, refresh)
    }

    /// Creates keys that never change; nil if one is not 32 bytes long.
    package init?(current: [UInt8], previous: [UInt8]?) {
        guard let keys = KeySet(current: current, previous: previous) else { return nil }
        self.init(LiveValue(keys)) { nil }
    }
}
