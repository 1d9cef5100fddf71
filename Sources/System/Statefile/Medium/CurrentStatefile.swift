package import LinuxPlatform

/// The statefile's address after a move (decision 0180).
///
/// The host keeps it in its state directory until the configuration is updated. The old statefile also holds
/// the address but may be gone, because a move usually retires the old storage.
package struct CurrentStatefile: Equatable, Sendable {
    /// The configured address at the time of the move; if the configuration changes, it overrides this
    /// record.
    package var configured: String
    package var address: StatefileAddress
    /// When the host followed the move, by its wall clock; for display only.
    package var sinceUnixSeconds: Int64

    package init(configured: String, address: StatefileAddress, sinceUnixSeconds: Int64) {
        (self.configured, self.address, self.sinceUnixSeconds) = (configured, address, sinceUnixSeconds)
    }

    package static func file(in directory: String) -> OwnFile {
        OwnFile(directory: directory, name: "statefile", kind: "holdfast-statefile 1")
    }

    /// The record in this state directory; nil when there is none, or it is for another configuration.
    package static func read(
        in directory: String,
        configured: StatefileSource
    ) throws(OwnFileError) -> CurrentStatefile? {
        guard let pairs = try file(in: directory).read(), pairs["configured"] == "\(configured)",
            let text = pairs["address"], let address = try? StatefileAddress(text),
            let since = pairs["since"].flatMap({ Int64($0) })
        else { return nil }
        guard address != configured.address else { return nil }
        return CurrentStatefile(configured: "\(configured)", address: address, sinceUnixSeconds: since)
    }

    /// Writes and syncs the record.
    package func write(in directory: String) throws(OwnFileError) {
        try CurrentStatefile.file(in: directory).write([
            ("configured", configured), ("address", "\(address)"), ("since", "\(sinceUnixSeconds)"),
        ])
    }
}
