import ArgumentParser
import Glibc
import ManagerAPI

/// `holdfast vm start`.
struct VMStart: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "start",
        abstract: "Start a VM. The master picks the host unless you name one.",
        discussion: "EXAMPLE: holdfast vm start database --host lab2"
    )

    @Argument(help: "The VM.")
    var name: String

    @Option(help: "The host to run it on.")
    var host: String?
    @Flag(help: "Confirm that it runs nowhere else, and that its definition has the right disks.")
    var force = false

    @Flag(help: "Allow a host without its current UEFI variables and TPM state. Keys in the TPM may be lost.")
    var acceptStaleFirmware = false

    @Option(
        help: ArgumentHelp(
            "Boot from this disk, although the VM has left it for another one.",
            valueName: "disk"
        )
    )
    var acceptOldDisk: [String] = []

    @Flag(help: "Return once the master has accepted, instead of waiting until the VM runs.")
    var noWait = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var command = VMStartCommand(vm: name)
        command.host = host
        command.by = asker.name
        if force || acceptStaleFirmware || !acceptOldDisk.isEmpty {
            command.overrides = StartOverrides(trustsRecord: force, acceptsStaleFirmware: acceptStaleFirmware)
            if !acceptOldDisk.isEmpty { command.overrides?.oldDisks = acceptOldDisk }
        }
        try request(command)
        if !noWait, waiting.wait > 0 { try waitUntilRunning() }
    }

    /// Waits while the start makes progress: 30 s for a host, and 15 minutes in all.
    private func waitUntilRunning() throws(CommandFailure) {
        var progress = ProgressBar(output)
        var (note, unplaced) = ("", 0)
        for _ in 0..<3600 where unplaced < 120 {
            guard
                let vm = try connection.ask(.manager, VMListCommand()).vms.first(where: { $0.name == name }),
                vm.isWantedOn
            else {
                throw CommandFailure(.refused, "'\(name)' was stopped, renamed or removed meanwhile")
            }
            let runs = vm.state == "running" || vm.state == "leaving"
            if runs, vm.awaitsReadiness != true {
                return progress.show("\(ProgressBar.bar(3, of: 3))  runs on \(vm.host ?? "")")
            }
            if vm.state == "paused" || vm.state == "waiting" && (vm.failures > 0 || vm.doubt != nil) {
                throw CommandFailure(.refused, "'\(name)' does not run: \(vm.note)")
            }
            note = vm.note
            unplaced = vm.state == "waiting" ? unplaced + 1 : 0
            progress.show("\(ProgressBar.bar(runs ? 2 : vm.state == "starting" ? 1 : 0, of: 3))  \(note)")
            usleep(250_000)
        }
        throw CommandFailure(.timedOut, "'\(name)' does not run yet, and the pool keeps trying: \(note)")
    }
}
