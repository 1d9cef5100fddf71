import ManagerAPI

/// What a domain keeps on its host besides disks, and what else it takes from there.
extension DomainXML {
    /// The files in which libvirt keeps the domain's UEFI variables and TPM state.
    package var firmware: [String] { [varstore ?? nvram].compactMap(\.self) + tpmStates }

    var tpmStates: [String] {
        let backends = allDevices.filter { $0.name == "tpm" }.compactMap { $0["backend"] }
        return backends.filter { $0.attributes["type"] == "emulator" }.map { backend in
            let (isOld, own) = (backend.attributes["version"] == "1.2", backend["source"]?.attributes ?? [:])
            if own["type"] == "file", let path = own["path"] { return path }
            let directory = own["path"] ?? "/var/lib/libvirt/swtpm/\(uuid)/\(isOld ? "tpm1.2" : "tpm2")"
            return directory + (isOld ? "/tpm-00.permall" : "/tpm2-00.permall")
        }
    }

    /// Since libvirt 12.1, UEFI variables can be in this file instead of `nvram`.
    var varstore: String? {
        tree["os"]?["varstore"].map { $0.attributes["path"] ?? "/var/lib/libvirt/qemu/varstore/\(name).json" }
    }

    /// The directories and files besides disks that hold the domain's data, and so must be the same on all
    /// hosts.
    var sharedData: [String] {
        allDevices.compactMap { device in
            switch device.name {
            case "filesystem": device["source"]?.attributes["dir"]
            case "memory": device["source"]?["path"]?.text.trimmed
            default: nil
            }
        }.filter { $0.hasPrefix("/") }
    }

    /// A path that may hold state of the guest, and that the pool can neither carry nor check.
    var unknownState: String? {
        DomainSchema.parts(of: tree).lazy.filter { $0.coverage == nil }.compactMap(\.path).first
            ?? tpmStates.first { $0.hasPrefix("/dev/") }
    }

    /// The programs that libvirt starts for the domain, besides the emulator.
    var helpers: [HostNeed] {
        let placements = [tree["vcpu"], tree["numatune"]?["memory"]].map { $0?.attributes["placement"] }
        var needs: [HostNeed] = placements.contains("auto") ? [.program("numad")] : []
        for device in allDevices {
            let driver = device["driver"]?.attributes ?? [:]
            if driver["type"] == "virtiofs", device["binary"]?.attributes["path"] == nil,
                device["source"]?.attributes["socket"] == nil
            {
                needs.append(.vhostUser(type: "fs"))
            }
            if device.name == "video", driver["name"] == "vhostuser" { needs.append(.vhostUser(type: "gpu")) }
            if device["backend"]?.attributes["type"] == "passt" { needs.append(.program("passt")) }
            if device["virtualport"]?.attributes["type"] == "openvswitch" {
                needs.append(.program("ovs-vsctl"))
            }
            if device["source"]?["reservations"]?.attributes["managed"] == "yes" {
                needs.append(.program("qemu-pr-helper"))
            }
        }
        return needs + (tpmStates.isEmpty ? [] : [.program("swtpm")])
    }

    /// The paths in QEMU's own arguments: those that it opens, and those that it makes.
    var argumentPaths: (opened: [String], made: [String]) {
        let values = (tree["qemu:commandline"]?.all("qemu:arg") ?? []).map { $0.attributes["value"] ?? "" }
        var found = (opened: [String](), made: [String]())
        for (option, value) in zip([""] + values, values) where option != "-append" {
            let makes =
                ["-D", "-pidfile", "-trace", "-serial", "-debugcon", "-monitor", "-qmp", "-vnc"].contains(
                    option
                )
                || ["file,", "filter-dump,", "memory-backend-file,"].contains(where: value.hasPrefix)
                || value.contains(",server") && !value.contains(",server=off")
            for field in value.split(separator: ",") {
                // As in `/a`, `file=/a` and `unix:/a`, but not `tcp://a` and `name=opt/a`.
                guard let slash = field.firstIndex(of: "/"), !field[slash...].hasPrefix("//"),
                    slash == field.startIndex || "=:".contains(field[field.index(before: slash)])
                else { continue }
                let path = String(field[slash...])
                if makes || field.hasPrefix("logfile=") {
                    found.made.append(path)
                } else {
                    found.opened.append(path)
                }
            }
        }
        return found
    }

    /// What the domain takes of a host's limited resources, apart from `GuestNeeds.networks`.
    var countedNeeds: [String: Int]? { hugePageMiB.map { [GuestNeeds.hugePages(sizeMiB: $0): memoryMiB] } }
}

extension XMLTree {
    /// The first path that this element or one inside it names.
    var firstPath: String? {
        ([text.trimmed] + attributes.values.sorted()).first { $0.hasPrefix("/") }
            ?? children.lazy.compactMap(\.firstPath).first
    }

    /// The running domain with each transient disk in place of libvirt's overlay for this run.
    func withoutTransientOverlays(state: DomainXML?) -> XMLTree {
        var tree = self
        tree["devices"]?.changeAll("disk") { disk in
            guard disk["transient"] != nil, let path = DomainDisk(disk).path,
                let mark = path.firstRange(of: DomainDisk.transientMark)
            else { return }
            let base = (state?.disks.first { $0.path == path }?.tree ?? disk)["backingStore"]
            disk["source"] = XMLTree("source", ["file": String(path[..<mark.lowerBound])])
            disk["driver"]?.attributes["type"] = base?["format"]?.attributes["type"] ?? "qcow2"
            disk["backingStore"] = nil
        }
        return tree
    }
}

extension DomainDisk {
    /// libvirt appends this and the domain's name to the path of a transient disk, for its overlay.
    static let transientMark = ".TRANSIENT-"
}
