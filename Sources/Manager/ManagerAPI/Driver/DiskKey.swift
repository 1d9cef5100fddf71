/// One disk, as the pool tells it from all others.
///
/// A disk on shared storage is known by its name. A local file is known by its host too, and a block
/// device by its WWID or UUID, because equal servers have equal paths.
/// A host that opens a disk also compares identities, to find its other names.
package struct DiskKey: Codable, Hashable, Sendable {
    /// As in `GuestNeeds.disks`.
    package var name: String
    /// The row of the host on which the name is used; nil if it is not known.
    package var host: Int?
    /// What the name leads to on that host; nil if it is not known.
    package var file: DiskHomes.File?

    package init(_ name: String, on host: Int?, file: DiskHomes.File?) {
        self.name = name
        self.host = host
        self.file = file
    }

    /// Whether both are the same disk, or may be.
    ///
    /// A file that is local on only one of the hosts may be exported to the other one.
    package func mayBe(_ other: DiskKey) -> Bool {
        let areLocal = file?.localDevice != nil && other.file?.localDevice != nil
        let areNamed = file?.deviceID != nil && other.file?.deviceID != nil
        return name == other.name
            && (!areLocal && !areNamed || host == other.host || file?.identity == other.file?.identity)
    }
}
