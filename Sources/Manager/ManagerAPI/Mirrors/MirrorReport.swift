/// One mirrored disk, for operators.
package struct MirrorReport: Codable, Equatable, Sendable {
    package enum State: String, Codable, CaseIterable, Sendable {
        case creating
        /// Both copies have every write.
        case current
        case resyncing
        /// At most one copy is known to have every write.
        case degraded
        /// Both copies were written apart from each other.
        case split
        case removing
    }

    package struct Copy: Codable, Equatable, Sendable {
        package var host: String
        /// Why the VM may not start from the copy, as a sentence about the host; nil if it may.
        package var obstacle: String?
        /// When the copy was last seen equal to the other, in seconds since 1970; nil if equal now or
        /// unknown.
        package var equalAt: Int64?
        /// When the copy was last open for writing, in seconds since 1970; nil if it is open now, or was
        /// never seen open.
        package var usedAt: Int64?
        package var isInUse = false

        package init(host: String) { self.host = host }
    }

    /// The device on both hosts.
    package var path: String
    /// The VM that uses the mirror, or else the VM for which it was made.
    package var vm: String
    /// Whether a VM of the pool has the mirror.
    package var isUsed = false
    /// Such as `vda`.
    package var device: String
    package var bytes: Int
    package var volumeGroup: String
    /// As in `DiskMirror.Layout`.
    package var network: String?
    package var state = State.creating
    /// From 0 to 100; nil unless it is `resyncing`.
    package var resyncPercent: Int?
    /// An estimate of how long the resync still takes; nil while it waits, or has only just begun.
    package var resyncMinutesLeft: Int?
    /// The mirror's state as a sentence.
    package var note = ""
    package var copies: [Copy] = []

    package init(_ mirror: DiskMirror) {
        (path, vm, device, bytes) = (mirror.path, mirror.vm, mirror.device, mirror.bytes)
        (volumeGroup, network) = (mirror.layout.volumeGroup, mirror.layout.network)
    }
}
