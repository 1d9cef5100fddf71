import ArgumentParser
import Control
import DaemonAPI
import FoundationEssentials
import Health
import PoolModel

/// Which host's sockets a command talks to.
struct Connection: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The directory of this host's sockets. (default: HOLDFAST_RUN_DIRECTORY, or /run/holdfast)",
            valueName: "dir"
        ),
        completion: .directory
    )
    var runDirectory: String?

    @Option(help: ArgumentHelp("How many seconds to wait for an answer.", valueName: "seconds"))
    var timeout = 5.0

    func validate() throws {
        guard timeout > 0, timeout <= 3600 else {
            throw ValidationError("--timeout \(timeout) is not between 0 and 3600 seconds")
        }
    }

    var directory: String {
        runDirectory ?? ProcessInfo.processInfo.environment["HOLDFAST_RUN_DIRECTORY"] ?? "/run/holdfast"
    }

    /// A client of `server`; it connects with its first call.
    func client(of server: Server) -> AdminClient {
        AdminClient(
            path: directory + "/" + server.socketName,
            timeout: .seconds(timeout)
        )
    }

    /// `StatusReport.blindness`; nil also if the daemon does not answer, which the manager's warnings say.
    var blindness: String? { (try? client(of: .daemon).call(StatusCommand()))?.blindness }

    /// Prints `blindness` before a text that may be wrong about the other hosts.
    func printBlindness(_ output: Output) {
        if !output.json, let blindness { print(output.ink.warning("! ") + blindness) }
    }

    /// Asks `server` once.
    func ask<Command: AdminCommand>(
        _ server: Server,
        _ command: Command
    ) throws(CommandFailure) -> Command.Reply {
        do throws(AdminClientError) {
            return try client(of: server).call(command)
        } catch {
            // Explain that high availability is off: only a master makes the record, so waiting is useless.
            if server == .manager, case .refused(let failure) = error, failure.code == .notReady,
                (try? client(of: .daemon).call(StatusCommand()))?.isHAOff == true
            {
                throw CommandFailure(
                    .timedOut,
                    "\(failure.message). High availability is off, and a new pool has neither a record nor a plan"
                        + " before 'holdfast pool ha-enable'"
                )
            }
            throw CommandFailure(error, server: server)
        }
    }
}

extension AdminClient {
    /// Sends the command and converts an error into a `CommandFailure`.
    func ask<Command: AdminCommand>(_ server: Server, _ command: Command) throws(CommandFailure)
        -> Command.Reply
    {
        do {
            return try call(command)
        } catch {
            throw CommandFailure(error, server: server)
        }
    }
}
