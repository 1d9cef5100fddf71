/// A domain that proves that a host can create a VM's emulator, and shares nothing with that VM.
///
/// It takes over only the elements that are known to be harmless.
package struct TestVM {
    package static let name = "holdfast-test-vm"
    /// Each host adds 12 digits, because hosts may share the directory of TPM states.
    package static let uuidPrefix = "686f6c64-6661-4374-8001-"

    package private(set) var tree: XMLTree
    /// The parts of the definition that the test VM lacks, although a start could fail on them.
    package private(set) var untried: [String] = []
    /// The names of the empty raw files that the test VM needs in its directory.
    package private(set) var disks: [String] = []
    private let directory: String

    private static let keptElements: Set = [
        "memory", "maxMemory", "currentMemory", "vcpu", "vcpus", "iothreads", "iothreadids",
        "defaultiothread",
        "numatune", "features", "cpu", "clock", "pm",
    ]
    /// These elements describe the VM, or act only while it runs.
    private static let needlessElements: Set = [
        "name", "uuid", "genid", "title", "description", "metadata", "sysinfo", "on_poweroff", "on_reboot",
        "on_crash", "on_lockfailure",
    ]
    private static let keptDevices: Set = [
        "emulator", "controller", "sound", "hub", "watchdog", "memballoon", "panic", "iommu", "redirfilter",
    ]

    /// Makes a test VM for `domain`; `directory` takes the test VM's disks and UEFI variables.
    package init(for domain: DomainXML, uuid: String, directory: String) {
        self.directory = directory
        tree = XMLTree("domain", ["type": domain.tree.attributes["type"] ?? ""])
        tree.children = [XMLTree("name", text: TestVM.name), XMLTree("uuid", text: uuid)]
        for var element in domain.tree.withPartialCPUCheck.children {
            switch element.name {
            case "os": element = system(element, hasVariables: domain.nvram != nil)
            case "devices": element.children = element.children.compactMap { device($0) }
            case "cputune": element.children.removeAll { !$0.name.hasSuffix("pin") }
            case _ where TestVM.keptElements.contains(element.name): break
            case _ where TestVM.needlessElements.contains(element.name): continue
            default:
                skip("<\(element.name)>")
                continue
            }
            tree.children.append(element)
        }
    }

    /// The host's programs and firmware that the test VM names.
    var software: [String] {
        let (os, devices) = (tree["os"], tree["devices"])
        let tpm = devices?["tpm"].map { _ in "/usr/bin/swtpm" }
        return [devices?["emulator"]?.text, os?["loader"]?.text, template, tpm].compactMap { $0 }
    }

    /// A domain with only its emulator and machine type, which starts on any healthy host.
    var control: XMLTree {
        var bare = tree
        bare.children.removeAll { !["name", "uuid", "os", "devices"].contains($0.name) }
        bare["memory"] = XMLTree("memory", ["unit": "MiB"], text: "64")
        bare["os"]?.attributes = [:]
        bare["os"]?.children.removeAll { $0.name != "type" }
        bare["devices"]?.children.removeAll { $0.name != "emulator" }
        return bare
    }

    var template: String? { tree["os"]?["nvram"]?.attributes["template"] }

    @discardableResult
    private mutating func skip(_ part: String) -> XMLTree? {
        if !untried.contains(part) { untried.append(part) }
        return nil
    }

    private mutating func system(_ own: XMLTree, hasVariables: Bool) -> XMLTree {
        var os = own
        os.children.removeAll { !["type", "firmware", "loader", "bios"].contains($0.name) }
        if own["kernel"] != nil { skip("its kernel") }
        if let template = own["varstore"]?.attributes["template"] {
            os["varstore"] = XMLTree(
                "varstore",
                ["template": template, "path": directory + "/varstore.json"]
            )
        }
        let loader = own["loader"]?.attributes ?? [:]
        if loader["type"] == "pflash", loader["readonly"] != "yes" {
            os["loader"] = skip("its writable firmware")
        } else if hasVariables || own["nvram"] != nil {
            let attributes = own["nvram"]?.attributes.filter { $0.key != "type" } ?? [:]
            os["nvram"] = XMLTree("nvram", attributes, text: directory + "/nvram")
        }
        return os
    }

    private mutating func device(_ own: XMLTree) -> XMLTree? {
        var device = own
        let (type, backend) = (own.attributes["type"] ?? "", own["backend"])
        switch own.name {
        case _ where TestVM.keptDevices.contains(own.name): break
        case "disk": return disk(own)
        case "interface" where !["hostdev", "vdpa"].contains(type): return interface(own)
        case "serial", "parallel", "console", "channel", "redirdev": return characterDevice(own)
        case "graphics" where ["vnc", "spice"].contains(type):
            if (own.attributes["port"].flatMap { Int($0) } ?? 0) > 0, own.attributes["autoport"] != "yes" {
                skip("its console port")
            }
            if own["gl"]?.attributes["enable"] == "yes" { skip("3D acceleration") }
            device.attributes = ["type": type]
            device.children = [XMLTree("listen", ["type": "none"])]
        case "video":
            if own["model"]?["acceleration"]?.attributes["accel3d"] == "yes" { skip("3D acceleration") }
            device["driver"] = nil
            device["model"]?["acceleration"] = nil
        case "audio" where !["none", "spice"].contains(type):
            skip("<audio> of type \(type)")
            (device.attributes["type"], device.children) = ("none", [])
        case "audio": break
        case "input" where own["source"] == nil: break
        case "rng" where backend?.attributes["model"] != "egd":
            guard ["", "/dev/random", "/dev/urandom"].contains(backend?.text) else { return skip("<rng>") }
        case "tpm" where backend?.attributes["type"] == "emulator":
            // libvirt makes a state for the test VM's UUID, and deletes it at the end.
            device["backend"]?.attributes["persistent_state"] = nil
            device["backend"]?["source"] = nil
        case "memory" where ["dimm", "virtio-mem"].contains(own.attributes["model"]): device["source"] = nil
        default: return skip("<\(own.name)>" + (type.isEmpty ? "" : " of type \(type)"))
        }
        return device
    }

    private mutating func disk(_ own: XMLTree) -> XMLTree {
        var kind = own.attributes["device"] ?? "disk"
        if kind == "lun" {
            skip("the SCSI commands of \(DomainDisk(own).target)")
            kind = "disk"
        }
        var disk = XMLTree("disk", ["type": "file", "device": kind])
        disk.attributes["model"] = own.attributes["model"]
        let kept = ["target", "address", "readonly", "blockio", "geometry", "vendor", "product"]
        disk.children = own.children.filter { kept.contains($0.name) }
        disk["target"]?.attributes["tray"] = nil
        let options = ["iothread", "queues", "queue_size", "iommu", "ats", "packed"]
        disk["driver"] = XMLTree(
            "driver",
            own["driver"]?.attributes.filter { options.contains($0.key) } ?? [:]
        )
        disk["driver"]?.attributes.merge(["name": "qemu", "type": "raw"]) { $1 }
        // End the name in `.img`: AppArmor lets libvirt's helper read only files with a usual suffix.
        disks.append("disk\(disks.count).img")
        disk["source"] = XMLTree("source", ["file": "\(directory)/disk\(disks.count - 1).img"])
        return disk
    }

    /// A tap device on no bridge: a port on a real bridge could take the VM's place in a virtual switch.
    private func interface(_ own: XMLTree) -> XMLTree {
        let hasTap = ["network", "bridge", "direct", "ethernet"].contains(own.attributes["type"])
        var interface = XMLTree("interface", ["type": hasTap ? "ethernet" : "user"])
        let kept = ["model", "address", "rom"] + (hasTap ? ["driver"] : [])
        interface.children = own.children.filter { kept.contains($0.name) }
        // Drop the vfio driver, which belongs to a network of passed-through cards.
        if interface["driver"]?.attributes["name"] == "vfio" { interface["driver"] = nil }
        interface["link"] = XMLTree("link", ["state": "down"])
        return interface
    }

    private mutating func characterDevice(_ own: XMLTree) -> XMLTree? {
        var device = own
        device.children.removeAll { ["log", "protocol", "boot"].contains($0.name) }
        let type = own.attributes["type"] ?? "pty"
        if ["spicevmc", "spiceport", "qemu-vdagent"].contains(type) { return device }
        device["source"] = nil
        // libvirt chooses a socket in the domain's own directory.
        if type == "unix", own.name == "channel", own["target"]?.attributes["type"] == "virtio" {
            return device
        }
        if !["pty", "null", "vc", "file"].contains(type) { skip("<\(own.name)> of type \(type)") }
        device.attributes = ["type": "null"]
        return own.name == "redirdev" || own["target"]?.attributes["type"] == "guestfwd" ? nil : device
    }
}
