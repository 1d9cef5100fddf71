/// One disk that DRBD keeps on two hosts, as the pool record holds it.
package struct DiskMirror: Codable, Hashable, Sendable {
    package enum Stage: Codable, Hashable, Sendable {
        /// Both hosts make their volumes and connect.
        ///
        /// The mirror has no data yet.
        case creating
        case ready
        /// Both hosts make their volumes large enough for so many bytes, and zero the new part.
        case extending(bytes: Int)
        /// The next host that runs the VM gives the device its new size.
        case resizing
        /// Both hosts delete their volumes.
        case removing
    }

    /// The operator's choice of the current copy; it stands until both hosts have followed it ([MIRROR-7]).
    package struct Choice: Codable, Hashable, Sendable {
        package var id: UInt32
        package var host: String
        /// The other copy of a split brain is overwritten.
        package var discardsOther: Bool

        package init(id: UInt32, host: String, discardsOther: Bool) {
            (self.id, self.host, self.discardsOther) = (id, host, discardsOther)
        }
    }

    /// What `vm move-disk --mirror` asks for.
    package struct Layout: Codable, Hashable, Sendable {
        /// The name of the second host.
        package var partner: String
        /// A volume group of LVM that each host has on its own disks.
        package var volumeGroup: String
        /// The name of the heartbeat network that carries the writes; nil for the last one.
        package var network: String?

        package init(partner: String, volumeGroup: String, network: String?) {
            (self.partner, self.volumeGroup, self.network) = (partner, volumeGroup, network)
        }
    }

    /// Each mirror listens on one of these TCP ports.
    ///
    /// Only root can bind them. NFS clients draw theirs from 512 up, and /etc/services names none of them.
    package static let ports: ClosedRange<UInt16> = 214...341

    /// The device on both hosts, as in `GuestNeeds.disks`; it names the mirror.
    package var path: String
    /// The VM for which the mirror was made, and the disk there, such as `vda`.
    package var vm: String
    package var device: String
    /// The name of the host that had the disk before.
    package var origin: String
    package var layout: Layout
    package var port: UInt16
    /// The size that the guest sees, or is going to.
    package var bytes: Int
    /// The size when the mirror was made; a copy or a resync overwrites so much of each new volume.
    package let initialBytes: Int
    /// The logical sector size of both disks, in bytes; nil until both hosts have reported it.
    package var sectorBytes: Int?
    package var stage = Stage.creating
    package var choice: Choice?
    /// Why the mirror has not grown.
    package var growthFailure: String?

    package init(_ copy: DiskMove.Copy, vm: String, origin: String, layout: Layout, port: UInt16) {
        (path, device, bytes) = (copy.to, copy.device, copy.bytes ?? 0)
        initialBytes = bytes
        (self.vm, self.origin, self.layout, self.port) = (vm, origin, layout, port)
    }

    package var hosts: [String] { [origin, layout.partner] }

    package func peer(of host: String) -> String { host == origin ? layout.partner : origin }
}
