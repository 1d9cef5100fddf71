import ArgumentParser
import DaemonAPI
import Glibc
import ManagerAPI

/// A command that any host's manager accepts and the master carries out.
protocol VMRequest: ParsableCommand {
    var waiting: Waiting { get }
    var connection: Connection { get }
    var output: Output { get }
}

/// How long to wait for the master.
struct Waiting: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Seconds to wait for the master; 0 submits the request and returns.",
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
    /// Submits the request and waits until the master has handled it.
    func request<Command: AdminCommand>(_ command: Command) throws where Command.Reply == RequestStatus {
        try conclude(try handIn(command, wait: waiting.wait))
    }

    /// Submits the request and returns its status once the master has handled it, or after `limit` seconds.
    func handIn<Command: AdminCommand>(_ command: Command, wait limit: Double) throws(CommandFailure)
        -> RequestStatus
    where Command.Reply == RequestStatus {
        try connection.handIn(command, wait: limit)
    }

    /// Prints the request's status, and fails if it is still pending after the wait.
    func conclude(_ status: RequestStatus) throws(CommandFailure) {
        try output.show(status) { _ in status.message }
        guard status.state == .pending, waiting.wait > 0 else { return }
        throw CommandFailure(
            .timedOut,
            "the request still waits for the master after \(waiting.wait) s. It will run once a master is"
                + " available. 'holdfast status' shows the master, and 'holdfast vm list' shows the result"
        )
    }
}

extension Connection {
    func handIn<Command: AdminCommand>(_ command: Command, wait limit: Double) throws(CommandFailure)
        -> RequestStatus
    where Command.Reply == RequestStatus {
        let client = client(of: .manager)
        var status = try client.ask(.manager, command)
        var waited = 0.0
        while status.state == .pending, waited < limit {
            // Most answers take a few milliseconds.
            let pause = min(0.005 + waited / 4, 0.1)
            usleep(UInt32(pause * 1e6))
            waited += pause
            status = try client.ask(.manager, VMRequestCommand(id: status.id))
        }
        return status
    }
}
