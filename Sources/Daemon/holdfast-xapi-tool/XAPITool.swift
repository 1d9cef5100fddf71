import ArgumentParser
import ClusterStack
import Dom0
import LinuxPlatform
import PoolModel

/// `holdfast-xapi-tool`, which `holdfast-cluster-stack` starts; its exit status is a code that XAPI knows.
@main
struct XAPITool: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfast-xapi-tool",
        abstract: "Do the work of XAPI's scripts on the statefile while no daemon runs.",
        discussion: "The scripts call this program. Do not run it by hand.",
        version: HoldfastVersion.text
    )

    @Argument(help: "What to do.")
    var task: StackTask

    @Option(help: ArgumentHelp("XAPI's xhad.conf.", valueName: "file"))
    var config = Dom0.configuration

    func run() throws {
        let reply = StackTool.run(task, configuration: config)
        if !reply.text.isEmpty { StandardError.write("holdfast-xapi-tool: \(reply.text)\n") }
        throw ExitCode(Int32(reply.code.rawValue))
    }
}

extension StackTask: ExpressibleByArgument {}
