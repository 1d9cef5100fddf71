/// A VM to register with the pool.
package struct Registration: Hashable, Sendable {
    package var name: String
    package var spec = VMSpec()
    /// The definition, in the driver's format.
    package var definition: String
    /// Where the VM should run first; nil for the emptiest host.
    package var host: Int?
    /// Start the VM at once.
    package var isStarted = true
    /// What the VM needs besides memory, according to the driver of the host that receives the request.
    package var needs: GuestNeeds?
    /// From a backup: the newest serial of each firmware file.
    package var firmwareSerials: [String: Int]?
    /// From a backup: why the VM must not start until the operator confirms it.
    package var holds: [Hold] = []
    /// From a backup.
    package var diskTrail: DiskTrail?

    package init(name: String, spec: VMSpec, definition: String) {
        self.name = name
        self.spec = spec
        self.definition = definition
    }

    /// A VM with the defaults for everything that is a choice.
    package init(name: String, memoryMiB: Int, definition: String) {
        self.name = name
        self.definition = definition
        spec.memoryMiB = memoryMiB
    }
}

// In a backup, the keys of the spec stand beside the others.
extension Registration: Codable {
    enum CodingKeys: String, CodingKey, CaseIterable {
        case name, definition, host, isStarted, needs, firmwareSerials
        case holds, diskTrail
    }

    package init(from decoder: any Decoder) throws {
        spec = try VMSpec(from: decoder)
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        name = try fields.decode(String.self, forKey: .name)
        definition = try fields.decode(String.self, forKey: .definition)
        host = try fields.decodeIfPresent(Int.self, forKey: .host)
        isStarted = try fields.decode(Bool.self, forKey: .isStarted)
        needs = try fields.decodeIfPresent(GuestNeeds.self, forKey: .needs)
        firmwareSerials = try fields.decodeIfPresent([String: Int].self, forKey: .firmwareSerials)
        holds = try fields.decodeIfPresent([Hold].self, forKey: .holds) ?? []
        diskTrail = try fields.decodeIfPresent(DiskTrail.self, forKey: .diskTrail)
    }

    package func encode(to encoder: any Encoder) throws {
        try spec.encode(to: encoder)
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(name, forKey: .name)
        try fields.encode(definition, forKey: .definition)
        try fields.encodeIfPresent(host, forKey: .host)
        try fields.encode(isStarted, forKey: .isStarted)
        try fields.encodeIfPresent(needs, forKey: .needs)
        try fields.encodeIfPresent(firmwareSerials, forKey: .firmwareSerials)
        if !holds.isEmpty { try fields.encode(holds, forKey: .holds) }
        try fields.encodeIfPresent(diskTrail, forKey: .diskTrail)
    }
}

/// A change of a VM; what it leaves out stays as it is.
package struct VMSettingsChange: Codable, Hashable, Sendable {
    package var name: String
    /// New values for keys of `VMSpec.table`.
    package var settings: [String: String]

    private enum CodingKeys: String, CodingKey {
        case name = "target"
        case settings
    }

    package init(name: String, settings: [String: String] = [:]) {
        self.name = name
        self.settings = settings
    }
}

/// A definition that replaces the recorded one.
package struct NewDefinition: Codable, Hashable, Sendable {
    package var text: String
    /// The hash of the definition on which this change is based.
    ///
    /// The change is refused if the recorded definition has another hash by then.
    package var basedOn: String?
    /// Filled in by the driver.
    package var needs: GuestNeeds?
    /// Nil unless the host has seen the guest change its disks.
    package var diskTrail: DiskTrail?

    package init(text: String, basedOn: String?, needs: GuestNeeds? = nil) {
        self.text = text
        self.basedOn = basedOn
        self.needs = needs
    }
}
