import ManagerAPI

/// The definition of a simulated VM; its text is `NAME#VERSION#DISK#SPARES`, or at first only the name.
struct SimulatedDefinition: Hashable {
    /// The VM's name, which also serves as its UUID; a clone's name ends with a plus sign.
    var name: String
    /// Grows with each edit.
    var version = 0
    /// The generation of its disk, which grows with each copy.
    var disk = 0
    /// How many empty disks it has besides.
    var spareCount = 0

    init(_ text: String) {
        let parts = text.utf8.split(separator: UInt8(ascii: "#")).map { String(Substring($0)) }
        name = parts.first ?? ""
        let numbers = parts.dropFirst().compactMap { Int($0) }
        if numbers.count == 3 { (version, disk, spareCount) = (numbers[0], numbers[1], numbers[2]) }
    }

    var text: String { version + disk == 0 ? name : "\(name)#\(version)#\(disk)#\(spareCount)" }
    var isClone: Bool { name.hasSuffix("+") }
    /// The VM whose disk it has.
    var original: String { isClone ? String(name.dropLast()) : name }

    func diskName(_ generation: Int) -> String { "\(original)/\(generation)" }

    var needs: GuestNeeds {
        var needs = GuestNeeds()
        (needs.uuid, needs.storages, needs.disks) = (name, [diskName(disk)], [diskName(disk): .write])
        needs.gateBypass = ""
        needs.networks = [SimulatedHypervisor.bridge]
        for spare in 0..<spareCount { needs.disks?["\(name)/spare\(spare)"] = .write }
        return needs
    }
}

/// What a host's libvirt and hook keep across boots.
struct LibvirtFiles: Equatable {
    var definitions: [String: SimulatedDefinition] = [:]
    var autostarts: Set<String> = []
    /// When the last emulator of each domain migrated away, in seconds of the world.
    var migrations: [String: Int64] = [:]
    /// The hook's lists of VMs and disks.
    var guarded: Set<String> = []
}
