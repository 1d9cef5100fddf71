import LabPlatform

/// Everything that is decided about a pool of virtual machines before it starts.
package struct VMPlan: Sendable {
    /// Hosts, folder, binaries, VMs, profile and policies, as in any lab.
    package var lab: LabPlan
    /// Which kernel boots; with it comes the watchdog: softdog, or the i6300esb card of the full kernel.
    package var kernel: VMKernel.Kind
    /// The host, from 1, on which neither sysrq nor reboot(2) resets anything; nil for none.
    package var cagedHost: Int?
    /// The VMs count their time by what they executed: for figures on a busy computer.
    ///
    /// Their clocks then differ by more than the protocol allows for while they work.
    package var hasSteadyClocks = false
    /// The watchdog's driver is loaded so that nothing stops it once it counts.
    package var hasNoWayOut = false
    /// Memory of each host; `VMPool` gives it more where its programs need that.
    package var memoryMebibytes = 512

    /// A plan with the usual settings.
    package init(lab: LabPlan, kernel: VMKernel.Kind) {
        self.lab = lab
        self.lab.hostsHaveOwnClocks = true
        self.kernel = kernel
    }

    /// How many crashes of the daemon in a row end in a fence.
    package static let crashLimit = 3

    /// Gives each host the memory in which a first file system of this size can be unpacked.
    ///
    /// It may fill half of what the archive itself leaves. A kernel that runs out of that room goes on
    /// without the rest of the files: programs that load the Swift runtime then end with 127.
    mutating func makeRoom(unpacking bytes: Int64) {
        let archive = Int(bytes >> 20) + 1
        memoryMebibytes = max(memoryMebibytes, 3 * archive + 128)
    }

    /// The driver that is loaded for the watchdog.
    var watchdogModule: String { kernel == .cloud ? "softdog" : "i6300esb" }

    /// Its parameters.
    var watchdogParameters: String { hasNoWayOut ? " nowayout=1" : "" }

    /// Names and addresses of its networks.
    var network: NetworkPlan { NetworkPlan(lab) }

    /// The cables of a host: to the storage switch only where something is there.
    var links: [LabLink] { lab.statefile.hasServer ? [.mgmt, .stor] : [.mgmt] }

    /// A host's address.
    func address(_ host: Int) -> String { network.address(host, on: .mgmt) }

    /// A host's addresses towards the statefile's server.
    func storageAddresses(_ host: Int) -> [String] {
        guard lab.statefile.hasServer else { return [] }
        let storage = StorageNetwork(plan: network)
        return StorageNetwork.portals.map { storage.address(host, portal: $0) }
    }

    /// What keeps this plan from being built.
    func check() throws(LabError) {
        try lab.check()
        guard lab.hostCount <= 4 else {
            throw LabError(
                "\(lab.hostCount) virtual machines: 2 to 4 can be emulated in time on this machine"
            )
        }
        guard Processes.isRoot else {
            throw LabError(
                "virtual machines need root, for their network namespace and their disks: use sudo"
            )
        }
        guard FileTree.exists("/dev/net/tun") else {
            throw LabError("no /dev/net/tun: the virtual machines get no cables; 'modprobe tun' makes it")
        }
        guard lab.statefile != .block else {
            throw LabError("--statefile block: virtual machines have block devices in any case; choose file")
        }
        try StorageServer.checkMachine(lab.statefile)
        for program in ["/usr/bin/qemu-system-x86_64", "/bin/busybox"] where !FileTree.isExecutable(program) {
            throw LabError("\(program) is missing: run scripts/install-vm-deps.sh")
        }
    }
}
