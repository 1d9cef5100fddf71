/// The host settings that the driver receives.
package struct DriverSettings: Sendable {
    /// The present boot; guests of another boot are never adopted.
    package var boot: String
    /// Where the driver's own files about guests are.
    package var directory: String
    /// The cgroup v2 directory below which guests run, which a fence kills; nil for none.
    package var guestCgroup: String?
    /// Memory of this host for guests, in MiB.
    package var totalMiB: Int
    /// Without this digest, hosts compare no secrets.
    package var keyedDigest: KeyedDigest?

    package init(boot: String, directory: String, guestCgroup: String?, totalMiB: Int) {
        self.boot = boot
        self.directory = directory
        self.guestCgroup = guestCgroup
        self.totalMiB = totalMiB
    }

}

/// Gives a mark of the pool's key and a digest of the bytes under that key, with a space between them.
///
/// Nobody can test a guess of the bytes without the key.
package typealias KeyedDigest = @Sendable ([UInt8]) -> String
