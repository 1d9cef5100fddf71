import ArgumentParser
import DaemonAPI
import PoolModel

/// `holdfast why`: explains the state of a host or a VM.
struct Why: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Explain the state of a host or a VM.",
        discussion: """
            EXAMPLE: holdfast why lab1
            EXAMPLE: holdfast why database
            """
    )

    @Argument(help: "A host of the pool or a VM.")
    var name: String

    @Flag(help: "Treat the name as a host, even if a VM has the same name.")
    var host = false

    @Flag(help: "Treat the name as a VM, even if a host has the same name.")
    var vm = false

    @Flag(
        name: .shortAndLong,
        help: "Add the evidence: the protocol's rules and figures, the history and the events."
    )
    var verbose = false

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    static let hint = "For the history and the evidence, add --verbose."

    func validate() throws {
        guard !host || !vm else { throw ValidationError("--host and --vm exclude each other") }
    }

    func run() throws {
        guard !vm else { return try WhyVM(name: name, isVerbose: verbose).show(connection, output) }
        let report = try connection.ask(.daemon, StatusCommand())
        if report.isUnderXAPI == true { return try explainUnderXAPI(report) }
        if let found = report.hosts.first(where: { $0.name == name }) {
            return try WhyHost(report: report, host: found, isVerbose: verbose).show(connection, output)
        }
        guard !host else {
            let names = report.hosts.map(\.name).joined(separator: ", ")
            throw CommandFailure(.missing, "no host of this pool is called '\(name)'; there are: \(names)")
        }
        do throws(CommandFailure) { try WhyVM(name: name, isVerbose: verbose).show(connection, output) } catch
        {
            guard error.status == .missing else { throw error }
            throw CommandFailure(.missing, "no host is called '\(name)', and \(error.message)")
        }
    }

    /// Explains a host under XAPI, where hosts are known by UUID.
    ///
    /// The start of a UUID, or XAPI's name of the host, is enough.
    private func explainUnderXAPI(_ report: StatusReport) throws {
        let xapi = try? XAPIClient(timeout: .seconds(2))
        let labels = (try? xapi?.hostLabels()) ?? [:]
        let found = report.hosts.filter { $0.name.hasPrefix(name) || labels[$0.name] == name }
        guard found.count == 1 else {
            let names = report.hosts.map(\.name).joined(separator: ", ")
            throw CommandFailure(
                .missing,
                "'\(name)' matches \(found.count) hosts; give one of these UUIDs: \(names)"
            )
        }
        try WhyHost(report: report, host: found[0], isVerbose: verbose, labels: labels).show(
            connection,
            output
        )
        if let alarm = XAPIStanding(pool: try? xapi?.pool()).alarm { throw CommandFailure(.reduced, alarm) }
    }
}
