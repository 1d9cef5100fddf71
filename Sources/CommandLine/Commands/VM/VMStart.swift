import ArgumentParser
import ManagerAPI
import PoolModel

struct VMStart: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "start",
        abstract: "Start VMs. The master picks the host unless you name one.",
        discussion: "EXAMPLE: holdfast vm start database --host lab2"
    )

    @OptionGroup var vms: VMNames

    @Option(help: "The host to run them on.")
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
        let row = try connection.row(host)
        var overrides: StartOverrides?
        if force || acceptStaleFirmware || !acceptOldDisk.isEmpty {
            overrides = StartOverrides(trustsRecord: force, acceptsStaleFirmware: acceptStaleFirmware)
            if !acceptOldDisk.isEmpty { overrides?.oldDisks = acceptOldDisk }
        }
        if let fall = connection.forecast({ pool in for name in vms.names { pool.start(name, on: host) } }) {
            output.printStep("once \(vms.names.count > 1 ? "they run" : "it runs"), \(fall)")
        }
        try request(
            forEach: vms.names,
            { StartRequest(name: $0, host: row, overrides: overrides) },
            advice: noWait ? nil : { "'\($0)' does not run yet, and the pool keeps trying" }
        )
    }
}
