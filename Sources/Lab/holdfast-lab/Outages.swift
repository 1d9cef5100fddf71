import ArgumentParser
import LabPlatform
import LabWorld

struct Outages: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract:
            "Take the statefile away from all hosts in every way that a real server knows: nobody may stop.",
        discussion: """
            The server is stopped for 5, 15 and 60 s, killed and restarted, offers another LUN, another CHAP secret, \
            nothing at all; its disk fills up; one of its portals dies; and all cables are pulled and come back \
            seconds apart. After each the pool is whole, no host was reset and no machine restarted.

            Examples:
              sudo holdfast-lab outages --statefile iscsi --hosts 3
              sudo holdfast-lab outages --statefile nfs --hosts 2 --kind stopped --seconds 60
            """
    )

    @OptionGroup var options: LabOptions

    @Option(
        help:
            "Only this: stopped, killed, staggered, portal, wrong-unit, wrong-secret, removed or full; repeat it."
    )
    var kind: [Outage.Kind] = []

    @Option(help: "How long each lasts that --kind names.")
    var seconds = 15.0

    @Option(help: "Seconds between the returns of two hosts' paths (staggered).")
    var apart = 2.0

    @Flag(help: "Keep the lab's folder with logs and disks.")
    var keep = false

    func validate() throws {
        guard options.statefile.hasServer else {
            throw ValidationError("a real server is needed: --statefile iscsi or nfs")
        }
        for kind in kind where !kind.isPossible(on: options.statefile) {
            throw ValidationError(
                "'\(kind.rawValue)' cannot be with --statefile \(options.statefile.rawValue)"
            )
        }
    }

    func run() throws {
        var failures: [String] = []
        var isInDoubt = false
        try LabRun.guarded { interrupt throws(LabError) in
            let plan = try options.plan()
            let session = try LabSession.up(plan, isLeashed: true)
            var keepsFolder = true
            defer { session.down(keepsFolder: keepsFolder) }
            let drill = Drill(session, interrupt: interrupt, style: .text)
            let wanted = kind.map { Outage(kind: $0, seconds: seconds, apart: apart) }
            try drill.judged { () throws(LabError) in
                try drill.form(home: ["vm-db": "lab1", "vm-web": "lab2", "vm-batch": "lab\(plan.hostCount)"])
                try drill.askVMs()
                for outage in wanted.isEmpty ? Outage.usual(on: plan.statefile) : wanted {
                    try outage.play(drill)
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
        Terminal.say("\nNobody stopped, nothing ran twice, everything went on.")
    }
}
