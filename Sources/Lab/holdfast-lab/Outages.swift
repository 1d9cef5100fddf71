import ArgumentParser
import LabPlatform
import LabWorld

struct Outages: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract:
            "Break the statefile's server in several ways and check that no host stops.",
        discussion: """
            The lab pauses the server for 5, 15 and 60 s, and kills and restarts it. It swaps the LUN, changes the \
            CHAP secret, removes the export, fills the disk and disconnects one portal. It also pulls all storage \
            cables and reconnects them seconds apart. After each outage the pool must be healthy, with no host \
            reset and no VM restarted.

            With '--kind death', a host loses power and that stalls the storage of the others. The first victim and \
            every second one after it is the master. No other host may stop, and the victim's VM must run again \
            within D + 3 s after the stall.

            Examples:
              sudo holdfast-lab outages --statefile iscsi --hosts 3
              sudo holdfast-lab outages --statefile nfs --hosts 2 --kind stopped --seconds 60
              sudo holdfast-lab outages --statefile nfs --profile default --kind death --seconds 30 70 110
            """
    )

    @OptionGroup var options: LabOptions

    @Option(
        help:
            "Only stopped, killed, staggered, portal, wrong-unit, wrong-secret, removed, full or death. Repeatable."
    )
    var kind: [Outage.Kind] = []

    @Option(
        parsing: .upToNextOption,
        help: "Duration of each outage chosen with --kind; several are played in turn."
    )
    var seconds = [15.0]

    @Option(help: "Seconds between reconnecting one host and the next (staggered).")
    var apart = 2.0

    @Flag(
        help:
            "With --kind death: fail unless the VMs run within D + 3 s after the stall. Needs a quiet machine."
    )
    var timed = false

    @Flag(help: "Keep the lab's folder with logs and disks.")
    var keep = false

    func validate() throws {
        guard options.statefile.hasServer else {
            throw ValidationError("a real server is needed: --statefile iscsi or nfs")
        }
        for kind in kind where !kind.isPossible(on: options.statefile) {
            throw ValidationError(
                "'\(kind.rawValue)' is not possible with --statefile \(options.statefile.rawValue)"
            )
        }
    }

    func run() throws {
        var failures: [String] = []
        var isInDoubt = false
        try LabRun.guarded { interrupt throws(LabError) in
            let plan = try options.plan()
            guard plan.survivesStallingDeath || !kind.contains(.death) else {
                throw LabError("--kind death needs 3 or more hosts, and --on-storage-loss stay")
            }
            let session = try LabSession.up(plan, isLeashed: true)
            var keepsFolder = true
            defer { session.down(keepsFolder: keepsFolder) }
            let drill = LabDrill(session, interrupt: interrupt, style: .text)
            let wanted = kind.flatMap { kind in
                seconds.map { Outage(kind: kind, seconds: $0, apart: apart, isTimed: timed) }
            }
            try drill.judged { () throws(LabError) in
                try drill.form(home: ["vm-db": "lab1", "vm-web": "lab2", "vm-batch": "lab\(plan.hostCount)"])
                try drill.askVMs()
                for (number, outage) in (wanted.isEmpty ? Outage.usual(on: plan.statefile) : wanted)
                    .enumerated()
                {
                    try outage.play(drill, number: number)
                }
            }
            (failures, isInDoubt) = (drill.failures, drill.isInDoubt)
            keepsFolder = keep || !failures.isEmpty
            if keepsFolder { Terminal.say("the lab's folder is kept: \(plan.directory)") }
        }
        guard failures.isEmpty else {
            for failure in failures { Terminal.say("  ✗ \(failure)") }
            throw BadEnd.code(isInDoubt: isInDoubt)
        }
        Terminal.say(
            "\nAll checks passed: no outage stopped a host, no VM ran twice, and the pool recovered."
        )
    }
}
