import ManagerAPI
import StorageAccess

extension DomainXML {
    /// The disks with these targets, or all that the VM writes; throws if a copy of one would do harm.
    func disksToMove(_ devices: [String]) throws(DiskMoveError) -> [DomainDisk] {
        let written = disks.filter { $0.isWritable && !$0.isRemovable }
        if let unknown = devices.first(where: { !written.map(\.target).contains($0) }) {
            throw DiskMoveError(
                "the VM writes no disk '\(unknown)'; it has \(written.map(\.target).joined(separator: ", "))"
            )
        }
        let chosen = written.filter { devices.isEmpty || devices.contains($0.target) }
        for disk in chosen {
            guard let reason = disk.copyObstacle else { continue }
            throw DiskMoveError("the disk \(disk.target) \(reason); choose other disks with --disk")
        }
        return chosen
    }

    /// The definition with the copies in place of their disks.
    func withDisks(_ copies: [DiskMove.Copy]) -> XMLTree {
        var tree = tree
        tree["devices"]?.changeAll("disk") { disk in
            guard let copy = copies.first(where: { $0.device == DomainDisk(disk).target }) else { return }
            let new = DomainDisk(copy, format: nil).tree
            (disk.attributes["type"], disk["source"]) = (new.attributes["type"], new["source"])
            if copy.isMirror { disk["driver"]?.attributes["type"] = "raw" }
            disk["backingStore"] = nil
        }
        return tree
    }
}

extension DomainDisk {
    init(file: String, format: String?) {
        var tree = XMLTree("disk", ["type": "file"])
        tree["source"] = XMLTree("source", ["file": file])
        tree["driver"] = XMLTree("driver", ["type": format ?? "raw"])
        self.init(tree)
    }

    /// A mirror is raw, whatever `format` its source has.
    init(_ copy: DiskMove.Copy, format: String?) {
        var tree = DomainDisk(file: copy.to, format: copy.isMirror ? nil : format).tree
        if copy.isMirror {
            (tree.attributes["type"], tree["source"]) = ("block", XMLTree("source", ["dev": copy.to]))
        }
        self.init(tree)
    }

    func isCopied(to path: String) -> Bool { tree["mirror"].flatMap { DomainDisk($0).path } == path }

    /// Whether the backing images that the definition lists, if any, are those of `images`.
    func hasChain(_ images: [ImageLayer]) -> Bool {
        layers.enumerated().dropFirst().allSatisfy { depth, layer in
            guard layer.identity != nil else { return images.count == depth }
            return images.dropFirst(depth).first
                == layer.path.map { ImageLayer(path: $0, isQCOW2: layer.format == "qcow2") }
        }
    }

    fileprivate var copyObstacle: String? {
        func has(_ part: String) -> Bool {
            layers.contains { $0.tree[part] ?? $0.tree["source"]?[part] != nil }
        }
        if isShareable { return "is shared with other VMs" }
        if has("encryption") { return "is encrypted, and its copy would not be" }
        if has("mirror") { return "has a block job" }
        let isPlain =
            name != nil && tree.attributes["device"] != "lun" && tree.attributes["type"] != "dir"
            && ["raw", "qcow2"].contains(format ?? "raw") && !has("slices") && !has("dataStore")
        return isPlain ? nil : "is not a plain raw or qcow2 image"
    }
}
