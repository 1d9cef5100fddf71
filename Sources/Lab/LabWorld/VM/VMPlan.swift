import LabPlatform

/// The settings of a pool of emulated hosts.
package struct VMPlan: Sendable {
    /// Hosts, folder, binaries, VMs, profile and policies, as in any lab.
    package var lab: LabPlan
    /// The kernel, which also selects the watchdog: softdog, or the i6300esb card with the full kernel.
    package var kernel: VMKernel.Kind
    /// The host, from 1, on which neither sysrq nor reboot(2) resets anything; nil for none.
    package var cagedHost: Int?
    /// The hosts derive their time from executed instructions, for measurements on a busy computer.
    ///
    /// Under load, their clocks then drift apart by more than the protocol allows.
    package var hasSteadyClocks = false
    /// Loads the watchdog driver with nowayout=1, so that it cannot be stopped once armed.
    package var hasNoWayOut = false
    /// Memory of each host; `VMPool` gives it more where its programs need that.
    package var memoryMebibytes = 512

    package init(lab: LabPlan, kernel: VMKernel.Kind) {
        self.lab = lab
        self.lab.hostsHaveOwnClocks = true
        self.kernel = kernel
    }

    /// Each host's configuration file, on its own disk.
    package static let configuration = "/state/etc/holdfast.toml"

    /// How many crashes of the daemon in a row end in a fence.
    package static let crashLimit = 3

    /// The program that PID 1 becomes at the end of a shutdown; the hosts get it if this computer has it.
    package static let systemdShutdown = "/lib/systemd/systemd-shutdown"

    /// Gives each host enough memory to unpack an initrd of this size.
    ///
    /// The unpacked files may fill half of the memory that the archive leaves free. Beyond that the kernel
    /// skips the remaining files, and programs that load the Swift runtime exit with 127.
    mutating func makeRoom(unpacking bytes: Int64) {
        let archive = Int(bytes >> 20) + 1
        memoryMebibytes = max(memoryMebibytes, 3 * archive + 128)
    }

    /// The driver that is loaded for the watchdog.
    var watchdogModule: String { kernel == .cloud ? "softdog" : "i6300esb" }

    var watchdogParameters: String { hasNoWayOut ? " nowayout=1" : "" }

    /// Names and addresses of its networks.
    var network: NetworkPlan { NetworkPlan(lab) }

    /// A host's links.
    ///
    /// The storage link exists only if there is a server.
    var links: [LabLink] { lab.statefile.hasServer ? [.mgmt, .stor] : [.mgmt] }

    func address(_ host: Int) -> String { network.address(host, on: .mgmt) }

    /// A host's addresses towards the statefile's server.
    func storageAddresses(_ host: Int) -> [String] {
        guard lab.statefile.hasServer else { return [] }
        let storage = StorageNetwork(plan: network)
        return StorageNetwork.portals.map { storage.address(host, portal: $0) }
    }

    /// Throws if this plan cannot be built.
    func check() throws(LabError) {
        try lab.check()
        guard lab.hostCount <= 4 else {
            throw LabError(
                "\(lab.hostCount) hosts: the lab can emulate only 2 to 4 fast enough"
            )
        }
        guard Processes.isRoot else {
            throw LabError(
                "virtual machines need root, for their network namespace and their disks: use sudo"
            )
        }
        guard FileTree.exists("/dev/net/tun") else {
            throw LabError("/dev/net/tun is missing: the emulated hosts need it; try 'modprobe tun'")
        }
        guard lab.statefile != .block else {
            throw LabError("--statefile block: emulated hosts always use block devices; choose file")
        }
        try StorageServer.checkMachine(lab.statefile)
        for program in ["/usr/bin/qemu-system-x86_64", "/bin/busybox"] where !FileTree.isExecutable(program) {
            throw LabError("\(program) is missing: run scripts/install-vm-deps.sh")
        }
    }
}
