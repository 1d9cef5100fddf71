import ArgumentParser
import LabPlatform
import LabWorld

struct BreakServer: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "server",
        abstract: "Inject a fault into the statefile's server (--statefile iscsi or nfs).",
        discussion: """
            stopped: the server is paused and its connections stay open. killed: the server and its connections \
            are killed. portal: its first portal is unplugged. wrong-unit: a different LUN has the same number. \
            wrong-secret: the CHAP secret changes. removed: the LUN or export is removed. full: its disk is full.

            Example: holdfast-lab fault server stopped --seconds 60
            """
    )
    @OptionGroup var choice: LabChoice
    @Argument(help: "stopped, killed, portal, wrong-unit, wrong-secret, removed or full.") var kind:
        ServerFault
    @Option(help: "Repair after this many seconds, without 'fault restore-server'.") var seconds: Int?
    @Flag(help: "Print the answer as JSON.") var json = false

    func run() throws {
        try orExplain { () throws(LabError) in
            let session = try choice.session()
            try Answer.report(session.ask(.fault(.breakServer(kind))), json: json)
            guard let seconds else { return }
            LabPoller.wait(for: max(0, seconds) * 1000)
            try Answer.report(session.ask(.fault(.repairServer(kind))), json: json)
        }
    }
}

struct RestoreServer: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Repair the statefile's server.")
    @OptionGroup var choice: LabChoice
    @Argument(help: "The fault to repair (default: all).") var kind: ServerFault?
    @Flag(help: "Print the answer as JSON.") var json = false

    func run() throws {
        try orExplain { () throws(LabError) in
            try Answer.report(choice.session().ask(.fault(.repairServer(kind))), json: json)
        }
    }
}
