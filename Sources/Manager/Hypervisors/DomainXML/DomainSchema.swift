/// Who checks each part of libvirt's schema of a domain.
///
/// A test compares this table with the installed schema. What is not in it is reported as not checked.
package enum DomainSchema {
    package enum Coverage: Sendable {
        /// The part takes nothing from the host that another host could lack.
        case needless
        /// `StartChecks` or a `HostNeed` checks it.
        case holdfast
        /// libvirt's own validation compares the part with the emulator.
        case libvirt
        case notChecked
    }

    /// An element, or one kind of an element.
    package struct Part: Sendable {
        /// As a definition has it.
        package let text: String
        /// Nil if the part is not in the table.
        package let coverage: Coverage?
        /// The first path that the part names.
        package var path: String?
    }

    /// Each row has a prefix for its words: `/` for the elements of the domain, `devices/` for devices,
    /// nothing for the elements inside either, `DEVICE=` for kinds, and `=` for kinds of character devices.
    private static let rows: [(prefix: String, Coverage, words: String)] = [
        ("/", .needless, "name uuid genid title description metadata on_reboot on_poweroff on_crash"),
        ("/", .needless, "on_lockfailure currentMemory memtune iothreadids defaultiothread throttlegroups"),
        ("/", .holdfast, "memory memoryBacking vcpu cputune numatune blkiotune os sysinfo seclabel devices"),
        ("/", .holdfast, "resource"),
        ("/", .libvirt, "cpu vcpus maxMemory iothreads features clock pm keywrap"),
        ("/", .notChecked, "bootloader bootloader_args idmap perf launchSecurity"),
        ("devices/", .holdfast, "emulator disk lease filesystem interface input hostdev graphics console"),
        (
            "devices/", .holdfast,
            "parallel serial channel smartcard redirdev rng tpm shmem memory vsock pstore"
        ),
        ("devices/", .libvirt, "controller sound audio video hub redirfilter crypto watchdog memballoon"),
        ("devices/", .libvirt, "nvram panic iommu"),
        ("", .needless, "alias address boot bootmenu bios cmdline smbios target readonly shareable serial"),
        ("", .needless, "wwn vendor product geometry blockio iotune throttlefilters privateData mirror mac"),
        ("", .needless, "link guest ip route tune coalesce port teaming lockspace key uuid size stats rate"),
        ("", .needless, "master pcihole64 usbdev codec audio channel image jpeg zlib playback streaming"),
        ("", .needless, "clipboard mouse filetransfer protocol reconnect slices snapshot cookies readahead"),
        (
            "", .needless,
            "timeout ssl initiator active_pcr_banks msi alignsize pmem nosharepages locked access"
        ),
        (
            "", .needless,
            "allocation discard weight shares period quota global_period global_quota input output"
        ),
        (
            "", .needless,
            "emulator_period emulator_quota iothread_period iothread_quota fibrechannel seclabel"
        ),
        ("", .needless, "space_hard_limit space_soft_limit downscript mtu bandwidth transient"),
        (
            "", .holdfast,
            "source backend backingStore dataStore auth encryption host config knownHosts identity"
        ),
        ("", .holdfast, "loader nvram kernel initrd dtb shim acpi hugepages vcpupin emulatorpin iothreadpin"),
        ("", .holdfast, "varstore"),
        (
            "", .holdfast,
            "memory memnode nodemask device path log rom script filterref portForward local listen"
        ),
        ("", .holdfast, "gl binary server cid adapter partition vlan"),
        ("", .libvirt, "type firmware driver model profile"),
        ("", .notChecked, "vcpusched iothreadsched emulatorsched cachetune memorytune reservations pagesize"),
        (
            "", .notChecked,
            "virtualport backenddomain certificate database idmap block char interface"
        ),
        ("", .notChecked, "root init initarg initenv initdir inituser initgroup"),
        ("disk=", .holdfast, "file block dir network volume nvme vhostuser vhostvdpa"),
        ("interface=", .needless, "user null default"),
        ("interface=", .holdfast, "network bridge direct ethernet hostdev vdpa vhostuser server udp passt"),
        ("interface=", .notChecked, "client mcast internal vds"),
        ("filesystem=", .holdfast, "mount"),
        ("filesystem=", .libvirt, "file block bind ram template"),
        ("hostdev=", .holdfast, "pci usb scsi mdev"),
        ("hostdev=", .notChecked, "scsi_host storage misc net"),
        ("input=", .holdfast, "passthrough evdev"),
        ("input=", .libvirt, "keyboard mouse tablet"),
        ("graphics=", .holdfast, "vnc spice"),
        ("graphics=", .notChecked, "sdl rdp desktop dbus egl-headless"),
        ("audio=", .libvirt, "none spice"),
        ("audio=", .notChecked, "alsa coreaudio dbus file jack oss pipewire pulseaudio sdl"),
        ("controller=", .libvirt, "ccid fdc ide isa pci sata scsi usb virtio-serial xenbus"),
        ("hub=", .libvirt, "usb"),
        ("smartcard=", .holdfast, "passthrough"),
        ("smartcard=", .notChecked, "host host-certificates"),
        ("rng=", .holdfast, "random egd builtin"),
        ("tpm=", .holdfast, "emulator passthrough external file dir"),
        ("memory=", .holdfast, "dimm nvdimm virtio-mem virtio-pmem"),
        ("memory=", .notChecked, "sgx-epc"),
        ("crypto=", .libvirt, "qemu builtin"),
        ("crypto=", .notChecked, "lkcf"),
        ("=", .holdfast, "dev file pipe tcp udp unix"),
        ("=", .libvirt, "null pty vc stdio spicevmc spiceport qemu-vdagent nmdm"),
        ("=", .notChecked, "dbus"),
    ]

    private static let table: [String: Coverage] = rows.reduce(into: [:]) { table, row in
        for word in row.words.split(separator: " ") { table[row.prefix + word] = row.1 }
    }

    /// The elements of the domain whose children can take something from the host.
    private static let containers: Set = [
        "os", "memoryBacking", "cputune", "numatune", "blkiotune", "resource",
    ]

    /// The parts of a domain, down to the sources and backends of its devices.
    package static func parts(of domain: XMLTree) -> [Part] {
        domain.children.flatMap { element -> [Part] in
            // An element of another namespace goes to the emulator unread.
            guard !element.name.contains(":") else {
                return [Part(text: "<\(element.name)>", coverage: .notChecked)]
            }
            let own = Part(
                text: "<\(element.name)>",
                coverage: table["/" + element.name],
                path: element.firstPath
            )
            if element.name == "devices" { return element.children.flatMap(parts(ofDevice:)) }
            return [own] + (containers.contains(element.name) ? inner(element.children, of: element) : [])
        }
    }

    private static func parts(ofDevice device: XMLTree) -> [Part] {
        let own = Part(
            text: "<\(device.name)>",
            coverage: table["devices/" + device.name],
            path: device.firstPath
        )
        guard own.coverage != nil else { return [own] }
        let ends = device.all("source") + device.all("backend")
        let kinds =
            ([device] + ends + ends.flatMap { $0.all("source") }).map { $0.attributes["type"] }
            + device.all("backend").map { $0.attributes["model"] }
            + [["smartcard": "mode", "memory": "model"][device.name].flatMap { device.attributes[$0] }]
        // Ignore 'pci' on a disk; it is only the source type of an NVMe disk.
        let named = kinds.compactMap(\.self).filter { device.name != "disk" || $0 != "pci" }.map { kind in
            let coverage = table["\(device.name)=\(kind)"] ?? table["=" + kind]
            return Part(text: "<\(device.name)> of type \(kind)", coverage: coverage, path: own.path)
        }
        return [own] + named + inner(device.children + ends.flatMap(\.children), of: device)
    }

    private static func inner(_ elements: [XMLTree], of parent: XMLTree) -> [Part] {
        elements.map {
            Part(text: "<\($0.name)> in <\(parent.name)>", coverage: table[$0.name], path: $0.firstPath)
        }
    }
}

extension DomainXML {
    /// The parts that no host checks before a start, sorted.
    package var notChecked: [String] {
        var texts = DomainSchema.parts(of: tree).filter { $0.coverage ?? .notChecked == .notChecked }.map(
            \.text
        )
        // Servers of character devices are not checked: a probe would take the guest's place there.
        for end in characterEnds where ["tcp", "unix"].contains(end.attributes["type"]) {
            guard let source = end["source"]?.attributes, source["mode"] == "connect" else { continue }
            texts.append(
                "the server " + ["host", "service", "path"].compactMap { source[$0] }.joined(separator: ":")
            )
        }
        if let partition = tree["resource"]?["partition"]?.text, partition != "/machine" {
            texts.append("the partition \(partition)")
        }
        for disk in neededLayers where disk.tree["source"]?.attributes["protocol"] != nil {
            if disk.servers == nil { texts.append("the server of its disk \(disk.identity ?? "")") }
        }
        for case .other(let name) in ties { texts.append("the device \(name)") }
        return Set(texts).sorted()
    }
}
