package import LabPlatform

extension LibvirtHome {
    /// The libvirtd of a lab's host or clone.
    init(plan: LabPlan, name: String, number: Int) {
        let paths = LabPaths(root: plan.directory).host(name)
        let address = NetworkPlan(plan).address(number, on: .mgmt)
        self.init(host: name, run: paths.run + "/libvirt", state: paths.libvirt, address: address)
    }

    /// Writes what the next boot of the host needs.
    func prepare(_ plan: LabPlan, boot: String) throws(LabError) {
        let paths = LabPaths(root: plan.directory).host(host)
        let images = paths.run + "/boot"
        try FileTree.makeDirectory(images)
        try LibvirtHome.writeBootImage(in: images, host: host, boot: boot)
        try prepare(shared: paths.shared + "/guests", boot: images)
        try LabCeph(plan)?.writeSecret(in: state + "/etc/secrets")
    }

    /// Writes `guest.img`: the boot sector, then the record that names host and boot.
    ///
    /// The boot sector fills in the counter and the run at the offsets that boot_guest.S defines.
    package static func writeBootImage(in directory: String, host: String, boot: String) throws(LabError) {
        let record =
            "holdfast-guest/1 counter=0000000000 run=0000000000000000 pid=1 issued=0 machine= host=\(host) "
            + "boot=\(boot)\n"
        let path = directory + "/guest.img"
        FileTree.remove(path)
        let file = try LabDescriptor(path: path, flags: OpenFlags.createNew)
        // The BIOS wants a disk of at least a track.
        guard file.resize(to: 1 << 20) == 0, file.write(BootGuest.code + record.utf8, at: 0) == 0 else {
            throw LabError("cannot write the boot image \(path)")
        }
    }
}
