import LabWorld

/// A VM of the lab under libvirt: an emulated PC that boots from one sector and writes the same records
/// as any guest of the lab.
struct LibvirtGuest: Sendable {
    let name: String
    /// Its unique number among the lab's VMs, from 1.
    let number: Int
    var memoryMebibytes = 8

    /// Its identity, the same on each host.
    var uuid: String {
        let digits = String(number, radix: 16)
        return "686f6c64-6661-4374-8000-" + String(repeating: "0", count: 12 - digits.count) + digits
    }

    /// The definition, the same on each host.
    ///
    /// Both disks have a boot order, because the BIOS ignores disks without one.
    var definition: String {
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
              <source file='\(LibvirtHome.bootImages)/guest.img'/>
              <target dev='vda' bus='virtio'/>
              <readonly/>
              <boot order='1'/>
            </disk>
            <disk type='file' device='disk'>
              <driver name='qemu' type='raw' cache='none'/>
              <source file='\(LibvirtHome.images)/\(name).disk'/>
              <target dev='vdb' bus='virtio'/>
              <boot order='2'/>
            </disk>
            <controller type='usb' model='none'/>
            <memballoon model='none'/>
          </devices>
        </domain>

        """
    }
}
