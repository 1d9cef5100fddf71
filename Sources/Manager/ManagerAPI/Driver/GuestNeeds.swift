/// What a VM needs of a host besides memory, as its definition says.
package struct GuestNeeds: Codable, Hashable, Sendable {
    /// The required processor model; nil accepts any model.
    package var cpuModel: String?
    /// Where the VM's disks are: the text of a `DiskPlace`, or the name of a volume.
    package var storages: [String] = []
    /// The hypervisor's bridges and networks that the VM is on.
    package var networks: [String] = []
    /// The `NetworkSegment.name` of each interface; nil if these are the same as `networks`.
    package var segments: [String]?
    /// The host memory that the VM needs on top of its own, in MiB.
    ///
    /// It is nil if there is none.
    package var overheadMiB: Int?
    /// Why the VM cannot run on another host, such as a passed-through device.
    ///
    /// It is nil if it can.
    package var migrationBlocker: MigrationObstacle?
    /// The VM's identity; nil if its definition cannot be read.
    package var uuid: String?
    /// The name that the definition gives the VM.
    package var name: String?
    /// The memory that the definition asks for, in MiB; nil if it does not say.
    package var memoryMiB: Int?
    /// How the VM uses each disk, by path or network address.
    package var disks: [String: DiskUse]?
    /// The files with the VM's UEFI variables and TPM state.
    package var firmware: [String]?
    /// The addresses of the host's devices that are passed through, apart from optional ones.
    ///
    /// Operators write them in the same way in `holdfast host set HOST device.NAME=ADDRESS`.
    package var devices: [String]?
    /// What only one VM on a host can have, such as `the TCP port 5901`.
    package var claims: [String]?
    /// How much the VM takes of a host's limited resources, by their names in `Inspection.capacities`.
    package var counted: [String: Int]?
    /// The shared directories and other paths besides disks that hold the VM's data.
    package var sharedData: [String]?
    /// The parts of the VM's definition that no host can check beforehand.
    package var notChecked: [String]?
    /// The hypervisor's secrets that open the VM's disks or TPM, by UUID or usage.
    package var secrets: [String]?
    package var macAddresses: [String]?
    /// A part of the VM's definition that could write or send past the gate; empty for none, nil if unknown.
    package var gateBypass: String?

    package enum DiskUse: String, Codable, Sendable {
        case read, write, share

        package func conflicts(with other: DiskUse) -> Bool { self == .write || other == .write }
    }

    package init(uuid: String? = nil) { self.uuid = uuid }

    /// The network segments on which the hosts must hear each other.
    package var probedSegments: [String] { segments ?? networks }

    /// The name of huge pages in `counted`, where their amount is in MiB; a size of 0 stands for 2 MiB.
    package static func hugePages(sizeMiB: Int) -> String {
        "\(hugePagesPrefix) \(sizeMiB == 0 ? 2 : sizeMiB) MiB"
    }

    private static let hugePagesPrefix = "huge pages of"

    /// An amount of a resource in `counted`, with its unit if it has one.
    package static func amount(_ count: Int, of resource: String) -> String {
        resource.hasPrefix(hugePagesPrefix) ? "\(count) MiB" : "\(count)"
    }

    /// The name under which a network's cards are counted, if each card serves only one VM.
    package static func cards(ofNetwork name: String) -> String { "cards of the network '\(name)'" }

    /// `counted`, plus one card for each of the VM's interfaces, for networks with a limited number of cards.
    package var amounts: [String: Int] {
        networks.reduce(into: counted ?? [:]) { $0[GuestNeeds.cards(ofNetwork: $1), default: 0] += 1 }
    }
}

/// What a host offers to VMs besides memory; nil means unknown and never rules a host out.
package struct HostCapabilities: Hashable, Sendable {
    /// The processor models that VMs can have there.
    package var cpuModels: Set<String>?
    /// The bridges and networks that VMs can be on there.
    package var networks: Set<String>?

    package init() {}
}
