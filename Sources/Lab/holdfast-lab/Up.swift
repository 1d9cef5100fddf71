import ArgumentParser
import LabPlatform
import LabWorld

struct Up: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Build a pool and leave it running.",
        discussion: "Example: sudo holdfast-lab up --hosts 3 --mode netns --profile fast"
    )

    @OptionGroup var options: LabOptions

    @Flag(inversion: .prefixedNo, help: "Start three VMs once the pool is made.")
    var guests = true

    @Flag(
        help:
            "Run a stand-in for XAPI on each host; Tests/Integration/xe controls it. Run this in the source tree."
    )
    var xapi = false

    @Flag(
        help: "Leave the hosts without a configuration, for 'holdfast pool create' and 'holdfast pool join'."
    )
    var bare = false

    @Option(help: "With --bare: make disks for this many VMs.")
    var vms: Int?

    private func plan() throws(LabError) -> LabPlan {
        guard xapi else {
            var plan = try options.plan(isBare: bare)
            guard vms == nil || bare && (1...200).contains(vms ?? 1) else {
                throw LabError("--vms takes 1 to 200, with --bare")
            }
            if let vms { plan.guests = StormMoves.guests(vms) }
            return plan
        }
        let standIn = (FileTree.link("/proc/self/cwd") ?? "") + "/Tests/Integration/lab/xapi/dom0.py"
        guard FileTree.exists(standIn) else {
            throw LabError("--xapi: \(standIn) does not exist; run this at the top of the source tree")
        }
        let plan = try options.plan(xapiStandIn: standIn)
        guard plan.mode == .netns, plan.driver == .process, !plan.statefile.hasServer, !plan.usesIPv6 else {
            throw LabError("--xapi needs --mode netns, --driver process, --statefile file or block, and IPv4")
        }
        return plan
    }

    func run() throws {
        try LabRun.guarded { interrupt throws(LabError) in
            let session = try LabSession.up(plan(), isLeashed: false)
            let plan = session.plan
            if guests, !xapi, !bare {
                let drill = LabDrill(session, interrupt: interrupt, style: .quiet)
                try drill.form(home: ["vm-db": "lab1", "vm-web": "lab2", "vm-batch": "lab\(plan.hostCount)"])
                let list = drill.watch.running.sorted { $0.key < $1.key }.map { "\($0.key) on \($0.value)" }
                Terminal.say("formed and running: \(list.joined(separator: ", "))")
            }
            Terminal.say(
                "lab '\(plan.id)' is up: \(plan.hostNames.joined(separator: ", ")) in \(plan.directory)"
            )
            Terminal.say(LabWords.limits(plan))
            Terminal.say(
                "see it with 'holdfast-lab status --id \(plan.id)', end it with 'holdfast-lab down --id "
                    + "\(plan.id)'"
            )
        }
    }
}

/// Sentences that several commands print.
enum LabWords {
    static func limits(_ plan: LabPlan) -> String {
        plan.keepsLimits
            ? "The limits on flapping [FAULT-7] and boot loops [FAULT-8] are on, as in production."
            : "This lab turns OFF the limits on flapping [FAULT-7] and boot loops [FAULT-8] (removal-limit "
                + "= 0, self-fence-limit = 0)."
    }
}
