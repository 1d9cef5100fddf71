/// The parts of a libvirt domain definition that Holdfast needs.
package struct DomainXML: Hashable, Sendable {
    /// The domain's name.
    package let name: String
    /// Its identity, the same on every host; in lower case, as libvirt writes it.
    package let uuid: String
    /// The most memory that it may take, in MiB, rounded up.
    package let memoryMiB: Int
    /// What ties it to one host: passed-through devices, in the words of the definition.
    package let ties: [String]
    /// How many processors it has; nil where it does not say.
    package let cpuCount: Int?
    /// The processor model that the host must support; nil accepts any.
    package let cpuModel: String?
    /// The files and devices of the host that hold its disks; not those that may be missing.
    package let disks: [String]
    /// The bridges, networks and interfaces of the host that it is on.
    package let networks: [String]

    /// Reads a definition.
    package init(_ text: String) throws(DomainXMLError) {
        var walk = XMLWalk(text)
        var values: [String: String] = [:]
        var unit = "KiB"
        var devices = DomainDevices()
        var isEmulated = false
        while let event = try walk.next() {
            switch event {
            case .open(let name, let attributes):
                if walk.place == ["domain", "memory"] { unit = attributes["unit"] ?? unit }
                if walk.place.count == 1 {
                    guard name == "domain" else { throw .malformed("it begins with <\(name)>") }
                    isEmulated = attributes["type"] != "kvm"
                }
                devices.meet(walk.place, attributes)
            case .text(let text):
                if walk.place == ["domain", "cpu", "model"] { values["cpu model", default: ""] += text }
                guard walk.place.count == 2, walk.place[0] == "domain" else { continue }
                values[walk.place[1], default: ""] += text
            case .close: break
            }
        }
        func value(_ name: String) throws(DomainXMLError) -> String {
            let text = values[name].map(DomainXML.trimmed) ?? ""
            guard !text.isEmpty else { throw .missing(name) }
            return text
        }
        name = try value("name")
        uuid = try DomainXML.checked(uuid: value("uuid"))
        memoryMiB = try DomainXML.mebibytes(value("memory"), unit: unit)
        (ties, disks, networks) = (devices.ties, devices.disks, devices.networks)
        cpuCount = values["vcpu"].flatMap { Int(DomainXML.trimmed($0)) }
        // An emulated processor can be of any model.
        cpuModel = isEmulated ? nil : values["cpu model"].map(DomainXML.trimmed)
    }

    private static func trimmed(_ text: String) -> String {
        var rest = text[...].drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return String(rest)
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
    /// It is not well-formed XML.
    case malformed(String)
    /// An element is missing or empty.
    case missing(String)
    /// An element has an invalid value.
    case badValue(String, String)

    package var description: String {
        switch self {
        case .malformed(let what): "it is not domain XML: \(what)"
        case .missing(let element):
            "it has no <\(element)>; 'virsh dumpxml --inactive --security-info NAME' writes a complete one"
        case .badValue(let element, let text): "<\(element)> holds '\(text)'"
        }
    }
}
