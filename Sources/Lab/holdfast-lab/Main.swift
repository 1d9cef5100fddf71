import ArgumentParser
import PoolModel

@main
struct HoldfastLab: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfast-lab",
        abstract: "Run a pool of hosts on this machine and pull their plugs and cables.",
        discussion: """
            Each host runs the real holdfastd and holdfast-manager. The lab provides the watchdogs, the shared \
            disk and the networks, so nothing in a lab can reset this machine.

            Tests/Integration/try-pool makes a lab with a pool and three VMs. Then, for example:
              sudo holdfast-lab fault power-off lab1
              sudo holdfast-lab fault cut-storage lab2 --error
              sudo holdfast-lab fault heal
              sudo holdfast-lab check                       did any VM ever have two writers?
            Exit status: 0 success; 1 a VM ran twice, or the checker has no verdict; 2 the lab itself failed; \
            64 usage error.
            """,
        version: HoldfastVersion.text,
        subcommands: [Up.self, ShowLabStatus.self, Fault.self, Check.self, Down.self]
    )
}
