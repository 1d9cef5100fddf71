import ArgumentParser
import Statefile

/// `holdfast statefile move` (decision 0180).
struct MoveStatefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "move",
        abstract: "Move the pool to another statefile while its VMs run.",
        discussion: """
            Only the statefile moves: the VMs' disks stay where they are, and the VMs keep running.

            It takes the steps of 'pool recover', and changes nothing unless every host reaches the new location. \
            High availability must be on, and is off for some seconds. If the command is interrupted, run it \
            again; until then the pool cannot fail over.

            Afterwards, write the new location into each host's configuration. Until then the hosts remember it.

            EXAMPLE: holdfast statefile move nfs://10.88.0.10/export/pool1
            EXAMPLE: holdfast statefile move iscsi://10.0.0.9/iqn.2026-01.org.example:ha/1 --dry-run
            """
    )

    @Argument(help: "The new location: \(StatefileAddress.forms).", completion: .file())
    var place: String

    @OptionGroup var replacement: StatefileReplacement

    func run() throws { try replacement.run(at: place, off: [], isMove: true) }
}
