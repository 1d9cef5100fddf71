import LabPlatform

/// The command line of one emulator.
struct VMArguments {
    let plan: VMPlan
    let kernel: VMKernel
    let host: Int
    let initrd: String

    /// All arguments.
    ///
    /// The emulator creates the sockets.
    func words(monitor: String, shell: String, reports: String) -> [String] {
        machine + clock + console(shell) + ["-qmp", "unix:\(monitor),server=on,wait=off"] + channel(reports)
            + network
            + disks + watchdog
    }

    private var machine: [String] {
        [
            // A processor without vector instructions beyond SSE: emulating those costs a third of a boot.
            "-nodefaults", "-no-user-config", "-display", "none", "-machine", "q35", "-accel", "tcg", "-cpu",
            "Nehalem",
            "-smp", "1", "-m", "\(plan.memoryMebibytes)", "-name", "lab\(host)",
            "-kernel", kernel.image, "-initrd", initrd, "-append", commandLine,
        ]
    }

    /// Counts two nanoseconds per instruction, like a dedicated processor from 2005.
    private var clock: [String] {
        plan.hasSteadyClocks ? ["-icount", "shift=1,align=off,sleep=on", "-rtc", "clock=vm"] : []
    }

    private var commandLine: String {
        // no_timer_check: the kernel's test of its timer fails where emulation has to share a busy computer.
        let caged = plan.cagedHost == host ? "yes" : "no"
        return
            "console=ttyS0 quiet loglevel=5 no_timer_check mitigations=off nokaslr"
            + " lab.host=lab\(host) lab.address=\(plan.address(host))"
            + " lab.storage=\(plan.storageAddresses(host).joined(separator: ","))"
            + " lab.caged=\(caged) lab.disks=\(plan.lab.guests.map(\.name).joined(separator: ","))"
    }

    private func console(_ shell: String) -> [String] {
        [
            "-chardev", "stdio,id=console,signal=off", "-serial", "chardev:console",
            "-chardev", "socket,id=shell,path=\(shell),server=on,wait=off", "-serial", "chardev:shell",
        ]
    }

    /// A separate channel for the daemon's status.
    ///
    /// Starting a program for each query would cost an emulated processor half a second.
    private func channel(_ reports: String) -> [String] {
        [
            "-device", "virtio-serial-pci,id=channels",
            "-chardev", "socket,id=reports,path=\(reports),server=on,wait=off",
            "-device", "virtserialport,bus=channels.0,nr=1,chardev=reports,name=reports",
        ]
    }

    /// Each cable ends at the lab's own switch, in whose namespace the emulator runs.
    private var network: [String] {
        plan.links.flatMap { link in
            [
                "-netdev", "tap,id=\(link.rawValue),ifname=\(link.port(host)),script=no,downscript=no",
                "-device",
                "virtio-net-pci,netdev=\(link.rawValue),mac=52:54:00:88:0\(link.number):0\(host),romfile=",
            ]
        }
    }

    /// The statefile, the host's own disk, the VMs' disks, in this order: vda, vdb, vdc, ...
    private var disks: [String] {
        let paths = LabPaths(root: plan.lab.directory).host("lab\(host)")
        let shared = [paths.statefile] + [paths.root + "/state.img"]
        let guests = plan.lab.guests.map { paths.shared + "/guests/\($0.name).disk" }
        return (shared + guests).enumerated().flatMap { index, path in
            [
                // The disk service acknowledges a write once it is on the disk. QEMU must not buffer it.
                "-drive",
                "file=\(path),if=none,id=disk\(index),format=raw,cache=writethrough,file.locking=off",
                "-device", "virtio-blk-pci,drive=disk\(index),share-rw=on",
            ]
        }
    }

    private var watchdog: [String] {
        kernel.kind == .full ? ["-device", "i6300esb", "-action", "watchdog=reset"] : []
    }
}
