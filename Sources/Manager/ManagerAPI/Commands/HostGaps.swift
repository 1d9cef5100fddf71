/// What VMs of the pool need and a host does not have.
///
/// A host has too many files, networks and processor models to list, so it reports only the missing ones.
/// Each list is sorted, so that equal gaps encode to equal bytes.
package struct HostGaps: Codable, Hashable, Sendable {
    /// Files and devices that hold disks.
    package var storages: [String] = []
    /// Those of `storages` that hang, so that nothing is known about them; nil if none does.
    package var hung: [String]?
    /// Bridges and networks.
    package var networks: [String] = []
    package var cpuModels: [String] = []

    package init() {}
}
