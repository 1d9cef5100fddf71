/// Tells the devices of a running guest apart: stored, edited for the next start, or only plugged in.
struct DevicePairs {
    /// A running device that the stored definition has under another key, or has no longer.
    struct Edit: Equatable {
        var live: String
        /// The device's key in the stored definition; nil if the edit removes the device.
        var stored: String?
        /// The name of a disk that the edit removes.
        var disk: String?
    }

    /// The running device for each stored device, by the stored device's index.
    private(set) var running: [Int: XMLTree] = [:]
    private(set) var plugged: [XMLTree]
    private(set) var edits: [Edit] = []

    /// `former` is the result of the last comparison; nil at the first one.
    init(stored: [XMLTree], live: [XMLTree], former: RecordedDomain?) {
        plugged = live
        func formerEdit(_ device: XMLTree) -> Edit? { former?.edits.first { $0.live == device.deviceKey } }
        pair(stored) { $0.deviceKey == $1.deviceKey && $0.diskName == $1.diskName }
        pair(stored) { $0.diskName != nil && $0.diskName == $1.diskName }
        // Pair by the former edit: libvirt does not store the move of a disk whose target was edited.
        pair(stored) { $0.deviceKey == formerEdit($1)?.stored }
        pair(stored) { $0.deviceKey == $1.deviceKey }
        if former == nil {
            pair(stored) { $0.name == "interface" && $0.place != nil && $0.place == $1.place }
        }
        let known = Set((stored + (former?.stored["devices"]?.children ?? [])).compactMap(\.deviceKey))
        for device in exchange(&plugged, with: []) {
            guard let key = device.deviceKey, known.contains(key) || formerEdit(device) != nil else {
                plugged.append(device)
                continue
            }
            edits.append(Edit(live: key, disk: device.diskName))
        }
        edits.sort { $0.live < $1.live }
    }

    private mutating func pair(_ stored: [XMLTree], by isSame: (_ stored: XMLTree, _ live: XMLTree) -> Bool) {
        for (index, device) in stored.enumerated() where running[index] == nil && !plugged.isEmpty {
            guard let key = device.deviceKey,
                let found = plugged.firstIndex(where: { $0.name == device.name && isSame(device, $0) })
            else { continue }
            running[index] = plugged.remove(at: found)
            if let live = running[index]?.deviceKey, live != key {
                edits.append(Edit(live: live, stored: key))
            }
        }
    }
}

extension DevicePairs.Edit {
    init(_ tree: XMLTree) {
        self.init(
            live: tree.attributes["live"] ?? "",
            stored: tree.attributes["stored"],
            disk: tree.attributes["disk"]
        )
    }

    var tree: XMLTree {
        XMLTree("edit", ["live": live, "stored": stored, "disk": disk].compactMapValues(\.self))
    }
}

extension XMLTree {
    /// What identifies a device that a restart must bring back; nil for other kinds.
    var deviceKey: String? {
        switch name {
        case "disk": "disk " + DomainDisk(self).target
        case "interface": macAddress
        case "controller" where attributes["type"] == "scsi": "scsi " + (attributes["index"] ?? "0")
        default: nil
        }
    }

    /// A device's address in the guest.
    var place: [String: String]? {
        var place = self["address"]?.attributes
        place?["multifunction"] = nil
        // Include the bus, because each bus has its own drive addresses.
        if place?["type"] == "drive" { place?["kind"] = self["target"]?.attributes["bus"] }
        return place
    }

    /// Nil for a medium, which can be in several drives.
    fileprivate var diskName: String? {
        name == "disk" && !DomainDisk(self).isRemovable ? DomainDisk(self).name : nil
    }
}
