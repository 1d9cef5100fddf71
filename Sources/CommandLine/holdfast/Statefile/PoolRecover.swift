import ArgumentParser
import Config
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile
import StatefileLayout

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

    @Flag(help: "Ask the hosts, and change nothing.")
    var dryRun = false

    @Flag(help: "Overwrite whatever the target holds, such as the remains of a damaged statefile.")
    var wipe = false

    @OptionGroup var record: RecordSize
    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var key: KeyAccess
    @OptionGroup var output: Output

    /// The result for `--json`.
    struct Outcome: Codable {
        let statefile: String
        /// The line for `[statefile]` of each host's configuration; nil if that need not change.
        let configurationLine: String?
        let message: String
    }

    func run() throws {
        let settings = try key.presentSettings()
        var target = settings.statefile.source
        do throws(StatefileAddressError) { target.address = try StatefileAddress(statefile) } catch {
            throw CommandFailure(.usage, "the address of --statefile \(error)")
        }
        let by = off.isEmpty || dryRun ? asker.name ?? "root" : try asker.answerable()
        let teller = StepTeller(isSilent: output.json)
        var connection = Connection()
        connection.runDirectory = settings.paths.runDirectory
        connection.timeout = 2
        if (try? connection.ask(.daemon, StatusCommand()))?.isRehearsing == true {
            throw CommandFailure(.refused, "the pool rehearses; first run 'holdfast pool rehearsal --end'")
        }
        var recovery = try Recovering(settings, to: target, off: off)
        teller.report("every host is asked, and tries \(target)")
        try recovery.survey()
        try recovery.inspect(wipes: wipe, recordBytes: record.bytes, dryRun ? nil : confirmation)
        guard !dryRun else { return try show("the pool can be recovered; nothing was changed", target, nil) }
        try confirmation.ask(consequence(target))
        // The question may have been open for long.
        try recovery.survey()
        teller.report("the hosts abandon \(settings.statefile.path) and disarm; the VMs keep running")
        try recovery.release()
        teller.report("the new statefile is formatted")
        try recovery.format(by: by)
        teller.report("the hosts follow, and switch high availability on")
        try waitUntilRecovered(settings, recovery.count)
        let isNamed = settings.statefile.configured == "\(target)"
        try show("the pool is recovered on \(target)", target, isNamed ? nil : settings.file)
    }

    private func consequence(_ target: StatefileSource) -> String {
        let text =
            "The pool gets a new statefile at \(target). High availability is off for some seconds, and on afterwards."
        guard !off.isEmpty else { return text }
        return text
            + "\nYou confirm that \(off.joined(separator: ", ")) has no power, and stays off until it can reach"
            + " the other hosts.\nIf that is wrong, its VMs run twice and their disks are destroyed."
            + "\nAn isolated host answers no ping, and its VMs still run."
    }

    /// Waits until the pool is armed, and a master has taken the hosts' copies of the record over.
    private func waitUntilRecovered(_ settings: DaemonSettings, _ count: Int) throws(CommandFailure) {
        var connection = Connection()
        connection.runDirectory = settings.paths.runDirectory
        connection.timeout = 5
        let clock = BootClock()
        let deadline = clock.now() + .seconds(120) + settings.timing.derived.certainlyDead
        var obstacle = "this host's daemon has not followed"
        while clock.now() < deadline {
            clock.sleep(until: clock.now() + .milliseconds(200))
            // The daemon restarts during this wait.
            guard let status = try? connection.ask(.daemon, StatusCommand()) else { continue }
            obstacle =
                status.statefile.error ?? status.joinObstacle?.sentence
                ?? "the pool is \(status.poolState.rawValue)"
            guard
                let recovery = (try? connection.ask(.daemon, ConfigurationCommand()))?.configuration.recovery,
                recovery.count >= count, !recovery.isOpen
            else { continue }
            obstacle = "the master waits for the managers' copies of the pool record"
            if (try? connection.ask(.manager, ManagerStatusCommand()))?.record.epoch ?? 0 >= status.epoch {
                return
            }
        }
        throw CommandFailure(
            .timedOut,
            "the new statefile is made, but the pool is not protected yet: \(obstacle). See 'holdfast status' on"
                + " each host; if one has died, run this command again with --off"
        )
    }

    private func show(_ message: String, _ target: StatefileSource, _ file: String?) throws(CommandFailure) {
        let line = file.map { _ in StatefileSettings.line(naming: target.address) }
        try output.show(Outcome(statefile: "\(target)", configurationLine: line, message: message)) { ink in
            guard let line, let file else { return message }
            return
                "\(ink.good(message))\nOn every host, in [statefile] of \(file), write: \(ink.strong(line))"
        }
    }
}
