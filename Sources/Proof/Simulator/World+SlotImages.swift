package import PoolModel

/// A byte-exact snapshot of a host's slot.
package struct SlotImage: Sendable {
    package let host: HostIndex
    let bytes: [UInt8]
}

/// Slots that revert because a path repeats a write long after it completed (protocol hole H4).
extension World {
    /// Takes a snapshot of a host's slot on disk.
    package func slotImage(of host: Int) -> SlotImage {
        SlotImage(host: HostIndex(host), bytes: disk.slotBytes(of: HostIndex(host)))
    }

    /// The path executes the write of that slot once more.
    package func writeAgain(_ image: SlotImage) { disk.write(image.bytes, toSlotOf: image.host) }
}
