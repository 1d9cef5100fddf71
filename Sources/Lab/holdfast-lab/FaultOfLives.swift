import ArgumentParser
import LabPlatform
import LabWorld

// What one life of a host leaves to the next, and who else may live under its name ([INC-2]).

struct StopDaemon: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Let holdfastd stand still for a while (SIGSTOP); the watchdog counts on.",
        discussion:
            "Example, with --profile default (W = 4 s): holdfast-lab fault stop-daemon lab1 --seconds 2.5"
    )
    @OptionGroup var host: HostChoice
    @Option(help: "For how long.") var seconds = 2.5
    func validate() throws { try StopLength.check(seconds) }
    func run() throws {
        try host.apply { .stop(hosts: $0, program: "holdfastd", milliseconds: Int(seconds * 1000)) }
    }
}

struct StopManager: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Let holdfast-manager stand still for a while (SIGSTOP): nobody stops the host's VMs."
    )
    @OptionGroup var host: HostChoice
    @Option(help: "For how long.") var seconds = 8.0
    func validate() throws { try StopLength.check(seconds) }
    func run() throws {
        try host.apply { .stop(hosts: $0, program: "holdfast-manager", milliseconds: Int(seconds * 1000)) }
    }
}

private enum StopLength {
    static func check(_ seconds: Double) throws {
        guard (0.1...600).contains(seconds) else { throw ValidationError("--seconds \(seconds): 0.1 to 600") }
    }
}

struct StartClone: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clone",
        abstract:
            "Boot another host under a host's name, from a copy of its configuration and state directory.",
        discussion: """
            The clone has a boot, an address, cables and a watchdog of its own, and reaches the same storage. Its \
            folder is LAB/lab1-clone; what its VMs would write is in the logs that the checker reads. \
            'end-clone' and 'heal' switch it off.

            Example: holdfast-lab fault clone lab1 --storage-only
            """
    )
    @OptionGroup var host: HostChoice
    @Flag(help: "Its hardware has the same UUID as the host's.") var sameHardware = false
    @Flag(help: "It reaches the storage, and no other host.") var storageOnly = false
    func run() throws {
        let clone = LabClone(sharesHardwareId: sameHardware, reachesOnlyStorage: storageOnly)
        try host.apply { .clone(hosts: $0, clone) }
    }
}

struct EndClone: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Switch the clone of a host off.")
    @OptionGroup var host: HostChoice
    func run() throws { try host.apply { .endClone(hosts: $0) } }
}

struct LoseState: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Remove a host's state directory while its daemon is down; the daemon is started anew.",
        discussion:
            "Example: holdfast-lab fault lose-state lab1; before a boot: holdfast-lab fault lose-state lab1 --reset"
    )
    @OptionGroup var host: HostChoice
    @Flag(help: "The host is reset, and boots without the directory.") var reset = false
    func run() throws { try host.apply { .loseState(hosts: $0, withReset: reset) } }
}

struct ChangeTiming: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "timing",
        abstract: "Change [timing] on all hosts, and restart one daemon after the other, 8 s apart.",
        discussion: """
            A profile that is slower than the lab's own is refused: the statefile was not formatted for it. 'heal' \
            changes it back in the same way.

            Example: holdfast-lab fault timing fast
            """
    )
    @OptionGroup var choice: LabChoice
    @Argument(help: "conservative, default or fast.") var profile: String
    @Flag(help: "Print the answer as JSON.") var json = false
    func run() throws {
        try orExplain { () throws(LabError) in
            try Answer.tell(choice.session().ask(.fault(.changeTiming(profile: profile))), json: json)
        }
    }
}
