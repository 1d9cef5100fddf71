import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess

/// Replaces and removes what libvirt stores of one domain.
///
/// Every call may block, and can be repeated after an interruption.
struct Housekeeping {
    let uuid: String
    let connection: LibvirtConnection
    let directories: LibvirtDirectories?

    /// Saves what libvirt stores; returns where, or nil if there is nothing to save.
    @discardableResult
    func save() throws(LibvirtError) -> String? {
        guard let directories, try connection.definedDomains().contains(where: { $0.uuid == uuid }),
            var copy = RecordedDomain(text: try connection.text(of: uuid, .stored))
        else { return nil }
        copy.set(try connection.history(of: uuid))
        do throws(SystemError) {
            return try directories.save(copy.text, of: uuid)
        } catch {
            throw LibvirtError(.refused, "its old definition cannot be saved: \(error)")
        }
    }

    /// Does for a start by hand what the pool does before its own starts.
    func prepare(_ domain: DomainXML, firmware: [FirmwareFile]) throws(LibvirtError) {
        do {
            try StartChecks(domain: domain, connection: connection).activateDisks(of: domain.name)
            for file in firmware { try file.restore() }
        } catch {
            throw LibvirtError(.refused, "\(error)")
        }
    }

    /// Makes `recorded` the stored definition, without its history.
    func define(_ recorded: RecordedDomain, named name: String) throws(LibvirtError) {
        var recorded = recorded
        try save()
        if connection.name(of: uuid) != nil {
            // Remove an old copy first, or the new definition would inherit its saved memory and snapshots.
            try connection.undefine(uuid)
            try connection.removeManagedSave(uuid)
        }
        if try connection.domains().contains(where: { $0.uuid == uuid }) {
            let live = try? XMLTree(parsing: connection.text(of: uuid, .live))
            guard let live else {
                throw LibvirtError(.refused, "libvirt does not describe the running domain")
            }
            recorded.update(live, state: nil, isStoredCurrent: false)
        }
        recorded.rename(to: connection.freeName(name, for: uuid))
        try connection.define(recorded.stored.document)
    }

    /// Adds the snapshots and checkpoints that libvirt lacks, and returns those that it has refused.
    func restoreHistory(of recorded: RecordedDomain) throws(LibvirtError) -> [String] {
        var present = recorded
        present.set(try connection.history(of: uuid))
        var refused: [String] = []
        for item in recorded.snapshots + recorded.checkpoints {
            let name = item["name"]?.text ?? ""
            let isSnapshot = item.name == "domainsnapshot"
            guard
                !(isSnapshot ? present.snapshots : present.checkpoints).contains(where: {
                    $0["name"]?.text == name
                })
            else { continue }
            do throws(LibvirtError) {
                if isSnapshot {
                    let isCurrent = name == (present.currentSnapshot ?? recorded.currentSnapshot)
                    try connection.redefineSnapshot(item.document, of: uuid, isCurrent: isCurrent)
                } else {
                    try connection.redefineCheckpoint(item.document, of: uuid, validates: false)
                }
            } catch {
                guard connection.isAlive, error.kind != .busy else { throw error }
                refused.append("'\(name)' (\(error))")
            }
        }
        return refused
    }

    /// Deletes the checkpoints of a running domain whose bitmaps are lost, and returns their names.
    ///
    /// QEMU writes bitmaps to the image only when it ends in order.
    func dropBrokenCheckpoints(of stored: StoredDomain) -> [String] {
        var recorded = RecordedDomain(text: stored.text)
        recorded?.set(stored.history)
        let broken = (recorded?.checkpoints ?? []).compactMap { checkpoint -> String? in
            do throws(LibvirtError) {
                try connection.redefineCheckpoint(checkpoint.document, of: uuid, validates: true)
                return nil
            } catch {
                return error.kind == .checkpoint ? checkpoint["name"]?.text : nil
            }
        }
        // libvirt cannot check a child whose parent is gone, so all are checked first.
        return broken.filter { (try? connection.deleteCheckpoint($0, of: uuid)) != nil }
    }

    /// Does the same for bitmaps that have no checkpoint; `images` are the domain's written qcow2 files.
    ///
    /// QEMU is asked only if an image has bitmaps, because the question taints the domain.
    func dropBrokenBitmaps(in images: [String]) throws(LibvirtError) -> [String] {
        let hasBitmaps = BoundedCall.within(.seconds(3)) { images.contains(where: DiskImages.hasBitmaps) }
        return hasBitmaps == false ? [] : try connection.removeInconsistentBitmaps(of: uuid)
    }
}

extension LibvirtConnection {
    /// A name that libvirt accepts: it refuses another domain's name, and a new name for a known UUID.
    func freeName(_ wanted: String, for uuid: String) -> String {
        name(of: uuid) ?? (hasDomain(named: wanted) ? "\(wanted.prefix(50))-\(uuid)" : wanted)
    }
}
