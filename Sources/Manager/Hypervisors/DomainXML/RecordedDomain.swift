/// A definition in the pool record: what runs, plus the operator's edits that wait for the next start.
///
/// A *part* is a top-level element, one disk, interface or controller, or all other devices of one kind. A
/// mark in `<metadata>` lists the edited parts and has a serial. A domain carries the mark that it was
/// started with, so the edits are pending as long as its serial is lower (docs/decisions/0100).
package struct RecordedDomain {
    private var tree: XMLTree
    private var serial: Int
    private var edited: Set<String>

    private static let mark = "holdfast:edits"

    package init(_ definition: XMLTree) {
        tree = definition
        let mark = tree["metadata"]?[RecordedDomain.mark]
        serial = mark?.attributes["serial"].flatMap { Int32($0) }.map(Int.init) ?? 0
        edited = Set(mark?.children.map(\.text) ?? [])
        tree["metadata"]?[RecordedDomain.mark] = nil
        if tree["metadata"]?.children.isEmpty == true { tree["metadata"] = nil }
    }

    package var text: String {
        guard serial > 0 else { return tree.document }
        var mark = XMLTree(RecordedDomain.mark, ["xmlns:holdfast": "urn:holdfast:1", "serial": "\(serial)"])
        mark.children = edited.sorted().map { XMLTree("holdfast:part", text: $0) }
        var (tree, metadata) = (tree, tree["metadata"] ?? XMLTree("metadata"))
        metadata.children.append(mark)
        tree["metadata"] = metadata
        return tree.document
    }

    /// Adds the backing images from the domain's full state.
    ///
    /// libvirt's migratable XML leaves detected ones out.
    package mutating func addBackingImages(from state: DomainXML) {
        func plain(_ store: XMLTree?) -> XMLTree? {
            guard var store else { return nil }
            store.attributes["index"] = nil
            store["backingStore"] = plain(store["backingStore"])
            return store
        }
        tree["devices"]?.changeAll("disk") { disk in
            let own = DomainDisk(disk)
            guard let full = state.disks.first(where: { $0.identity == own.identity }),
                full.chain.count > own.chain.count
            else { return }
            disk["backingStore"] = plain(full.tree["backingStore"])
        }
    }

    /// The result of `holdfast vm redefine`.
    package func replaced(by new: RecordedDomain) -> RecordedDomain {
        var new = new
        (new.serial, new.edited) = (serial + 1, edited.union(differences(to: new)))
        return new
    }

    /// The result of a `virsh edit` while the VM is off; nil if it changes nothing.
    ///
    /// libvirt's definition may be older than the record, so a disk that it has stale is taken only if the
    /// edit changed its source.
    package func editing(from old: RecordedDomain, to new: RecordedDomain) -> RecordedDomain? {
        let all = [parts, old.parts, new.parts]
        let changed = old.differences(to: new).filter { name in
            let sources = all.map { $0[name]?.first.flatMap { DomainDisk($0).identity } }
            return !name.hasPrefix("devices/disk/") || sources[0] == sources[1] || sources[1] != sources[2]
        }
        var next = self
        next.take(changed, from: new)
        return next.tree == tree ? nil : replaced(by: next)
    }

    /// The result of following the running domain.
    ///
    /// `edit` is a change of libvirt's own stored definition.
    package func following(_ live: RecordedDomain, edit: (from: RecordedDomain, to: RecordedDomain)? = nil)
        -> RecordedDomain
    {
        var (wanted, pending) = (self, serial > live.serial ? edited : [])
        if let edit {
            let changed = edit.from.differences(to: edit.to)
            wanted.take(changed, from: edit.to)
            pending.formUnion(changed)
        }
        var next = live
        next.take(pending, from: wanted)
        // Whatever was edited, the guest's data is where the guest writes it.
        let disks = live.parts
        next.tree["devices"]?.changeAll("disk") { disk in
            guard let used = disks[RecordedDomain.part(of: disk)]?.first, !DomainDisk(used).isRemovable,
                disk != used
            else { return }
            disk.attributes["type"] = used.attributes["type"]
            for name in ["source", "backingStore"] { disk[name] = used[name] }
            if disk["driver"] == nil { disk["driver"] = used["driver"] }
            disk["driver"]?.attributes["type"] = DomainDisk(used).format
        }
        next.edited = next.differences(to: live)
        next.serial = max(serial, live.serial + (next.edited.isEmpty ? 0 : 1))
        next.tree["name"] = tree["name"]
        // A running domain shows the model of its present host, which other hosts may lack.
        if wanted.tree["cpu"]?.attributes["mode"] == "host-model" { next.tree["cpu"] = wanted.tree["cpu"] }
        return next
    }

    private static func part(of device: XMLTree) -> String {
        switch device.name {
        case "disk": "devices/disk/" + DomainDisk(device).target
        case "interface": "devices/interface/" + (device["mac"]?.attributes["address"]?.lowercased() ?? "")
        case "controller":
            "devices/controller/" + ["type", "index"].map { device.attributes[$0] ?? "" }.joined()
        default: "devices/" + device.name
        }
    }

    private var parts: [String: [XMLTree]] {
        var parts = Dictionary(
            grouping: tree.children.filter { $0.name != "devices" && $0.name != "name" },
            by: \.name
        )
        parts["domain"] = [XMLTree("domain", tree.attributes)]
        return parts.merging(Dictionary(grouping: tree["devices"]?.children ?? [], by: RecordedDomain.part)) {
            $1
        }
    }

    private func differences(to other: RecordedDomain) -> Set<String> {
        let (own, others) = (parts, other.parts)
        return Set(own.keys).union(others.keys).filter { own[$0] != others[$0] }
    }

    private mutating func take(_ names: Set<String>, from other: RecordedDomain) {
        let others = other.parts
        func replace(_ name: String, in list: inout [XMLTree], by part: (XMLTree) -> String) {
            let place = list.firstIndex { part($0) == name } ?? list.count
            list.removeAll { part($0) == name }
            list.insert(contentsOf: others[name] ?? [], at: place)
        }
        for name in names.sorted() {
            if name == "domain" {
                tree.attributes = other.tree.attributes
            } else if name.hasPrefix("devices/") {
                tree.changeAll("devices") { replace(name, in: &$0.children, by: RecordedDomain.part) }
            } else {
                replace(name, in: &tree.children, by: \.name)
            }
        }
        freeAddresses(of: names)
    }

    /// Lets libvirt choose again where an edited device has the address of one that was hot-plugged.
    private mutating func freeAddresses(of names: Set<String>) {
        func place(_ device: XMLTree) -> [String: String]? {
            var place = device["address"]?.attributes
            place?["multifunction"] = nil
            // Each bus has its own drive addresses.
            if place?["type"] == "drive" { place?["kind"] = device["target"]?.attributes["bus"] }
            return place
        }
        tree.changeAll("devices") { devices in
            let isEdited = devices.children.map { names.contains(RecordedDomain.part(of: $0)) }
            let taken = Set(zip(devices.children, isEdited).compactMap { $1 ? nil : place($0) })
            for index in devices.children.indices where isEdited[index] {
                if place(devices.children[index]).map(taken.contains) == true {
                    devices.children[index]["address"] = nil
                }
            }
        }
    }
}
