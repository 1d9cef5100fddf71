import ArgumentParser
import ManagerAPI
import PoolModel

struct VMStart: RequestCommand {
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
        var start = StartRequest(name: name, host: try connection.row(host))
        if force || acceptStaleFirmware || !acceptOldDisk.isEmpty {
            start.overrides = StartOverrides(trustsRecord: force, acceptsStaleFirmware: acceptStaleFirmware)
            if !acceptOldDisk.isEmpty { start.overrides?.oldDisks = acceptOldDisk }
        }
        if let fall = connection.forecast({ $0.start(name, on: host) }) {
            output.note("once it runs, \(fall)")
        }
        try request(start)
        guard !noWait, waiting.wait > 0 else { return }
        let advice = "'\(name)' does not run yet, and the pool keeps trying"
        try connection.follow(start, for: .seconds(900), output, advice: advice)
    }
}
