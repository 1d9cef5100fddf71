/// The note in a running domain's metadata about the drives that the pool may have emptied.
///
/// The note tells these drives from drives that a person has emptied. It migrates with the domain and ends
/// with it. Each attribute is a drive. Its value is empty for the recorded medium, and else the path of
/// another medium.
extension XMLTree {
    static let mediaNote = (prefix: "holdfast", name: "media", uri: "urn:holdfast:media:1")
    private static var mediaElement: String { "\(mediaNote.prefix):\(mediaNote.name)" }

    package var owedMedia: [String: String] {
        get {
            self["metadata"]?[XMLTree.mediaElement]?.attributes.filter { !$0.key.hasPrefix("xmlns") } ?? [:]
        }
        set {
            var metadata = self["metadata"] ?? XMLTree("metadata")
            let space = ["xmlns:" + XMLTree.mediaNote.prefix: XMLTree.mediaNote.uri]
            metadata[XMLTree.mediaElement] =
                newValue.isEmpty ? nil : XMLTree(XMLTree.mediaElement, newValue.merging(space) { $1 })
            self["metadata"] = metadata.children.isEmpty ? nil : metadata
        }
    }

    /// The drives with a medium that the VM can do without.
    package var optionalMedia: [DomainDisk] {
        drives.filter { $0.identity != nil && $0.startupPolicy != "mandatory" }
    }

    /// The empty drives of the running domain that the pool must fill, each with its medium.
    package func missingMedia(recorded: XMLTree) -> [DomainDisk] {
        let owed = owedMedia
        return drives.filter { $0.identity == nil }.compactMap { drive in
            guard let path = owed[drive.target] else { return nil }
            var tree = drive.tree
            if path.isEmpty {
                guard let medium = recorded.drive(drive.target), medium.identity != nil else { return nil }
                tree.attributes["type"] = medium.tree.attributes["type"]
                for name in ["source", "auth", "encryption"] { tree[name] = medium.tree[name] }
                if tree["driver"] == nil { tree["driver"] = medium.tree["driver"] }
                tree["driver"]?.attributes["type"] = medium.format ?? "raw"
            } else {
                (tree.attributes["type"], tree["source"]) = ("file", XMLTree("source", ["file": path]))
            }
            tree["target"]?.attributes["tray"] = nil
            return DomainDisk(tree)
        }
    }

    /// The domain for a start or a migration, in which libvirt may drop a medium that it does not find.
    package func withOptionalMedia(recorded: XMLTree) -> XMLTree {
        var (tree, owed) = (self, owedMedia)
        for medium in optionalMedia where !medium.target.isEmpty {
            let isRecorded = recorded.drive(medium.target)?.identity == medium.identity
            owed[medium.target] = isRecorded ? "" : medium.path
        }
        tree.owedMedia = owed
        tree["devices"]?.changeAll("disk") { element in
            let disk = DomainDisk(element)
            // libvirt can drop only a file or a volume.
            guard disk.isRemovable, disk.identity != nil, disk.startupPolicy == nil,
                ["file", "volume"].contains(element.attributes["type"])
            else { return }
            element["source"]?.attributes["startupPolicy"] = "optional"
        }
        return tree
    }

    /// The running domain without what the pool has done to its drives.
    package func withMedia(of recorded: XMLTree?) -> XMLTree {
        var (tree, owed) = (self, owedMedia)
        tree.owedMedia = [:]
        tree["devices"]?.changeAll("disk") { element in
            let disk = DomainDisk(element)
            guard disk.isRemovable, let own = recorded?.drive(disk.target),
                disk.identity == own.identity || disk.identity == nil && owed[disk.target] != nil
            else { return }
            element = own.tree
        }
        return tree
    }

    private var drives: [DomainDisk] {
        (self["devices"]?.all("disk") ?? []).map(DomainDisk.init).filter(\.isRemovable)
    }

    private func drive(_ target: String) -> DomainDisk? { drives.first { $0.target == target } }
}
