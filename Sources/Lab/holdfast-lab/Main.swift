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

            Examples:
              sudo holdfast-lab demo                        pull the power, storage and network cables
              sudo holdfast-lab up --hosts 3                a pool to play with
              sudo holdfast-lab --xapi                      short for 'up --xapi': hosts below a stand-in for XAPI
              sudo holdfast-lab fault power-off lab1
              sudo holdfast-lab fault cut-storage lab2 --error
              sudo holdfast-lab fault heal
              sudo holdfast-lab check                       did any VM ever have two writers?
              sudo holdfast-lab down
              sudo holdfast-lab storm --faults 50 --seed 7  fifty random faults, each repaired and checked
              sudo holdfast-lab outages --statefile iscsi   a real server stopped, killed, full, ...
              sudo holdfast-lab crashes --count 100         daemons killed at random moments
              sudo holdfast-lab vm                          real kernels that really reset, in virtual machines

            Exit status: 0 success; 1 a VM ran twice, or the checker has no verdict; 2 a step timed out or the lab \
            itself failed (a busy machine can cause this, so try again); 64 usage error; 130 interrupted.
            """,
        version: HoldfastVersion.text,
        subcommands: [
            Demo.self, Storm.self, Up.self, ShowLabStatus.self, Fault.self, Check.self, Down.self,
            VMCommand.self,
            Crashes.self, Outages.self,
        ]
    )

    static func main() {
        let words = Array(CommandLine.arguments.dropFirst())
        main(words.first == "--xapi" ? ["up"] + words : words)
    }
}
