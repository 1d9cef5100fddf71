/// The parts of a libvirt domain definition that Holdfast needs.
///
/// This immutable value is parsed from libvirt's XML, or from the text in the pool record, on whichever
/// thread needs it. Its extensions derive the `GuestNeeds`, the disks, and what the host must have. None of
/// them does I/O; `StartChecks` compares the result with the host.
///
/// Every value has a name, a valid UUID and a memory size. `tree` keeps the elements that Holdfast does not
/// know, and lacks those that `RecordedDomain` adds.
package struct DomainXML: Hashable, Sendable {
    package let name: String
    /// The domain's identity, the same on every host; in lower case, as libvirt writes it.
    package let uuid: String
    /// The most memory that the domain may take, in MiB, rounded up.
    package let memoryMiB: Int
    package let tree: XMLTree
    /// The disks that the domain's guest still has, although an edit removes them from its next start.
    let leavingDisks: [String]

    package init(_ text: String) throws(DomainXMLError) {
        var tree = try XMLTree(parsing: text)
        leavingDisks = tree[RecordedDomain.extras]?.all("edit").compactMap { DevicePairs.Edit($0).disk } ?? []
        tree[RecordedDomain.extras] = nil
        guard tree.name == "domain" else { throw .malformed("it begins with <\(tree.name)>") }
        func value(_ name: String) throws(DomainXMLError) -> String {
            guard let text = tree[name]?.text.trimmed, !text.isEmpty else { throw .missing(name) }
            return text
        }
        name = try value("name")
        uuid = try DomainXML.checked(uuid: value("uuid"))
        memoryMiB = try DomainXML.mebibytes(
            value("memory"),
            unit: tree["memory"]?.attributes["unit"] ?? "KiB"
        )
        self.tree = tree
    }

    /// How many processors the domain starts with; nil where it does not say.
    package var cpuCount: Int? { tree["vcpu"].flatMap { Int($0.attributes["current"] ?? $0.text.trimmed) } }

    /// The processor model that the host must support; nil accepts any, as an emulated processor does.
    package var cpuModel: String? {
        tree.attributes["type"] == "kvm" ? tree["cpu"]?["model"]?.text.trimmed : nil
    }

    /// The size of the domain's huge pages in MiB, 0 for the host's default size; nil if it uses none.
    package var hugePageMiB: Int? {
        guard let pages = tree["memoryBacking"]?["hugepages"] else { return nil }
        let page = pages["page"]?.attributes ?? [:]
        return (try? DomainXML.mebibytes(page["size"] ?? "", unit: page["unit"] ?? "KiB")) ?? 0
    }

    private static func checked(uuid text: String) throws(DomainXMLError) -> String {
        let digits = text.lowercased().filter { $0 != "-" }
        guard digits.count == 32, digits.allSatisfy(\.isHexDigit) else { throw .badValue("uuid", text) }
        var uuid = ""
        for (index, digit) in digits.enumerated() {
            if [8, 12, 16, 20].contains(index) { uuid += "-" }
            uuid.append(digit)
        }
        return uuid
    }

    /// libvirt's units: powers of 1024 with an i or as a single letter, of 1000 with a B alone.
    private static func mebibytes(_ text: String, unit: String) throws(DomainXMLError) -> Int {
        let factors: [String: Int] = [
            "b": 1, "bytes": 1, "KB": 1000, "k": 1 << 10, "KiB": 1 << 10, "MB": 1_000_000, "M": 1 << 20,
            "MiB": 1 << 20, "GB": 1_000_000_000, "G": 1 << 30, "GiB": 1 << 30, "TB": 1_000_000_000_000,
            "T": 1 << 40, "TiB": 1 << 40,
        ]
        guard let count = Int(text), count > 0, let factor = factors[unit] else {
            throw .badValue("memory", "\(text) \(unit)")
        }
        let (bytes, isTooMuch) = count.multipliedReportingOverflow(by: factor)
        guard !isTooMuch else { throw .badValue("memory", "\(text) \(unit)") }
        return bytes >> 20 + (bytes & (1 << 20 - 1) > 0 ? 1 : 0)
    }
}

/// Why a text is not a usable definition.
package enum DomainXMLError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The text is not well-formed XML.
    case malformed(String)
    /// An element is missing or empty.
    case missing(String)
    /// An element has an invalid value.
    case badValue(String, String)
    /// The operator has mapped a device to an address of another kind.
    case unfitDevice(String, replacement: String)

    package var description: String {
        switch self {
        case .malformed(let what): "it is not domain XML: \(what)"
        case .missing(let element):
            "it has no <\(element)>; 'virsh dumpxml --inactive --security-info NAME' writes a complete one"
        case .unfitDevice(let own, let replacement):
            "'\(replacement)' cannot replace the device \(own); correct it with 'holdfast host set'"
        case .badValue(let element, let text): "<\(element)> holds '\(text)'"
        }
    }
}
