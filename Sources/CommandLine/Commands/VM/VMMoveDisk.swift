import ArgumentParser
import DaemonAPI
import ManagerAPI
import PoolModel

struct VMMoveDisk: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "move-disk",
        abstract: "Move a VM's disks to shared storage, or to a mirror on two hosts.",
        discussion: """
            The VM may run or be off. The pool first checks the free space and every host's access. A running VM is \
            paused for a moment when it switches to the copy. The old disk stays until you remove it.

            The move goes on if you close the terminal, and 'holdfast vm list' shows how far it is. After a \
            failure the VM has all of its data, and the message says on which disks.

            EXAMPLE: holdfast vm move-disk web --to /srv/vms
            EXAMPLE: holdfast vm move-disk web --mirror host2 --volume-group vg0
            EXAMPLE: holdfast vm move-disk database --to-pool images --disk vdb --bandwidth 50
            """
    )

    @Argument(help: "The VM.") var name: String
    @Option(
        help: ArgumentHelp("A directory that all hosts share.", valueName: "directory"),
        completion: .directory
    )
    var to: String?
    @Option(
        help: ArgumentHelp("A storage pool of libvirt instead, of the type dir or netfs.", valueName: "name")
    ) var toPool: String?
    @Flag(help: "With --to: only the VM's host has the directory, so no other host can run the VM.")
    var local =
        false
    @Option(
        help: ArgumentHelp("Keep the disks on the VM's host and on this one, with DRBD.", valueName: "host")
    ) var mirror: String?
    @Option(help: ArgumentHelp("With --mirror: a volume group of LVM on both hosts.", valueName: "name"))
    var volumeGroup: String?
    @Option(
        help: ArgumentHelp(
            "With --mirror: the heartbeat network for its writes. (default: the last)",
            valueName: "name"
        )
    ) var network: String?
    @Option(help: "Only this disk, such as vda; repeat it.") var disk: [String] = []
    @Option(help: ArgumentHelp("Copy at most so many MiB a second of each disk.", valueName: "mib"))
    var bandwidth: Int?
    @Flag(help: "Abort the move, and delete the copies.") var cancel = false
    @Flag(help: "Return once the checks have passed, instead of waiting until the disks have moved.")
    var noWait = false
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard [to != nil, toPool != nil, mirror != nil, cancel].count(where: \.self) == 1 else {
            throw ValidationError("give one of --to, --to-pool, --mirror and --cancel")
        }
        guard (mirror == nil) == (volumeGroup == nil), mirror != nil || network == nil else {
            throw ValidationError("--mirror needs --volume-group, and both that and --network need --mirror")
        }
        if local, to == nil { throw ValidationError("--local needs --to") }
        if let to, !to.hasPrefix("/") { throw ValidationError("--to '\(to)' is not an absolute path") }
        if let bandwidth, !(1...1_000_000).contains(bandwidth) {
            throw ValidationError("--bandwidth \(bandwidth) is not between 1 and 1000000")
        }
    }

    /// Nil for --cancel.
    private func target() throws -> MoveDisksRequest.Target? {
        if let to { return local ? .localDirectory(path: to) : .directory(path: to) }
        guard let mirror, let volumeGroup else { return toPool.map(MoveDisksRequest.Target.pool) }
        _ = try connection.host(mirror)
        let networks = try connection.ask(.daemon, StatusCommand()).networks.map(\.name)
        if let network, !networks.contains(network) {
            throw CommandFailure(
                .usage,
                "the pool has no network '\(network)'; it has \(networks.joined(separator: ", "))"
            )
        }
        return .mirror(DiskMirror.Layout(partner: mirror, volumeGroup: volumeGroup, network: network))
    }

    func run() throws {
        guard let target = try target() else {
            return try request(CancelDiskMoveRequest(name: name))
        }
        var move = MoveDisksRequest(name: name, id: .random(in: 1 << 28 ... .max), to: target)
        (move.devices, move.bandwidthMiB) = (disk, bandwidth)
        try request(move)
        guard waiting.wait > 0 else { return }
        let advice = "the move goes on until you pass --cancel, and 'holdfast vm list' shows it"
        try connection.showProgress(move, for: .seconds(7 * 86_400), output, advice: advice) {
            noWait && $0.partCount > 0
        }
    }
}
