import LinuxPlatform
import ManagerAPI
import PoolModel
package import StorageAccess
import Synchronization

/// Disks that a host must activate, such as logical volumes.
extension StartChecks {
    static func isVolume(_ path: String) -> Bool { (try? LogicalVolume.at(path)) != nil }

    /// Activates every layer of the domain's disks, or with `ifAbsent` only of those that are not there.
    func activateDisks(of name: String, ifAbsent: Bool = false) throws(HypervisorError) {
        // Skip removable media unless they are devices: a look at an ISO hangs with its server.
        for disk in domain.disks where !disk.isRemovable || disk.path?.hasPrefix("/dev/") == true {
            guard let top = try? path(of: disk), !ifAbsent || DiskImages.isMissing(top) else { continue }
            do throws(DiskError) {
                try DiskChain.activate(top, isQCOW2: disk.format == "qcow2", formats: disk.formats)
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

    /// Deactivates the disks that only this VM has, and returns what has gone wrong.
    ///
    /// The images below them stay, because another VM may be about to open one.
    func deactivateDisks() -> [String] {
        placed.all.filter { $0.disk.use == .write }.compactMap { _, _, path in
            do throws(DiskError) { try DiskPlace.path(path).backend().deactivate() } catch {
                return "\(path) stays active here, although '\(domain.name)' has left: \(error)"
            }
            return nil
        }
    }
}

/// A disk and the images below it.
package enum DiskChain {
    /// Activates each layer of the chain that begins at `top`, and returns the chain; it may block.
    @discardableResult
    package static func activate(_ top: String, isQCOW2: Bool, formats: [String: String] = [:])
        throws(DiskError) -> [String]
    {
        var chain = [ImageLayer(path: top, isQCOW2: isQCOW2)]
        while let layer = chain.last, chain.count < 200 {
            // Activate first, because a header can be read only when its volume is current.
            try DiskPlace.path(layer.path).backend(listAge: .zero).activate()
            guard let below = layer.below(formats: formats) else { break }
            chain.append(below)
        }
        return chain.map(\.path)
    }
}

/// Keeps the activation and the deactivation of one VM's disks from overlapping.
final class DiskActivations: Sendable {
    enum State {
        case busy
        /// The disks were activated for this incoming migration, or that has failed.
        case done(orderID: String, Result<Void, HypervisorError>)
    }

    /// By UUID.
    let states = Mutex<[String: State]>([:])

    func isBusy(_ uuid: String) -> Bool {
        if case .busy = states.withLock({ $0[uuid] }) { true } else { false }
    }
}

extension DomainXML {
    fileprivate var hasVolumes: Bool {
        disks.contains {
            $0.volume != nil || $0.path?.hasPrefix("/dev/") == true || $0.tree.attributes["type"] == "block"
        }
    }
}

extension LibvirtDriver {
    /// Deactivates the disks of each VM of the pool that this host neither runs nor defines any more.
    func deactivateLeftDisks() {
        guard let known, let connection = monitor.connection else { return }
        let present = Set(known.keys).union(runs.keys)
        for uuid in visitors.subtracting(present) where !activations.isBusy(uuid) {
            visitors.remove(uuid)
            guard let domain = inspector.definition(of: uuid).flatMap({ try? DomainXML($0) }),
                domain.hasVolumes
            else { continue }
            activations.states.withLock { $0[uuid] = .busy }
            sideQueue.add { [activations, chores] in
                let errors = StartChecks(domain: domain, connection: connection).deactivateDisks()
                for error in errors { chores.report(.warning(error)) }
                activations.states.withLock { $0[uuid] = nil }
            }
        }
        visitors.formUnion(present)
    }
}
