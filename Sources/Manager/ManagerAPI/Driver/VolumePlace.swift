/// Where one host has a volume of a storage pool.
package struct VolumePlace: Hashable, Sendable {
    /// How a volume's name begins in `GuestNeeds.storages`.
    package static let prefix = "volume "

    /// The path or the servers to probe; nil if none are known.
    package var target: String?
    /// Whether the hypervisor finds the volume now.
    package var isListed: Bool

    package init(target: String?, isListed: Bool) {
        self.target = target
        self.isListed = isListed
    }
}
