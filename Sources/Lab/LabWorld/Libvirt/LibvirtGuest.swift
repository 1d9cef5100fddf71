package import LabPlatform

/// A VM of the lab under libvirt: an emulated PC that boots from one sector and writes the same records
/// as any guest of the lab.
package struct LibvirtGuest: Sendable {
    package let name: String
    /// Its unique number among the lab's VMs, from 1.
    package let number: Int
    package var memoryMebibytes = 8
    /// The `source` element of its disk, if that is no file of the lab's disk services.
    var networkSource: String?

    package init(name: String, number: Int) {
        self.name = name
        self.number = number
    }

    /// Its identity, the same on each host.
    package var uuid: String {
        let digits = String(number, radix: 16)
        return "686f6c64-6661-4374-8000-" + String(repeating: "0", count: 12 - digits.count) + digits
    }

    /// The definition, the same on each host.
    ///
    /// Both disks have a boot order, because the BIOS ignores disks without one.
    package var definition: String {
        """
        <domain type='qemu'>
          <name>\(name)</name>
          <uuid>\(uuid)</uuid>
          <memory unit='MiB'>\(memoryMebibytes)</memory>
          <vcpu>1</vcpu>
          <os><type arch='x86_64' machine='pc'>hvm</type></os>
          <features><acpi/></features>
          <on_poweroff>destroy</on_poweroff>
          <on_reboot>restart</on_reboot>
          <on_crash>destroy</on_crash>
          <devices>
            <emulator>/usr/bin/qemu-system-x86_64</emulator>
            <disk type='file' device='disk'>
              <driver name='qemu' type='raw'/>
              <source file='\(LibvirtHome.bootImages)/\(name).img'/>
              <target dev='vda' bus='virtio'/>
              <readonly/>
              <boot order='1'/>
            </disk>
            <disk type='\(networkSource == nil ? "file" : "network")' device='disk'>
              <driver name='qemu' type='raw' cache='none'/>
              \(networkSource ?? "<source file='\(LibvirtHome.images)/\(name).disk'/>")
              <target dev='vdb' bus='virtio'/>
              <boot order='2'/>
            </disk>
            <controller type='usb' model='none'/>
            <memballoon model='none'/>
          </devices>
        </domain>

        """
    }

    /// Writes the host's boot image for it: the boot sector, then the record that names host and boot.
    package func writeBootImage(in folder: String, host: String, boot: String) throws(LabError) {
        let text = GuestRecord.bootText(vm: name, host: host, boot: boot)
        let record = Array(text.utf8) + [UInt8](repeating: 0, count: 512 - text.utf8.count)
        let path = "\(folder)/\(name).img"
        FileTree.remove(path)
        let file = try LabDescriptor(path: path, flags: OpenFlags.createNew)
        var code = BootGuest.code
        // This byte is the pause between two records, in ticks of 55 ms. A replicated write is costly.
        if networkSource != nil { code[509] = 6 }
        // The BIOS wants a disk of at least a track.
        let outcome = file.resize(to: 1 << 20)
        guard outcome == 0, file.write(code + record, at: 0) == 0 else {
            throw LabError("cannot write the boot image \(path)")
        }
    }
}

extension GuestRecord {
    /// The record template.
    ///
    /// The boot sector fills in the counter and run id at the offsets that boot_guest.S defines.
    static func bootText(vm: String, host: String, boot: String) -> String {
        "holdfast-guest/1 counter=0000000000 run=0000000000000000 pid=1 issued=0 machine=\(vm) host=\(host) "
            + "boot=\(boot)\n"
    }
}
