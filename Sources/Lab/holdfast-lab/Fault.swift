import ArgumentParser
import LabPlatform
import LabWorld

struct Fault: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Inject a fault into a running lab, or repair one.",
        discussion: """
            Hosts are lab1, lab2, ... or 'all'. 'heal' repairs everything except clock drift.
            """,
        subcommands: [
            PowerOffFault.self, StallingDeath.self, PowerOn.self, Reset.self,
            CutStorage.self, SlowStorage.self, RestoreStorage.self,
            CutNetwork.self,
            RestoreNetwork.self, Loss.self, OneWay.self, Freeze.self, Suspend.self, Thaw.self,
            KillDaemon.self,
            KillManager.self, StopDaemon.self, StopManager.self, StartClone.self, EndClone.self,
            LoseState.self,
            ClockRate.self, BreakServer.self, RestoreServer.self, Heal.self,
        ]
    )
}

/// The host or hosts of a fault.
struct HostChoice: ParsableArguments {
    @OptionGroup var choice: LabChoice
    @Argument(help: "lab1, lab2, ... or all.") var host: String
    @Flag(help: "Print the answer as JSON.") var json = false

    func apply(_ fault: ([Int]) -> LabFault) throws {
        try orExplain { () throws(LabError) in
            let session = try choice.session()
            try Answer.report(
                session.ask(.fault(fault(HostChoice.indices(host, in: session.plan)))),
                json: json
            )
        }
    }

    static func indices(_ word: String, in plan: LabPlan) throws(LabError) -> [Int] {
        if word == "all" { return Array(1...plan.hostCount) }
        guard let index = plan.hostNames.firstIndex(of: word) else {
            throw LabError(
                "there is no host '\(word)': this lab has \(plan.hostNames.joined(separator: ", ")), or all"
            )
        }
        return [index + 1]
    }
}

enum Answer {
    static func report(_ reply: LabReply, json: Bool) {
        Terminal.say(json ? LabJSON.pretty(reply) : reply.message)
    }
}

struct PowerOffFault: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "power-off",
        abstract: "Pull the plug; the host stays off."
    )
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .powerOff(hosts: $0) } }
}

struct StallingDeath: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Pull the plug of a host, and let that stall the storage of the others.",
        discussion: """
            Ceph, GlusterFS and OCFS2 behave like this. The stall ends by itself; the host stays off.

            Example: holdfast-lab fault stalling-death lab1 --seconds 70
            """
    )
    @OptionGroup var target: HostChoice
    @Option(help: "How long the stall lasts, 1 to 3600.") var seconds = 30
    @Option(help: "On each host it begins up to this many seconds late, and ends up to this many early.")
    var uneven = LabStall.usualUneven / 1000
    func validate() throws {
        guard target.host != "all" else { throw ValidationError("name one host, not 'all'") }
        guard (1...3600).contains(seconds), (0...3600).contains(uneven) else {
            throw ValidationError("--seconds \(seconds) --uneven \(uneven): 1 to 3600, and 0 to 3600")
        }
    }
    func run() throws {
        try orExplain { () throws(LabError) in
            let session = try target.choice.session()
            let host = try HostChoice.indices(target.host, in: session.plan)[0]
            var random = SystemRandomNumberGenerator()
            let fault = session.plan.stallingDeath(
                of: host,
                milliseconds: seconds * 1000,
                uneven: uneven * 1000,
                using: &random
            )
            try Answer.report(session.ask(.fault(fault)), json: target.json)
        }
    }
}

struct PowerOn: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Restore power; the host boots.")
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .powerOn(hosts: $0) } }
}

struct Reset: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Press the reset button; the host reboots.")
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .reset(hosts: $0) } }
}

struct CutStorage: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Pull the storage cable. Requests hang until it is plugged in again.",
        discussion: "Example: holdfast-lab fault cut-storage lab1 --error; for all hosts: cut-storage all"
    )
    @OptionGroup var host: HostChoice
    @Flag(help: "Requests fail with EIO instead.") var error = false
    func run() throws { try host.apply { .cutStorage(hosts: $0, failing: error) } }
}

struct SlowStorage: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Delay every storage request.")
    @OptionGroup var host: HostChoice
    @Option(help: "Milliseconds added to each request.") var delay = 200
    @Option(help: "Maximum random extra delay in milliseconds. It reorders requests.") var jitter = 0
    func run() throws {
        try host.apply { .slowStorage(hosts: $0, milliseconds: delay, jitterMilliseconds: jitter) }
    }
}

struct RestoreStorage: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Reconnect storage; hung requests complete.")
    @OptionGroup var host: HostChoice
    @Flag(help: "Complete the hung requests in random order.") var shuffled = false
    func run() throws { try host.apply { .restoreStorage(hosts: $0, shuffled: shuffled) } }
}

struct CutNetwork: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Pull a network cable: the host sees no carrier.",
        discussion:
            "Example: holdfast-lab fault cut-network lab1 --link mgmt; the whole switch: cut-network all"
    )
    @OptionGroup var host: HostChoice
    @Option(help: "mgmt or stor.") var link: LabLink = .mgmt
    @Flag(help: "Keep the link up, but drop all traffic.") var silent = false
    func run() throws {
        try host.apply {
            silent ? .silenceNetwork(hosts: $0, link: link) : .cutNetwork(hosts: $0, link: link)
        }
    }
}

struct RestoreNetwork: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Repair every network fault of a host.")
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .restoreNetwork(hosts: $0) } }
}

struct Loss: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Drop random frames in both directions.")
    @OptionGroup var host: HostChoice
    @Option(help: "Percent, 1 to 100.") var percent = 20
    @Option(help: "mgmt or stor.") var link: LabLink = .mgmt
    func validate() throws {
        guard (1...100).contains(percent) else { throw ValidationError("--percent \(percent): 1 to 100") }
    }
    func run() throws { try host.apply { .loseFrames(hosts: $0, link: link, percent: percent) } }
}

struct OneWay: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Drop all traffic from one host to another, in that direction only.",
        discussion: "Example: holdfast-lab fault one-way lab1 lab2; undo with restore-network on either host"
    )
    @OptionGroup var choice: LabChoice
    @Argument(help: "The sender.") var from: String
    @Argument(help: "The receiver.") var to: String
    @Flag(help: "Print the answer as JSON.") var json = false
    func run() throws {
        try orExplain { () throws(LabError) in
            let session = try choice.session()
            for sender in try HostChoice.indices(from, in: session.plan) {
                for receiver in try HostChoice.indices(to, in: session.plan) where receiver != sender {
                    try Answer.report(session.ask(.fault(.cutOneWay(from: sender, to: receiver))), json: json)
                }
            }
        }
    }
}

struct Freeze: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Freeze every process of a host. Its watchdog keeps running."
    )
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .freeze(hosts: $0) } }
}

struct Suspend: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Suspend a host. Its processes and its watchdog pause, but its clock keeps running.",
        discussion: """
            Wake it with 'thaw'. If a host sleeps for longer than D, the pool restarts its VMs elsewhere. The host \
            then wakes up with its own copies still running. For this reason a pool's hosts must never sleep.

            Example: holdfast-lab fault suspend lab1
            """
    )
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .suspend(hosts: $0) } }
}

struct Thaw: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Resume a frozen or suspended host."
    )
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .thaw(hosts: $0) } }
}

struct KillDaemon: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Kill holdfastd; it is restarted 200 ms later."
    )
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .kill(hosts: $0, program: "holdfastd") } }
}

struct KillManager: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Kill holdfast-manager; it is restarted a second later."
    )
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .kill(hosts: $0, program: "holdfast-manager") } }
}

struct ClockRate: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Make a host's boot clock run fast or slow, without a jump.",
        discussion: """
            The new rate applies at once to the host's daemon and manager. The hardware, the guests' disks and the \
            checker keep the machine's clock. The protocol assumes at most 500 ppm.

            Example: holdfast-lab fault clock-rate lab1 --ppm=-400; to undo: --ppm 0
            """
    )
    @OptionGroup var host: HostChoice
    @Option(help: "Parts per million, -500 to 500; positive is fast.") var ppm: Int
    func validate() throws {
        let most = SkewedClock.mostPartsPerMillion
        guard (-most...most).contains(ppm) else { throw ValidationError("--ppm \(ppm): -\(most) to \(most)") }
    }
    func run() throws { try host.apply { .driftClock(hosts: $0, partsPerMillion: ppm) } }
}

struct Heal: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Repair all faults and power on every host.")
    @OptionGroup var choice: LabChoice
    @Flag(help: "Print the answer as JSON.") var json = false
    func run() throws {
        try orExplain { () throws(LabError) in
            try Answer.report(choice.session().ask(.fault(.heal)), json: json)
        }
    }
}
