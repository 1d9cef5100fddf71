/// A device of the host that a domain takes for itself.
///
/// Its description is the address that operators write.
package enum HostDevice: Hashable, Sendable, CustomStringConvertible {
    /// Domain, bus, slot and function: `0000:03:00.0`.
    case pci([Int])
    /// Vendor and product: `usb:1234:5678`.
    case usbProduct([Int])
    /// Bus and device: `usb:1.4`.
    case usbPlace([Int])
    /// Adapter, bus, target and unit: `scsi:2:0:0:1`.
    case scsi([Int])
    /// `mdev:UUID`.
    case mediated(String)
    case file(String)
    case link(String)
    /// Any other, such as an iSCSI unit. It can be neither looked for nor replaced.
    case other(String)

    private static let pciKeys = ["domain", "bus", "slot", "function"]
    private static let scsiKeys = ["bus", "target", "unit"]

    /// What a device element takes; nil if it is emulated, or if the domain starts without it.
    init?(_ element: XMLTree) {
        let source = element["source"] ?? XMLTree("source")
        let (own, address) = (source.attributes, source["address"]?.attributes ?? [:])
        func numbers(_ keys: [String]) -> [Int] { keys.map { HostDevice.number(address[$0]) } }
        let type = element.attributes["type"] ?? ""
        switch (element.name, type) {
        case ("hostdev", "usb") where own["startupPolicy"] == "optional": return nil
        case ("hostdev", "usb") where source["vendor"] != nil,
            ("interface", "hostdev") where source["vendor"] != nil:
            self = .usbProduct(["vendor", "product"].map { HostDevice.number(source[$0]?.attributes["id"]) })
        case ("hostdev", "usb"): self = .usbPlace(numbers(["bus", "device"]))
        case ("hostdev", "pci"), ("interface", "hostdev"), ("disk", "nvme"):
            self = .pci(numbers(HostDevice.pciKeys))
        case ("hostdev", "mdev"): self = .mediated(address["uuid"]?.lowercased() ?? "")
        case ("hostdev", "scsi") where source["adapter"] != nil:
            let adapter = Int(source["adapter"]?.attributes["name"]?.filter(\.isNumber) ?? "") ?? 0
            self = .scsi([adapter] + numbers(HostDevice.scsiKeys))
        case ("hostdev", _): self = .other(own["name"] ?? own["wwpn"] ?? source.children.first?.text ?? type)
        case ("interface", "direct") where own["mode"] == "passthrough": self = .link(own["dev"] ?? "")
        case ("interface", "vdpa"), ("disk", "vhostvdpa"), ("input", "evdev"): self = .file(own["dev"] ?? "")
        case ("input", "passthrough"): self = .file(own["evdev"] ?? "")
        case ("tpm", _) where element["backend"]?.attributes["type"] == "passthrough":
            self = .file(element["backend"]?["device"]?.attributes["path"] ?? "/dev/tpm0")
        case (_, "dev") where own["path"] != "/dev/null": self = .file(own["path"] ?? "")
        default: return nil
        }
    }

    /// Reads what an operator wrote.
    init?(address: String) {
        let parts = address.split { $0 == ":" || $0 == "." }
        let (hex, decimal) = (parts.compactMap { Int($0, radix: 16) }, parts.compactMap { Int($0) })
        switch parts.first {
        case _ where address.hasPrefix("/"): self = .file(address)
        case _ where !address.contains(":"): self = .link(address)
        case "mdev": self = .mediated(address.dropFirst("mdev:".count).lowercased())
        case "usb" where address.contains(".") && decimal.count == 2: self = .usbPlace(decimal)
        case "usb" where hex.count == 2: self = .usbProduct(hex)
        case "scsi" where decimal.count == 4: self = .scsi(decimal)
        case _ where hex.count == parts.count && (3...4).contains(hex.count):
            self = .pci(Array(([0] + hex).suffix(4)))
        default: return nil
        }
    }

    package var description: String {
        func hex(_ number: Int, _ width: Int) -> String {
            let digits = String(number, radix: 16)
            return String(repeating: "0", count: max(0, width - digits.count)) + digits
        }
        return switch self {
        case .pci(let at): "\(hex(at[0], 4)):\(hex(at[1], 2)):\(hex(at[2], 2)).\(at[3])"
        case .usbProduct(let ids): "usb:\(hex(ids[0], 4)):\(hex(ids[1], 4))"
        case .usbPlace(let at): "usb:\(at[0]).\(at[1])"
        case .scsi(let at): "scsi:" + at.map { "\($0)" }.joined(separator: ":")
        case .mediated(let uuid): "mdev:" + uuid
        case .file(let name), .link(let name), .other(let name): name
        }
    }

    /// The element with this device in place of its own; nil if it takes another kind.
    func put(into element: XMLTree) -> XMLTree? {
        var (element, source) = (element, element["source"] ?? XMLTree("source"))
        func address(_ keys: [String], _ numbers: some Sequence<Int>) -> XMLTree {
            XMLTree("address", Dictionary(zip(keys, numbers.map { "\($0)" })) { $1 })
        }
        switch self {
        case .pci(let numbers):
            let type = source["address"]?.attributes["type"]
            source["address"] = address(HostDevice.pciKeys, numbers)
            source["address"]?.attributes["type"] = type
        case .usbProduct(let ids):
            source.children = zip(["vendor", "product"], ids).map {
                XMLTree($0, ["id": "0x" + String($1, radix: 16)])
            }
        case .usbPlace(let numbers): source.children = [address(["bus", "device"], numbers)]
        case .scsi(let numbers):
            source["adapter"]?.attributes["name"] = "scsi_host\(numbers[0])"
            source["address"] = address(HostDevice.scsiKeys, numbers.dropFirst())
        case .mediated(let uuid): source["address"] = XMLTree("address", ["uuid": uuid])
        case .file(let path) where element.name == "tpm":
            element["backend"]?["device"] = XMLTree("device", ["path": path])
        case .file(let name), .link(let name):
            for key in ["dev", "evdev", "path"] where source.attributes[key] != nil {
                source.attributes[key] = name
            }
        case .other: return nil
        }
        if element["source"] != nil { element["source"] = source }
        return HostDevice(element) == self ? element : nil
    }

    /// Reads a number with C's prefixes, as libvirt does.
    private static func number(_ text: String?) -> Int {
        guard let text else { return 0 }
        if text.hasPrefix("0x") { return Int(text.dropFirst(2), radix: 16) ?? 0 }
        return Int(text, radix: text.hasPrefix("0") ? 8 : 10) ?? Int(text) ?? 0
    }
}

extension XMLTree {
    /// The domain with this host's devices; `map` gives the new address for each address in the definition.
    package func replacingDevices(_ map: [String: String]) throws(DomainXMLError) -> XMLTree {
        var tree = self
        for (index, element) in (self["devices"]?.children ?? []).enumerated() {
            guard let own = HostDevice(element)?.description, let address = map[own], address != own else {
                continue
            }
            // Throw rather than keep the old address, which may be a vital device of this host.
            guard let replaced = HostDevice(address: address)?.put(into: element) else {
                throw .unfitDevice(own, replacement: address)
            }
            tree["devices"]?.children[index] = replaced
        }
        return tree
    }
}

extension DomainXML {
    /// The devices that bind the domain to a host.
    package var ties: [HostDevice] {
        // Drop duplicates, because a console repeats the first serial port.
        allDevices.compactMap(HostDevice.init).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }

    package func replacingDevices(_ map: [String: String]) throws(DomainXMLError) -> DomainXML {
        map.isEmpty ? self : try DomainXML(tree.replacingDevices(map).document)
    }
}
