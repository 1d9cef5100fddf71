import ArgumentParser
import LabPlatform
import LabWorld

struct ShowLabStatus: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the hosts, their hardware and what is broken."
    )

    @OptionGroup var choice: LabChoice
    @Flag(help: "Print JSON.") var json = false

    func run() throws {
        try orExplain { () throws(LabError) in
            let status = try choice.session().status()
            if json { return Terminal.say(LabJSON.pretty(status)) }
            Terminal.say("lab '\(status.id)' in \(status.directory)")
            for host in status.hosts { Terminal.say(line(host)) }
            for fault in status.networkFaults { Terminal.say("network: \(fault)") }
            for fault in status.serverFaults { Terminal.say("server: \(fault)") }
            for error in status.broken { Terminal.say("LAB BROKEN: \(error)") }
        }
    }

    private func line(_ host: LabHostStatus) -> String {
        var words =
            "  \(host.name)  \(host.power)  storage \(host.storage)  boot \(host.bootCount) "
            + "(\(host.boot.prefix(8)))"
        if host.isFrozen { words += "  FROZEN" }
        if let end = host.lastEnd, let at = host.lastEndAt {
            words += "  last end: \(end), \((LabClock.now - at) / LabClock.second) s ago"
        }
        return words
    }
}
