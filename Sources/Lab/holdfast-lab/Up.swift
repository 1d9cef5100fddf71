import ArgumentParser
import LabPlatform
import LabWorld

struct Up: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Boot hosts that run libvirt and are in no pool yet.",
        discussion: """
            Each host has a holdfast.toml.sample that names its emulated hardware. Its daemon and manager start \
            once 'holdfast pool create' or 'holdfast pool join' has written holdfast.toml.
            """
    )

    @OptionGroup var choice: LabChoice

    @Option(help: "How many hosts, 2 to 64.") var hosts = 3

    @Option(help: "Where the statefile is: a real server (nfs, iscsi, ceph) or the lab's disk (file, block).")
    var statefile: LabStatefile = .nfs

    @Option(help: "Where Ceph runs. With --statefile ceph the default is hosts.") var ceph: CephLayout?

    @Option(help: "Milliseconds from a reset to the next boot.") var bootDelay = 1000

    @Option(help: "Milliseconds after a reset in which in-flight writes may still land; 0 drops them.")
    var lateWrites = 0

    @Option(help: "The directory with the Holdfast programs (default: this program's directory).")
    var binaries: String?

    @Flag(help: "Run a stand-in for XAPI in place of libvirt. Run this at the top of the source tree.")
    var xapi = false

    private func plan() throws(LabError) -> LabPlan {
        let own = FileTree.link("/proc/self/exe")?.split(separator: "/").dropLast().map { "/" + $0 }.joined()
        var plan = LabPlan(id: choice.id, binaries: binaries ?? own ?? "", directory: choice.path)
        (plan.hostCount, plan.statefile, plan.guestsAreEmulated) = (hosts, statefile, !xapi)
        (plan.bootDelayMilliseconds, plan.lateWriteMilliseconds) = (bootDelay, lateWrites)
        plan.ceph = ceph ?? (statefile == .ceph ? .hosts : nil)
        guard xapi else { return plan }
        let testVM = (FileTree.link("/proc/self/cwd") ?? "") + "/Tests/Integration/lab/xapi/dom0.py"
        guard FileTree.exists(testVM) else {
            throw LabError("--xapi: \(testVM) does not exist; run this at the top of the source tree")
        }
        plan.xapiStandIn = testVM
        return plan
    }

    func run() throws {
        try orExplain { () throws(LabError) in
            try LabSession.up(plan())
            Terminal.say(
                "lab '\(choice.id)' is up in \(choice.path); 'holdfast-lab down --id \(choice.id)' ends it"
            )
        }
    }
}
