import Config
import FoundationEssentials
import LinuxPlatform
import ManagerAPI

/// The disks of the domain that libvirt gives to its hook.
///
/// libvirt waits for the hook, and the command line does not link libvirt. So volumes are looked up in
/// libvirt's files.
struct HookDomain: Sendable {
    /// A disk, or an image that the definition lists below one.
    struct Source: Sendable {
        enum Place: Sendable {
            case path(String)
            /// As in `GuestNeeds.disks`.
            case volume(name: String)
            case network(protocol: String, name: String)
        }

        let place: Place
        let use: GuestNeeds.DiskUse
        let isQCOW2: Bool
        /// The source is the overlay that libvirt makes for one run.
        let isTransient: Bool
    }

    let text: String
    let name: String
    /// Nil if the text is no domain XML.
    let sources: [Source]?
    /// The other files that the emulator writes for the guest: UEFI variables and persistent memory.
    let stateFiles: [String]

    init(_ text: String) {
        let root = try? XMLNode(parsing: text)
        let devices = root?["devices"]?.children ?? []
        self.text = text
        name = root?["name"]?.text ?? "the domain"
        sources =
            root?.name == "domain" ? devices.filter { $0.name == "disk" }.flatMap(HookDomain.sources) : nil
        let nvram = root?["os/nvram"].map { $0["source"]?.attributes["file"] ?? $0.text }
        stateFiles = ([nvram] + devices.map { $0.name == "memory" ? $0["source/path"]?.text : nil })
            .compactMap(\.self)
    }

    static func fromStandardInput() -> HookDomain {
        HookDomain(sequence(state: ()) { _ in readLine(strippingNewline: false) }.joined())
    }

    private static func sources(of disk: XMLNode) -> [Source] {
        let isTransient = disk["transient"] != nil
        let isWritten = disk["readonly"] == nil && !isTransient && disk.attributes["device"] != "cdrom"
        let use: GuestNeeds.DiskUse = !isWritten ? .read : disk["shareable"] == nil ? .write : .share
        return sequence(first: disk) { $0["backingStore"] }.enumerated().compactMap { depth, layer in
            place(layer["source"]?.attributes ?? [:]).map {
                Source(
                    place: $0,
                    use: depth == 0 ? use : .read,
                    isQCOW2: (layer["driver"] ?? layer["format"])?.attributes["type"] == "qcow2",
                    isTransient: depth == 0 && isTransient
                )
            }
        }
    }

    private static func place(_ source: [String: String]) -> Source.Place? {
        if let path = source["file"] ?? source["dev"] ?? source["dir"] { return .path(path) }
        if let pool = source["pool"] {
            return .volume(name: "\(VolumePlace.prefix)\(pool)/\(source["volume"] ?? "")")
        }
        return source["protocol"].map { .network(protocol: $0, name: source["name"] ?? "") }
    }

    /// Where this host has the file or volume with this name; nil if libvirt's files do not say.
    static func path(
        of name: String,
        directories: [String] = ["/run/libvirt/storage", "/etc/libvirt/storage"]
    )
        -> String?
    {
        guard name.hasPrefix(VolumePlace.prefix) else { return name.hasPrefix("/") ? name : nil }
        let parts = name.dropFirst(VolumePlace.prefix.count).split(separator: "/", maxSplits: 1)
        guard parts.count == 2 else { return nil }
        for directory in directories {
            guard let bytes = try? SmallFile.read("\(directory)/\(parts[0]).xml"),
                let root = try? XMLNode(parsing: String(decoding: bytes, as: UTF8.self))
            else { continue }
            // The file of an active pool has one more element around it.
            let pool = root["pool"] ?? root
            guard ["dir", "fs", "netfs", "logical"].contains(pool.attributes["type"]) else { return nil }
            return pool["target/path"].map { "\($0.text)/\(parts[1])" }
        }
        return nil
    }
}

extension HookDomain.Source {
    /// The source's file or device on this host; nil if it has none, or the path is not known.
    var path: String? {
        switch place {
        case .path(let path): path
        case .volume(let name): HookDomain.path(of: name)
        case .network: nil
        }
    }
}
