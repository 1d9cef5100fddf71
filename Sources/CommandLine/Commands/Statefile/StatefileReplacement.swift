import ArgumentParser
import Config
import Control
import DaemonAPI
import Glibc
import LinuxPlatform
import ManagerAPI
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile
import StatefileLayout

/// The options and the steps that `pool recover` and `statefile move` share (decision 0180).
struct StatefileReplacement: ParsableArguments {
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

    func run(at place: String, off: [String], isMove: Bool) throws {
        let settings = try key.presentSettings()
        var target = settings.statefile.source
        do throws(StatefileAddressError) { target.address = try StatefileAddress(place) } catch {
            throw CommandFailure(.usage, "the address of the new statefile \(error)")
        }
        if let warning = target.address.path.flatMap(LocalDisk.warning) { output.printStep(warning) }
        let by = AdminPeer.own.author(for: off.isEmpty || dryRun ? asker.name : try asker.answerable())
        var connection = Connection()
        connection.runDirectory = settings.paths.runDirectory
        connection.timeout = 5
        var recovery = try Recovering(settings, to: target, off: off, isMove: isMove)
        report("every host is asked, and tries \(target)")
        try recovery.survey()
        try recovery.inspect(
            wipes: wipe,
            recordBytes: record.bytes,
            percentUsed: (try? connection.ask(.manager, PoolPlanCommand()))?.recordCapacity?.percentUsed ?? 0,
            dryRun ? nil : confirmation
        )
        let result = isMove ? "moved" : "recovered"
        guard !dryRun else { return try show("the pool can be \(result); nothing was changed", target, nil) }
        try confirmation.ask(consequence(target, off: off))
        // Survey again, because the operator may have taken long to answer.
        try recovery.survey()
        report("the hosts abandon \(settings.statefile.path) and disarm; the VMs keep running")
        try recovery.release()
        report("the new statefile is formatted")
        try recovery.format(by: by)
        report("the hosts follow, and switch high availability on")
        try waitUntilRecovered(connection, settings, recovery)
        let isNamed = settings.statefile.configured == "\(target)"
        let message = isMove ? "the pool has moved to \(target)" : "the pool is recovered on \(target)"
        try show(message, target, isNamed ? nil : settings.file)
    }

    /// Prints a step as it begins, unless the output is JSON.
    private func report(_ step: String) {
        guard !output.json else { return }
        print(step)
        // Flush so that a pipe also gets the line at once.
        fflush(nil)
    }

    private func consequence(_ target: StatefileSource, off: [String]) -> String {
        let text =
            "The pool gets a new statefile at \(target). High availability is off for some seconds, and on afterwards."
        guard !off.isEmpty else { return text }
        return text
            + "\nYou confirm that \(off.joined(separator: ", ")) has no power, and stays off until it can reach"
            + " the other hosts.\nIf that is wrong, its VMs run twice and their disks are destroyed."
            + "\nAn isolated host answers no ping, and its VMs still run."
    }

    /// Waits until the pool is armed, and a master has taken the hosts' copies of the record over.
    private func waitUntilRecovered(
        _ connection: Connection,
        _ settings: DaemonSettings,
        _ own: borrowing Recovering
    ) throws(CommandFailure) {
        let clock = BootClock()
        let deadline = clock.now() + .seconds(120) + settings.timing.derived.certainlyDead
        var obstacle = "this host's daemon has not followed"
        while clock.now() < deadline {
            clock.sleep(until: clock.now() + .milliseconds(200))
            // Ignore a failed call; the daemon restarts during this wait.
            guard let status = try? connection.ask(.daemon, StatusCommand()) else { continue }
            obstacle =
                status.statefile.error ?? status.joinObstacle?.message
                ?? "the pool is \(status.poolState.rawValue)"
            guard
                let recovery = (try? connection.ask(.daemon, ConfigurationCommand()))?.configuration.recovery,
                !recovery.isOpen
            else { continue }
            try own.checkNotOvertaken(by: recovery)
            guard own.isOwn(recovery) else { continue }
            obstacle = "the master waits for the managers' copies of the pool record"
            if (try? connection.ask(.manager, ManagerStatusCommand()))?.record.epoch ?? 0 >= status.epoch {
                return connection.waitForArmedReports()
            }
        }
        throw CommandFailure(
            .timedOut,
            "the new statefile is made, but the pool is not protected yet: \(obstacle). See 'holdfast status' on"
                + " each host; if one has died, run 'holdfast pool recover' with --off"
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
