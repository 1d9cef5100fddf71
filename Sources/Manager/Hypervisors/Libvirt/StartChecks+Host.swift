import StorageAccess

/// What a definition needs of the host besides the right disks and memory.
extension StartChecks {
    /// The files that the emulator opens at a start.
    var fileNeeds: [HostNeed] {
        var needs = domain.storages.filter { !listedBases.contains($0) }.map(HostNeed.path)
        for disk in domain.disks where !disk.isOptional && disk.tree.attributes["type"] != "dir" {
            guard let path = try? path(of: disk) else { continue }
            let isRelabeled = disk.tree["source"]?.forbidsRelabeling != true && !domain.tree.forbidsRelabeling
            // A transient disk gets an overlay beside its image. Unless domains share the image, the emulator
            // opens it for writing first (findings/transient-disk-is-opened-for-writing.sh).
            let transient = disk.tree["transient"]?.attributes
            let isWritten = transient.map { $0["shareBacking"] != "yes" } ?? disk.isWritable
            needs += [.path(path), .disk(path, isWritten: isWritten, isRelabeled: isRelabeled)]
            if transient != nil { needs.append(.directory(DiskImages.directory(of: path))) }
            let bases =
                disk.format == "qcow2" && !StartChecks.isVolume(path) ? disk.images(at: path).map(\.path) : []
            needs += bases.dropFirst().flatMap {
                [.path($0), .disk($0, isWritten: false, isRelabeled: isRelabeled)]
            }
        }
        let templates =
            domain.hasVariablesFile(isMissing: DiskImages.isMissing) ? [] : domain.variablesTemplate
        return needs + templates.map(HostNeed.path)
    }

    /// The backing images that the definition lists; the list may be out of date, unlike the images' headers.
    var listedBases: [String] { domain.disks.flatMap { $0.chain.dropFirst() } }

    /// Why this host's emulator refuses the definition; nil if it does not.
    func emulatorRefusal(of definition: XMLTree) -> String? {
        do throws(LibvirtError) { try connection.validate(definition.withPartialCPUCheck) } catch {
            // Trust only these errors; others occur for good definitions too, as nothing is really set up.
            let isSure =
                error.kind == .definition || error.kind == .unsupported
                || ["Unknown CPU model", "Cannot check QEMU binary"].contains {
                    error.description.contains($0)
                }
            if isSure { return error.description }
        }
        return nil
    }
}

extension XMLTree {
    /// Whether this domain or disk source keeps libvirt from changing the owners of files.
    var forbidsRelabeling: Bool {
        all("seclabel").contains { $0.attributes["model"] == "dac" && $0.attributes["relabel"] == "no" }
    }
}
