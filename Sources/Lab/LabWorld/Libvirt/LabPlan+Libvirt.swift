import LabPlatform

extension LabPlan {
    /// The VMs as libvirt guests.
    package var libvirtGuests: [LibvirtGuest] {
        guests.enumerated().map { index, plan in
            var guest = LibvirtGuest(name: plan.name, number: index + 1)
            guest.networkSource = LabCeph(self)?.source(image: plan.name)
            return guest
        }
    }

    /// The time limit from a start order to the guest's first write.
    ///
    /// An emulated PC starts slowly on a busy machine.
    package var guestSeconds: Double { driver == .libvirt ? 45 : 2 }
}

extension LibvirtHome {
    /// The libvirtd of a lab's host, from 1.
    init(plan: LabPlan, host: Int) {
        let paths = LabPaths(root: plan.directory).host("lab\(host)")
        self.init(
            host: "lab\(host)",
            run: paths.run + "/libvirt",
            state: paths.state + "/libvirt",
            address: NetworkPlan(plan).address(host, on: .mgmt)
        )
    }

    /// Writes what the next boot of the host needs.
    func prepare(_ plan: LabPlan, boot: String) throws(LabError) {
        let paths = LabPaths(root: plan.directory).host(host)
        let images = paths.run + "/boot"
        try FileTree.makeFolder(images)
        for guest in plan.libvirtGuests { try guest.writeBootImage(in: images, host: host, boot: boot) }
        try prepare(shared: paths.shared + "/guests", boot: images)
        try LabCeph(plan)?.writeSecret(in: state + "/etc/secrets")
    }
}
