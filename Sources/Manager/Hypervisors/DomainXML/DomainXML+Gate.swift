extension DomainXML {
    /// The first part that could write or send past the host's gate; nil if there is none ([GATE-1]).
    ///
    /// The domain's `storages` are judged on each host. A part counts as a bypass unless it is known to pass
    /// the gate.
    var gateBypass: String? {
        if tree["qemu:commandline"] != nil || tree["qemu:override"] != nil {
            return "options of its own for QEMU"
        }
        if let device = ties.first { return "the passed-through device \(device)" }
        for disk in disks
        where disk.isWritable && disk.identity != nil || disk.tree.attributes["type"] == "vhostuser" {
            let isKnown =
                disk.path != nil || disk.volume != nil || disk.servers != nil
                || disk.name?.hasPrefix("rbd:") == true
            if !isKnown || disk.isOptional || disk.tree["source"]?["dataStore"] != nil {
                return "the disk \(disk.target)"
            }
        }
        let plain = [
            "bridge", "network", "direct", "ethernet", "user", "server", "client", "mcast", "udp", "null",
        ]
        return allDevices.first { device in
            switch device.name {
            case "interface": !plain.contains(device.attributes["type"] ?? "")
            case "disk": device.attributes["type"] == "nvme"
            case "filesystem": device["readonly"] == nil
            case "hostdev", "shmem": true
            default: false
            }
        }.map { "a <\($0.name)> of the type '\($0.attributes["type"] ?? "")'" }
    }
}
