package import LinuxPlatform

/// Where this host followed its pool's statefile to, kept in its state directory until the configuration
/// says the same (docs/decisions/0055).
///
/// The former place says it as well, but that may be gone by then: storage that is given up is the usual
/// reason for a move.
package struct CurrentStatefile: Equatable, Sendable {
    /// What the configuration named when the host followed; where it names another place, that counts.
    package var configured: String
    /// Where the statefile is.
    package var address: StatefileAddress
    /// When the host followed, by its clock; for people only.
    package var sinceUnixSeconds: Int64

    /// The statefile at `address`, in place of the one that is `configured`.
    package init(configured: String, address: StatefileAddress, sinceUnixSeconds: Int64) {
        (self.configured, self.address, self.sinceUnixSeconds) = (configured, address, sinceUnixSeconds)
    }

    private static func file(in directory: String) -> OwnFile {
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

    /// Keeps it; on the disk when this returns.
    package func write(in directory: String) throws(OwnFileError) {
        try CurrentStatefile.file(in: directory).write([
            ("configured", configured), ("address", "\(address)"), ("since", "\(sinceUnixSeconds)"),
        ])
    }
}
