import LinuxPlatform
import ManagerAPI
import StorageAccess

/// Compares a definition with this host's files and emulator.
///
/// `Inspector` makes one to predict a start, and `LibvirtDriver` one right before the real start, so both
/// apply the same checks. It has no state, and lasts for that one use.
///
/// Every call may block on storage or libvirt, so none belongs on the manager's main thread. No check writes
/// to a guest's disk.
struct StartChecks {
    let domain: DomainXML
    let connection: LibvirtConnection

    /// All that would make a start fail on this host.
    ///
    /// `unmet` is what the host lacks of the domain's `HostNeed`s.
    func obstacles(runsHere: Bool, unmet: [HostObstacle], _ knowledge: DiskKnowledge) -> [HostObstacle] {
        let disks = [diskObstacle(runsHere: runsHere, knowledge)].compactMap(\.self)
        guard !runsHere else { return disks }
        let found = disks + [firmwareRival].compactMap(\.self) + unmet
        // libvirt also refuses a definition for what is missing, which is named already.
        return found.isEmpty
            ? emulatorRefusal(of: domain.tree).map { [.definitionRefused(error: $0)] } ?? [] : found
    }

    private func diskObstacle(runsHere: Bool, _ knowledge: DiskKnowledge) -> HostObstacle? {
        var paths = domain.storages.filter { !listedBases.contains($0) }
        for disk in domain.disks where !disk.isOptional {
            do throws(LibvirtError) {
                // Read a logical volume only if the VM runs here; before that, it may show other data.
                if let path = try path(of: disk), disk.format == "qcow2",
                    runsHere || !StartChecks.isVolume(path)
                {
                    guard !DiskImages.isSurelyNotQCOW2(path) else {
                        return .notQCOW2(path: path)
                    }
                    paths += disk.images(at: path).map(\.path)
                }
            } catch { return .missingVolume(volume: disk.identity ?? "", error: error.description) }
        }
        if let path = paths.first(where: { DiskImages.isMissing($0) && !StartChecks.isVolume($0) }) {
            return .missingPath(path: path)
        }
        if let wrong = wrongDisk(knowledge) { return wrong }
        return (placed.leftDisk(knowledge) ?? hold(knowledge)).map { .wouldHold(hold: $0) }
    }

    /// Where this host has the domain's volumes, by their identities.
    func volumes() -> [String: VolumePlace] {
        domain.volumes.reduce(into: [:]) { places, disk in
            guard let identity = disk.identity, let pool = disk.volume?.pool else { return }
            do throws(LibvirtError) {
                let path = try path(of: disk)
                places[identity] = VolumePlace(target: path ?? servers(ofPool: pool), isListed: true)
            } catch { places[identity] = VolumePlace(target: nil, isListed: false) }
        }
    }

    private func servers(ofPool name: String) -> String? {
        connection.text(ofPool: name).flatMap { try? XMLTree(parsing: $0) }.flatMap(DiskServers.text(ofPool:))
    }

    /// Puts the firmware state in place, makes sure that the disks are current, and returns the XML to start.
    func prepare(
        _ order: GuestSpec,
        firmware: [FirmwareFile],
        _ knowledge: DiskKnowledge,
        _ storage: StorageChecks,
        _ media: MediaMonitor
    )
        throws(HypervisorError)
        -> String
    {
        try activateDisks(of: order.name)
        if let hold = placed.leftDisk(knowledge) { throw .held(name: order.name, hold) }
        if !order.overrides.trustsRecord {
            if let wrong = wrongDisk(knowledge, isStart: true)
                ?? storage.obstacle(to: order, placed, knowledge)
            {
                throw .failed(name: order.name, reason: "this host \(wrong)")
            }
            if let hold = hold(knowledge) { throw .held(name: order.name, hold) }
        } else if let mismatch = placed.mismatch(knowledge, isForced: true) {
            throw .failed(name: order.name, reason: "this host \(mismatch)")
        }
        if let firmwareRival { throw .failed(name: order.name, reason: "this host \(firmwareRival)") }
        for file in firmware {
            do throws(SystemError) { try file.restore() } catch {
                throw .failed(name: order.name, reason: "its firmware state cannot be restored: \(error)")
            }
            guard
                order.overrides.acceptsStaleFirmware
                    || file.ownSerial >= order.firmware.serials[file.path] ?? 0
            else {
                throw .failed(name: order.name, reason: "this host does not have the current \(file.path)")
            }
        }
        let unreadable = domain.disks.filter { $0.isRemovable && !media.isReadable($0, connection) }
        if let medium = unreadable.first(where: { !$0.isOptional })?.identity {
            throw .failed(name: order.name, reason: "this host cannot read the mandatory medium \(medium)")
        }
        let name = connection.freeName(order.name, for: domain.uuid)
        var tree = domain.forStart(named: name, isProtected: order.isProtected)
        tree["devices"]?.changeAll("disk") { element in
            let disk = DomainDisk(element)
            if disk.isRemovable, unreadable.contains(where: { $0.identity == disk.identity }) {
                (element["source"], element["backingStore"], element["auth"]) = (nil, nil, nil)
                return element.attributes["type"] = "file"
            }
            guard let path = disk.path else { return }
            // Remove the overlay of a crashed run, or libvirt does not start the domain.
            if disk.tree["transient"] != nil { try? SmallFile.remove(path + DomainDisk.transientMark + name) }
            // Drop a recorded chain that is out of date, so that libvirt reads it from the images.
            if disk.format == "qcow2", disk.images(at: path).map(\.path) != disk.chain {
                element["backingStore"] = nil
            }
        }
        return tree.document
    }

    /// Finds another domain with the same firmware file, which happens as libvirt names it after the domain.
    private var firmwareRival: HostObstacle? {
        guard !domain.firmware.isEmpty else { return nil }
        for uuid in (try? connection.allUUIDs()) ?? [] where uuid != domain.uuid {
            guard let other = try? DomainXML(connection.text(of: uuid, .state)),
                let path = other.firmware.first(where: domain.firmware.contains)
            else { continue }
            return .sharedFirmware(path: path, domain: other.name)
        }
        return nil
    }

    func path(of disk: DomainDisk) throws(LibvirtError) -> String? {
        guard let volume = disk.volume else { return disk.path }
        let path: String
        do throws(LibvirtError) { path = try connection.path(ofVolume: volume.name, in: volume.pool) } catch {
            // Look in LVM itself, because libvirt lists only the active volumes of a group.
            guard let pool = connection.text(ofPool: volume.pool).flatMap({ try? XMLTree(parsing: $0) }),
                pool.attributes["type"] == "logical", let group = pool["source"]?["name"]?.text,
                StartChecks.isVolume("/dev/\(group)/\(volume.name)")
            else { throw error }
            path = "/dev/\(group)/\(volume.name)"
        }
        return path.hasPrefix("/") ? path : nil
    }
}

extension DomainXML {
    func firmwareFiles(_ plan: FirmwarePlan, ownStore: String) -> [FirmwareFile] {
        firmware.map {
            let stores = [ownStore] + (plan.directory.map { [$0] } ?? [])
            return FirmwareFile(path: $0, uuid: uuid, stores: stores, isTPM: tpmStates.contains($0))
        }
    }
}
