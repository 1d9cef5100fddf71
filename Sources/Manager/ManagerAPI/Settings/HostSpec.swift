/// What an operator says about a host with `holdfast host set`.
package struct HostSpec: Codable, Hashable, Sendable {
    /// The rack, room or other group of hosts that can fail together.
    package var rack: String?
    /// This host's address of each device that VMs know by a name.
    package var devices: [String: String]?

    package static let devicePrefix = "device."

    package init() {}

    /// Whether a text can name a rule, a rack or a device.
    package static func isName(_ text: some StringProtocol) -> Bool {
        (1...64).contains(text.utf8.count) && text.first != "-"
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || "._-".contains($0) }
    }

    package static let nameSyntax = "1 to 64 letters, digits, '.', '_' or '-'"

    package var texts: [String: String] {
        var texts = Dictionary(uniqueKeysWithValues: (devices ?? [:]).map { (Self.devicePrefix + $0, $1) })
        texts["rack"] = rack
        return texts
    }

    /// This value with other settings; an empty text removes one.
    package func applying(_ texts: [String: String]) throws(SettingError) -> HostSpec {
        var spec = self
        for (key, text) in texts.sorted(by: { $0.key < $1.key }) {
            let device = String(key.dropFirst(Self.devicePrefix.count))
            if key == "rack" {
                guard text.isEmpty || Self.isName(text) else {
                    throw SettingError(description: "rack = '\(text.prefix(80))' is not \(Self.nameSyntax)")
                }
                spec.rack = text.isEmpty ? nil : text
            } else if key.hasPrefix(Self.devicePrefix), Self.isName(device), text.utf8.count <= 256 {
                var devices = spec.devices ?? [:]
                devices[device] = text.isEmpty ? nil : text
                spec.devices = devices.isEmpty ? nil : devices
            } else {
                throw SettingError(
                    description:
                        "'\(key.prefix(80))=\(text.prefix(80))' is neither rack=NAME nor device.NAME=ADDRESS"
                )
            }
        }
        guard Set((spec.devices ?? [:]).values).count == spec.devices?.count ?? 0 else {
            throw SettingError(description: "one device of a host cannot have two names")
        }
        return spec
    }
}
