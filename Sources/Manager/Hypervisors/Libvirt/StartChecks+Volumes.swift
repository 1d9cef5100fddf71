package import LinuxPlatform
import ManagerAPI
import PoolModel
import Synchronization

/// Logical volumes, whose devices do not follow what another host does to them.
extension StartChecks {
    static func isVolume(_ path: String) -> Bool { (try? LogicalVolume.at(path)) != nil }

    /// Activates and refreshes every logical volume in the chains of the domain's disks.
    func refreshVolumes(of name: String) throws(HypervisorError) {
        // A look at an ISO hangs with its server.
        for disk in domain.disks where !disk.isRemovable || disk.path?.hasPrefix("/dev/") == true {
            guard let top = try? path(of: disk) else { continue }
            do throws(LogicalVolume.Failure) {
                try DiskVolumes.refresh(top, isQCOW2: disk.format == "qcow2", formats: disk.formats)
            } catch {
                throw .failed(
                    name: name,
                    reason: "this host cannot refresh \(top), which may be stale: \(error)"
                )
            }
            // This makes libvirt list a volume that was inactive.
            _ = try? path(of: disk)
        }
    }
}

/// The logical volumes below one disk.
package enum DiskVolumes {
    /// Makes each volume in the chain that begins at `top` current, and returns the chain; it may block.
    @discardableResult
    package static func refresh(_ top: String, isQCOW2: Bool, formats: [String: String] = [:])
        throws(LogicalVolume.Failure) -> [String]
    {
        var chain = [ImageLayer(path: top, isQCOW2: isQCOW2)]
        while let layer = chain.last, chain.count < 200 {
            // A header can be read only when its volume is current.
            try LogicalVolume.at(layer.path, age: .zero)?.makeCurrent()
            guard let below = layer.below(formats: formats) else { break }
            chain.append(below)
        }
        return chain.map(\.path)
    }
}

/// The refreshes for incoming VMs, by order.
final class VolumeRefreshes: Sendable {
    let begun = Mutex<Set<String>>([])
    let results = Mutex<[String: Result<Void, HypervisorError>]>([:])
}
