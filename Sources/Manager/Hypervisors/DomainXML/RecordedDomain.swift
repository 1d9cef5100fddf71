/// A definition in the pool record (decision 0185).
///
/// Its text is the domain XML with which the VM is restarted: the stored definition, with the disks that the
/// guest writes and the devices that were plugged into it. One more element holds the stored definition, if
/// that differs, and the metadata of snapshots and checkpoints.
package struct RecordedDomain: Equatable {
    /// What a restart boots.
    package private(set) var next: XMLTree
    /// What libvirt keeps on the VM's home.
    package private(set) var stored: XMLTree
    /// Parents come before their children.
    package private(set) var snapshots: [XMLTree] = []
    package private(set) var currentSnapshot: String?
    package private(set) var checkpoints: [XMLTree] = []
    private(set) var edits: [DevicePairs.Edit] = []

    static let extras = "holdfast:kept"

    /// Reads a recorded definition, or plain domain XML.
    package init?(text: String) {
        guard var tree = try? XMLTree(parsing: text) else { return nil }
        let extras = tree[RecordedDomain.extras]
        tree[RecordedDomain.extras] = nil
        next = tree
        stored = extras?["domain"] ?? tree
        snapshots = extras?.all("domainsnapshot") ?? []
        checkpoints = extras?.all("domaincheckpoint") ?? []
        currentSnapshot = extras?.attributes["current"]
        edits = extras?.all("edit").map { DevicePairs.Edit($0) } ?? []
    }

    package var text: String {
        var extras = XMLTree(RecordedDomain.extras, ["xmlns:holdfast": "urn:holdfast:1"])
        extras.attributes["current"] = currentSnapshot
        extras.children = (stored == next ? [] : [stored]) + snapshots + checkpoints + edits.map(\.tree)
        var tree = next
        if !extras.children.isEmpty { tree.children.append(extras) }
        return tree.document
    }

    /// Whether a restart would use a disk that the stored definition does not have.
    package var hasUnstoredDisks: Bool {
        let kept = Set(stored["devices"]?.all("disk").map { DomainDisk($0).identity } ?? [])
        return next["devices"]?.all("disk").contains { !kept.contains(DomainDisk($0).identity) } == true
    }

    /// Takes the metadata that libvirt has.
    package mutating func set(_ history: DomainHistory) {
        func ordered(_ texts: [String]) -> [XMLTree] {
            var (rest, result) = (texts.compactMap { try? XMLTree(parsing: $0) }, [XMLTree]())
            while !rest.isEmpty {
                let waiting = Set(rest.compactMap { $0["name"]?.text })
                let hasParent = { (item: XMLTree) in
                    item["parent"]?["name"].map { waiting.contains($0.text) } == true
                }
                guard !rest.allSatisfy(hasParent) else { return result + rest }
                result += rest.filter { !hasParent($0) }
                rest = rest.filter(hasParent)
            }
            return result
        }
        snapshots = ordered(history.snapshots)
        checkpoints = ordered(history.checkpoints)
        currentSnapshot = history.current
    }

    package mutating func copyHistory(of other: RecordedDomain) {
        snapshots = other.snapshots
        currentSnapshot = other.currentSnapshot
        checkpoints = other.checkpoints
    }

    /// Gives the domain another name, with the same UEFI variables.
    package mutating func rename(to name: String) {
        next = (try? DomainXML(next.document))?.renamed(name) ?? next
        stored = (try? DomainXML(stored.document))?.renamed(name) ?? stored
    }

    /// Gives the domain this host's devices.
    package mutating func replaceDevices(_ map: [String: String]) throws(DomainXMLError) {
        next = try next.replacingDevices(map)
        stored = try stored.replacingDevices(map)
        // Change the snapshots too, because a revert brings back their definitions.
        for index in snapshots.indices {
            for name in ["domain", "inactiveDomain"] {
                snapshots[index][name] = try snapshots[index][name]?.replacingDevices(map)
            }
        }
    }

    /// Follows a running guest; `state` has the backing images that libvirt's migratable XML leaves out.
    ///
    /// Without libvirt's own stored definition, each stored disk that was in use follows the guest, as it
    /// does in libvirt. With it, `former` tells a device that an edit has removed from a hot-plugged one.
    package mutating func update(
        _ live: XMLTree,
        state: DomainXML?,
        isStoredCurrent: Bool,
        former: RecordedDomain? = nil
    ) {
        var live = live
        live["devices"]?.changeAll("disk") { disk in
            let own = DomainDisk(disk)
            guard let full = state?.disks.first(where: { $0.identity == own.identity }),
                full.chain.count > own.chain.count
            else { return }
            disk["backingStore"] = RecordedDomain.withoutIndex(full.tree["backingStore"])
        }
        let plugged = live["devices"]?.children.filter { $0.deviceKey != nil } ?? []
        // A stored interface without a MAC address runs with one that libvirt chose; do not count it twice.
        let named = Set(stored["devices"]?.all("interface").map(\.macAddress) ?? [])
        var chosen = plugged.filter { $0.name == "interface" && !named.contains($0.macAddress) }[...]
        stored["devices"]?.changeAll("interface") {
            if $0.macAddress == nil { $0["mac"] = chosen.popFirst()?["mac"] }
        }
        var devices = stored["devices"]?.children ?? []
        let pairs = DevicePairs(stored: devices, live: plugged, former: isStoredCurrent ? former : self)
        let disks = pairs.running.filter { $0.value.name == "disk" }
        if !isStoredCurrent {
            let used = Set(next["devices"]?.all("disk").map { DomainDisk($0).identity } ?? [])
            for (index, now) in disks {
                let identity = DomainDisk(devices[index]).identity
                guard used.contains(identity), identity != DomainDisk(now).identity else { continue }
                RecordedDomain.point(&devices[index], at: now)
            }
            stored["devices"]?.children = devices
        }
        // Point each disk at the source that the guest writes, whatever was edited: the data is there.
        for (index, now) in disks { RecordedDomain.point(&devices[index], at: now) }
        let places = Set(devices.compactMap(\.place))
        for var device in pairs.plugged {
            if device.place.map(places.contains) == true { device["address"] = nil }
            devices.append(device)
        }
        next = stored
        next["devices"]?.children = devices
        edits = pairs.edits
    }

    private static func point(_ disk: inout XMLTree, at used: XMLTree) {
        let (old, new) = (DomainDisk(disk), DomainDisk(used))
        guard !new.isRemovable,
            (old.identity, old.format) != (new.identity, new.format) || old.chain != new.chain
        else { return }
        disk.attributes["type"] = used.attributes["type"]
        for name in ["source", "backingStore"] { disk[name] = used[name] }
        if disk["driver"] == nil { disk["driver"] = used["driver"] }
        disk["driver"]?.attributes["type"] = new.format
    }

    private static func withoutIndex(_ store: XMLTree?) -> XMLTree? {
        guard var store else { return nil }
        store.attributes["index"] = nil
        store["backingStore"] = withoutIndex(store["backingStore"])
        return store
    }
}
