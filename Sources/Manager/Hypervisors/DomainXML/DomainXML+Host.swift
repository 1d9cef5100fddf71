/// What a domain needs of its host besides disks and memory.
extension DomainXML {
    private var allDevices: [XMLTree] { tree["devices"]?.children ?? [] }

    /// Files and folders that must exist at its start: shared folders, ROMs, and the folders of logs.
    package var hostPaths: [String] {
        allDevices.flatMap { device -> [String] in
            let source = device["source"]?.attributes ?? [:]
            let isFile = device.name != "disk" && device.attributes["type"] == "file"
            let logs = [isFile ? source["path"] : nil, device["log"]?.attributes["file"]].compactMap { $0 }
            let folders = logs.map { String($0[..<($0.lastIndex(of: "/") ?? $0.startIndex)]) }
            let own = [device.name == "filesystem" ? source["dir"] : nil, device["rom"]?.attributes["file"]]
            // libvirt makes its own folders.
            return (own.compactMap { $0 } + folders.filter { !$0.contains("/libvirt/") })
                .filter { $0.hasPrefix("/") }
        }
    }

    /// Whether its UEFI variables exist already, so that no template is needed.
    package func hasVariablesFile(isMissing: (String) -> Bool) -> Bool {
        nvram.map { !isMissing($0) } ?? true
    }

    /// The file from which libvirt makes its UEFI variables, if the definition names one.
    package var variablesTemplate: [String] {
        tree["os"]?["nvram"]?.attributes["template"].map { [$0] } ?? []
    }

    /// What its interfaces of one type are attached to: `network`, `bridge` or `direct`.
    package func attachments(of type: String) -> [String] {
        interfaces.filter { $0.attributes["type"] == type }.compactMap {
            $0["source"]?.attributes[type == "direct" ? "dev" : type]
        }
    }

    package var networkFilters: [String] { interfaces.compactMap { $0["filterref"]?.attributes["filter"] } }

    private var interfaces: [XMLTree] { allDevices.filter { $0.name == "interface" } }

    /// The IPv4 addresses for VNC or SPICE that not every host has.
    package var consoleAddresses: [String] {
        allDevices.filter { $0.name == "graphics" }.flatMap { graphics -> [String] in
            let listeners = graphics.all("listen").map(\.attributes)
            guard !listeners.isEmpty else { return graphics.attributes["listen"].map { [$0] } ?? [] }
            return listeners.filter { $0["type"] == "address" }.compactMap { $0["address"] }
        }.filter { address in
            let numbers = address.split(separator: ".").map { UInt8($0) }
            return numbers.count == 4 && !numbers.contains(nil) && numbers[0] != 0 && numbers[0] != 127
        }
    }

    /// The highest processor of the host that a `cpuset` names.
    package var highestPinnedCPU: Int? {
        (tree.all("vcpu") + (tree["cputune"]?.children ?? [])).compactMap { $0.attributes["cpuset"] }
            .compactMap(DomainXML.highestCPU).max()
    }

    /// The highest number in a list such as `0-3,^2,8`.
    package static func highestCPU(in list: String) -> Int? {
        list.split(separator: ",").flatMap { $0.split(separator: "-") }.compactMap { Int(String($0).trimmed) }
            .max()
    }
}
