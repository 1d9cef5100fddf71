import ArgumentParser
import Statefile

/// `holdfast pool recover` (decision 0180).
struct PoolRecover: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Give the pool a new statefile, after the old one was lost or restored. VMs keep running.",
        discussion: """
            Every host keeps the pool's settings and VMs on its own disk. The command asks each host over the \
            heartbeat networks, and changes nothing unless all answer or are named with --off. Then the hosts \
            abandon the former statefile for good and disarm. The command formats the new one, which may be at \
            the same address, and high availability is switched on. It also works after all hosts have booted.

            If the command is interrupted, run it again; until then high availability may be off.

            EXAMPLE: holdfast pool recover --statefile nfs://10.0.0.9/ha
            EXAMPLE: holdfast pool recover --statefile /dev/mapper/ha --off lab3 --by "Ada Lovelace"
            """
    )

    @Option(
        help: ArgumentHelp("Where the new statefile is made (\(StatefileAddress.forms)).", valueName: "place")
    )
    var statefile: String

    @Option(
        help: ArgumentHelp(
            "A host that you have switched off; repeat it. If it runs, its VMs run twice."
                + " An isolated host answers no ping.",
            valueName: "host"
        )
    )
    var off: [String] = []

    @OptionGroup var replacement: StatefileReplacement

    func run() throws { try replacement.run(at: statefile, off: off, isMove: false) }
}
