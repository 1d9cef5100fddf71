import ArgumentParser
import LabPlatform
import LabWorld

struct BreakServer: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "server",
        abstract: "Do something to the real server of the statefile (--statefile iscsi or nfs).",
        discussion: """
            stopped: it stands still, its connections stay. killed: with all connections. portal: the cable of its \
            first portal is out. wrong-unit: another LUN under the same number. wrong-secret: another CHAP secret. \
            removed: no such unit or export any more. full: no block is free on its disk.

            Example: holdfast-lab fault server stopped --seconds 60
            """
    )
    @OptionGroup var choice: LabChoice
    @Argument(help: "stopped, killed, portal, wrong-unit, wrong-secret, removed or full.") var kind:
        ServerFault
    @Option(help: "Mend it after so many seconds; else 'fault restore-server' does.") var seconds: Int?
    @Flag(help: "Print the answer as JSON.") var json = false

    func run() throws {
        try orExplain { () throws(LabError) in
            let session = try choice.session()
            try Answer.tell(session.ask(.fault(.breakServer(kind))), json: json)
            guard let seconds else { return }
            Poller.wait(for: max(0, seconds) * 1000)
            try Answer.tell(session.ask(.fault(.mendServer(kind))), json: json)
        }
    }
}

struct RestoreServer: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Put the statefile's server right again.")
    @OptionGroup var choice: LabChoice
    @Argument(help: "Only this; else everything.") var kind: ServerFault?
    @Flag(help: "Print the answer as JSON.") var json = false

    func run() throws {
        try orExplain { () throws(LabError) in
            try Answer.tell(choice.session().ask(.fault(.mendServer(kind))), json: json)
        }
    }
}
