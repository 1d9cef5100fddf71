import ArgumentParser
import Config
import DaemonRuntime
import PoolModel

/// `holdfast-rehearse`, which takes the place of `holdfastd` while the pool rehearses (decision 0130).
@main
struct Rehearse: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfast-rehearse",
        abstract: "Find out what an armed pool would do on this host, and arm nothing.",
        discussion: "holdfastd starts this program for a rehearsal. Do not run it by hand.",
        version: HoldfastVersion.text
    )

    @Option(help: ArgumentHelp("The configuration file.", valueName: "file"))
    var config = DaemonSettings.defaultFile

    /// Only a daemon that ends asks for this (decision 0061).
    @Flag(help: .private)
    var feedWatchdog = false

    func run() throws {
        if feedWatchdog { throw ExitCode(DaemonProgram.feedWatchdog()) }
        DaemonProgram.run(config: config, rehearsal: Daemon.rehearse)
    }
}
