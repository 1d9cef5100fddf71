/// What differs between versions of libvirt and QEMU.
extension XMLTree {
    /// The domain with the CPU check that a host can make before a start.
    ///
    /// libvirt writes `full` into the XML of every running domain. That also refuses the features that a
    /// newer QEMU adds.
    var withPartialCPUCheck: XMLTree {
        var tree = self
        if tree["cpu"]?.attributes["check"] == "full" { tree["cpu"]?.attributes["check"] = "partial" }
        return tree
    }

    /// The domain without its passed-through cards, which are checked as devices of the host.
    package var withoutPassedCards: XMLTree {
        var tree = self
        tree["devices"]?.children.removeAll { $0.name == "interface" && $0.attributes["type"] == "hostdev" }
        return tree
    }

    /// Whether libvirt insists on the CPU flag `ht`, or on its absence; nil for sockets of one thread.
    package var hasHTFlag: Bool? {
        guard let cpu = self["cpu"], cpu.attributes["check"] == "full",
            let shape = cpu["topology"]?.attributes,
            self["os"]?["type"]?.attributes["arch"] == "x86_64",
            ["dies", "cores", "threads"].contains(where: { shape[$0] ?? "1" != "1" })
        else { return nil }
        return cpu.all("feature").contains { $0.attributes == ["policy": "require", "name": "ht"] }
    }

    /// Whether the domain has a virtio device; libvirt names that in a device's type, model or bus.
    package var hasVirtioDevice: Bool {
        (self["devices"]?.children ?? []).contains { device in
            [
                device.attributes["type"], device.attributes["model"], device.attributes["bus"],
                device["model"]?.attributes["type"], device["target"]?.attributes["bus"],
                device["driver"]?.attributes["type"],
            ].contains { $0?.hasPrefix("virtio") == true }
        }
    }

    /// From `virsh capabilities`: the machine type for each alias of the host's own architecture.
    package var machineAliases: [String: String] {
        let own = all("guest").compactMap { $0["arch"] }.filter {
            $0.attributes["name"] == self["host"]?["cpu"]?["arch"]?.text
        }
        return own.flatMap { $0.all("machine") }.reduce(into: [:]) {
            $0[$1.text] = $1.attributes["canonical"]
        }
    }
}
