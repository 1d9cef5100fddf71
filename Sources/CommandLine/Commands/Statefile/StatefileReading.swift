import ByteFormat
import PoolModel
import Statefile
import StatefileLayout

/// Reads statefiles and converts errors into `CommandFailure`.
enum StatefileReading {
    static func dump(
        _ source: StatefileSource,
        naming: (StatefileHeader) -> StatefileHeader = { $0 },
        authenticator: inout some MessageAuthenticator & ~Copyable
    ) throws(CommandFailure) -> StatefileDump {
        do throws(StatefileError) {
            var device = try source.device(for: StatefileUse(.read, .tool))
            return try StatefileDump.read(&device, authenticator: &authenticator, naming: naming)
        } catch {
            throw CommandFailure(error)
        }
    }

    /// Finds problems and measures latency.
    ///
    /// With `writingAs`, that host's slot is rewritten unchanged.
    static func check(
        _ source: StatefileSource,
        roundCount: Int,
        writingAs hostName: String? = nil,
        authenticator: inout some MessageAuthenticator & ~Copyable
    ) throws(CommandFailure) -> StatefileCheckReport {
        do throws(StatefileError) {
            // Prove write access too, or the check would pass a statefile that no daemon can write.
            var writer = try source.device(for: StatefileUse(.readWrite, .tool))
            _ = try writer.open(until: ToolTimeouts.deadline)
            try writer.proveWriting(until: ToolTimeouts.deadline)
            writer.close()
            // A writer holds the daemon's lock and logs in as the daemon does. The daemon's next login then
            // settles any write in flight.
            let use = hostName == nil ? StatefileUse(.read, .tool) : StatefileUse(.readWrite, .rounds)
            var device = try source.device(for: use)
            _ = try device.open(until: ToolTimeouts.deadline)
            let header = try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
            return try StatefileCheck.run(
                &device,
                roundCount: roundCount,
                own: hostName.flatMap { header.host(named: $0) ?? source.hostRow.map { HostIndex($0) } },
                authenticator: &authenticator
            )
        } catch {
            throw CommandFailure(error)
        }
    }
}

extension CommandFailure {
    /// A statefile that cannot be used.
    init(_ error: StatefileError) {
        let status: ExitStatus =
            switch error {
            case .cannotOpen, .noSuchFile: .missing
            case .inUse, .holdsData, .formattedMeanwhile, .writeFailed, .shortWrite: .notWritten
            case .hostTable: .usage
            case .unusableKind, .noSize, .readFailed, .shortRead, .header, .otherGeneration, .geometry:
                .badData
            case .transport(let failure): ExitStatus(failure.sort)
            case .formerProcess, .closed: .missing
            }
        self.init(status, "\(error)")
    }
}

extension ExitStatus {
    fileprivate init(_ sort: TransportErrorSort) {
        switch sort {
        case .unreachable, .refused: self = .missing
        case .failed: self = .badData
        }
    }
}
