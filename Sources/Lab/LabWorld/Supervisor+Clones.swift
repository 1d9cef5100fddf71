import FoundationEssentials
import LabPlatform

/// Clones: hosts that run under another host's name.
extension Supervisor {
    /// All hosts and all clones created so far.
    var machines: [LabHost] { hosts + clones }

    /// Boots a clone of this host from a copy of what the host has on its own disk now.
    func startClone(of original: LabHost, _ kind: LabClone) throws(LabError) {
        let number = LabClone.number(of: original.index)
        let known = clones.first { $0.index == number }
        let clone = if let known { known } else { try makeClone(of: original) }
        guard clone.power == .off else {
            throw LabError(
                "\(original.name) has a clone already: 'holdfast-lab fault end-clone \(original.name)' ends it"
            )
        }
        try copyState(of: original, to: clone)
        let identity = kind.sharesHardwareId ? FileTree.text(original.paths.hardwareId) : nil
        try FileTree.write(identity ?? UUID().uuidString + "\n", to: clone.paths.hardwareId)
        try copyConfiguration(of: original, to: clone)
        network.repair(host: number)
        if kind.reachesOnlyStorage { network.silent.insert(LabPort(number, .mgmt)) }
        try applyNetwork()
        clone.power = .booting(due: LabClock.now)
    }

    /// Switches the clone of this host off, if there is one.
    func endClone(of original: LabHost) {
        let number = LabClone.number(of: original.index)
        guard let clone = clones.first(where: { $0.index == number }), clone.power != .off else { return }
        hostEnded(clone, cause: "end of the clone", staysOff: true)
        network.repair(host: number)
    }

    /// Creates a clone, whose hardware and storage path remain until the lab ends.
    private func makeClone(of original: LabHost) throws(LabError) -> LabHost {
        let name = LabClone.name(of: original.name)
        let host = paths.host(name)
        for directory in [host.devices, host.shared, host.state, host.run, host.logs] {
            try FileTree.makeDirectory(directory)
        }
        try FileTree.write(name + "\n", to: host.root + "/name")
        try SkewedClock.drift(host.clock, partsPerMillion: 0)
        let clone = try makeHost(LabClone.number(of: original.index), name: name)
        if plan.statefile == .block {
            try LoopDevices.attach(clone.paths.statefile, as: clone.paths.statefileDevice)
        }
        clone.standsFor = original.paths.root
        clones.append(clone)
        return clone
    }

    /// Copies the state directory and libvirt's files, as a disk image would.
    private func copyState(of original: LabHost, to clone: LabHost) throws(LabError) {
        var error = ""
        // Retry, because a file that is replaced while it is copied fails the copy.
        for _ in 0..<5 {
            for directory in [clone.paths.state, clone.paths.libvirt] { FileTree.removeAll(directory) }
            let directories = [original.paths.state, original.paths.libvirt].filter(FileTree.exists)
            let copy = ProgramStart("/bin/cp", ["-a"] + directories + [clone.paths.root])
            let (end, output) = try Processes.outcome(copy)
            if end == .exited(0) { return }
            error = output
        }
        throw LabError("cannot copy \(original.paths.state): \(error)")
    }

    private func copyConfiguration(of original: LabHost, to clone: LabHost) throws(LabError) {
        // A host that has just lost its state has no copy of the pool configuration; its clone fetches one.
        let copy = clone.paths.state + "/pool/configuration.json"
        let files = [
            (original.paths.configuration, clone.paths.configuration), (original.paths.key, clone.paths.key),
        ]
        for (from, to) in files + (FileTree.exists(copy) ? [(copy, copy)] : []) {
            guard let text = FileTree.text(from) else { throw LabError("cannot read \(from)") }
            try FileTree.write(LabClone.adapting(text, of: original.index, in: plan), to: to, mode: 0o600)
        }
    }
}
