package import PoolModel

/// What stood in a host's slot on the disk at one moment, byte for byte.
package struct SlotImage: Sendable {
    /// Whose slot.
    package let host: HostIndex
    let bytes: [UInt8]
}

/// Slots that go back: what a path does that executes a write again, long after it was done (hole H4).
extension World {
    /// What stands in a host's slot on the disk now.
    package func slotImage(of host: Int) -> SlotImage {
        SlotImage(host: HostIndex(host), bytes: disk.slotBytes(of: HostIndex(host)))
    }

    /// The path executes the write of that slot once more.
    package func writeAgain(_ image: SlotImage) { disk.write(image.bytes, toSlotOf: image.host) }
}
