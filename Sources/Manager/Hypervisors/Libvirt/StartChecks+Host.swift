import LinuxPlatform

/// What a definition needs of the host besides disks and memory.
///
/// libvirt's own check of a definition sets nothing up, so it finds none of this.
extension StartChecks {
    /// What this host lacks, as a sentence about the host; nil if nothing is known.
    func hostLack() -> String? {
        let firmware =
            domain.hasVariablesFile(isMissing: DiskImages.isMissing) ? [] : domain.variablesTemplate
        if let path = (domain.hostPaths + firmware).first(where: DiskImages.isMissing) {
            return "does not reach \(path)"
        }
        if let networks = try? connection.activeNetworks(),
            let name = domain.attachments(of: "network").first(where: { !networks.contains($0) })
        {
            return "has no active network '\(name)'"
        }
        if let table = StartChecks.text("/proc/self/net/dev") {
            let links = table.split(separator: "\n").map { $0.drop { $0 == " " }.prefix { $0 != ":" } }
            let wanted = domain.attachments(of: "bridge") + domain.attachments(of: "direct")
            if let name = wanted.first(where: { !links.contains($0[...]) }) {
                return "has no interface \(name)"
            }
        }
        if let name = domain.networkFilters.first(where: connection.lacksNetworkFilter) {
            return "has no network filter '\(name)'"
        }
        if let address = domain.consoleAddresses.first(where: StartChecks.lacksAddress) {
            return "does not have the address \(address), on which the VM's console listens"
        }
        let online = SmallFile.firstLine(of: "/sys/devices/system/cpu/online").flatMap(DomainXML.highestCPU)
        if let online, let pinned = domain.highestPinnedCPU, pinned > online {
            return "has no processor \(pinned), to which the VM is pinned"
        }
        return nil
    }

    /// Why this host's emulator refuses the definition; nil if it does not.
    func emulatorRefusal(of definition: XMLTree) -> String? {
        var tree = definition
        // Only a running emulator does the full check. The partial one finds missing features beforehand.
        if tree["cpu"]?.attributes["check"] == "full" { tree["cpu"]?.attributes["check"] = "partial" }
        do throws(LibvirtError) { try connection.validate(tree.document) } catch {
            // Other errors also occur for good definitions, because nothing is really set up.
            let isSure =
                error.kind == .definition || error.kind == .unsupported
                || ["Unknown CPU model", "Cannot check QEMU binary"].contains {
                    error.description.contains($0)
                }
            if isSure { return error.description }
        }
        return nil
    }

    /// The kernel's routing table has a line `|-- ADDRESS` and then `/32 host LOCAL` for each own address.
    private static func lacksAddress(_ address: String) -> Bool {
        guard let lines = text("/proc/self/net/fib_trie")?.split(separator: "\n") else { return false }
        return !zip(lines, lines.dropFirst()).contains {
            $0.hasSuffix(" " + address) && $1.hasSuffix("LOCAL")
        }
    }

    private static func text(_ path: String) -> String? {
        (try? SmallFile.read(path, limit: 1 << 20)).map { String(decoding: $0, as: UTF8.self) }
    }
}
