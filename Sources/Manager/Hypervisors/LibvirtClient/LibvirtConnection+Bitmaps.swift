import FoundationEssentials

/// Dirty bitmaps that a backup tool has made without libvirt, as QEMU's QMP reference describes them.
extension LibvirtConnection {
    private struct Reply<Value: Decodable>: Decodable { let `return`: Value }

    private struct Node: Decodable {
        struct Bitmap: Decodable {
            let name: String?
            let inconsistent: Bool?
        }

        enum CodingKeys: String, CodingKey {
            case name = "node-name"
            case bitmaps = "dirty-bitmaps"
        }

        let name: String
        let bitmaps: [Bitmap]?
    }

    private struct Removal: Encodable {
        let execute = "block-dirty-bitmap-remove"
        let arguments: [String: String]
    }

    /// Removes the bitmaps of a running domain that QEMU calls inconsistent, and returns their names.
    ///
    /// Removal is all that QEMU allows for such a bitmap. One in a read-only backing image stays.
    func removeInconsistentBitmaps(of uuid: String) throws(LibvirtError) -> [String] {
        let query = #"{"execute": "query-named-block-nodes", "arguments": {"flat": true}}"#
        let reply = try monitorCommand(query, to: uuid, "list the bitmaps of")
        guard let nodes = try? JSONDecoder().decode(Reply<[Node]>.self, from: Data(reply.utf8)).return else {
            throw LibvirtError(.refused, "QEMU has answered \(reply.prefix(200))")
        }
        var removed: [String] = []
        for node in nodes {
            for case let name? in (node.bitmaps ?? []).filter({ $0.inconsistent == true }).map(\.name) {
                let command = try? JSONEncoder().encode(
                    Removal(arguments: ["node": node.name, "name": name])
                )
                let text = String(decoding: command ?? Data(), as: UTF8.self)
                let reply = Data(try monitorCommand(text, to: uuid, "remove a bitmap of").utf8)
                let isDone = (try? JSONDecoder().decode(Reply<[String: String]>.self, from: reply)) != nil
                if isDone, !removed.contains(name) { removed.append(name) }
            }
        }
        return removed
    }
}
