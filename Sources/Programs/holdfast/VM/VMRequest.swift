import AdminProtocol
import ArgumentParser
import Glibc

/// A command that the pool's master carries out, whichever host's manager takes it.
protocol VMRequest: ParsableCommand {
    var waiting: Waiting { get }
    var connection: Connection { get }
    var output: Output { get }
}

/// How long to wait for the master.
struct Waiting: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Seconds to wait for the master; 0 hands the request in and returns.",
            valueName: "seconds"
        )
    )
    var wait = 15.0

    func validate() throws {
        guard wait >= 0, wait <= 3600 else {
            throw ValidationError("--wait \(wait) is not between 0 and 3600 seconds")
        }
    }
}

extension VMRequest {
    /// Hands the request in and waits until the master has taken it.
    func request<Command: AdminCommand>(_ command: Command) throws where Command.Reply == RequestStatus {
        try conclude(try handIn(command, wait: waiting.wait))
    }

    /// Hands the request in; gives how far it is once the master has taken it, or after so many seconds.
    func handIn<Command: AdminCommand>(_ command: Command, wait limit: Double) throws(CommandFailure)
        -> RequestStatus
    where Command.Reply == RequestStatus {
        let client = connection.client(of: .manager)
        var status = try client.ask(.manager, command)
        var waited = 0.0
        while status.state == .pending, waited < limit {
            usleep(100_000)
            waited += 0.1
            status = try client.ask(.manager, VMRequestCommand(id: status.id))
        }
        return status
    }

    /// Shows how far a request is, and fails when it still waits although it was waited for.
    func conclude(_ status: RequestStatus) throws(CommandFailure) {
        try output.show(status) { _ in status.message }
        guard status.state == .pending, waiting.wait > 0 else { return }
        throw CommandFailure(
            .timedOut,
            "the request still waits for the master after \(waiting.wait) s and is carried out when there is one. "
                + "'holdfast status' says who is master, 'holdfast vm list' what became of it"
        )
    }
}
