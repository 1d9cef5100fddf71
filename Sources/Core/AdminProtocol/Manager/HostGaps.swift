import HypervisorAPI

/// What VMs of the pool need and a host does not have.
///
/// A host has so many files, networks and processor models that only what somebody would miss is worth a word
/// in its report. Each list is sorted, so that the same gaps are the same bytes.
package struct HostGaps: Codable, Hashable, Sendable {
    /// Files and devices that hold disks.
    package var storages: [String] = []
    /// Bridges and networks.
    package var networks: [String] = []
    /// Processor models.
    package var cpuModels: [String] = []

    /// No gap.
    package init() {}
}

