import ArgumentParser
import LabPlatform
import LabWorld

// Faults in the state that a host inherits across restarts, and clones that use its name ([INC-2]).

struct StopDaemon: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Pause holdfastd for a while (SIGSTOP). The watchdog keeps running.",
        discussion:
            "Example: holdfast-lab fault stop-daemon lab1 --seconds 2.5"
    )
    @OptionGroup var host: HostChoice
    @Option(help: "Duration of the pause.") var seconds = 2.5
    func validate() throws { try StopLength.check(seconds) }
    func run() throws {
        try host.apply { .stop(hosts: $0, program: "holdfastd", milliseconds: Int(seconds * 1000)) }
    }
}

struct StopManager: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Pause holdfast-manager for a while (SIGSTOP). The host's VMs keep running."
    )
    @OptionGroup var host: HostChoice
    @Option(help: "Duration of the pause.") var seconds = 8.0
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
            The clone has its own boot id, address, cables and watchdog, and reaches the same storage. Its directory \
            is LAB/lab1-clone. The checker sees any writes of its VMs. 'end-clone' and 'heal' switch it off.

            Example: holdfast-lab fault clone lab1 --storage-only
            """
    )
    @OptionGroup var host: HostChoice
    @Flag(help: "Give the clone the same hardware UUID as the host.") var sameHardware = false
    @Flag(help: "Connect the clone to the storage only, not to other hosts.") var storageOnly = false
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
        abstract: "Stop a host's daemon, remove its state directory and restart the daemon.",
        discussion:
            "Example: holdfast-lab fault lose-state lab1; before a boot: holdfast-lab fault lose-state lab1 --reset"
    )
    @OptionGroup var host: HostChoice
    @Flag(help: "The host is reset, and boots without the directory.") var reset = false
    func run() throws { try host.apply { .loseState(hosts: $0, withReset: reset) } }
}
