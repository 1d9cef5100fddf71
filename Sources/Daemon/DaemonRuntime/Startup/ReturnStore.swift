import Control
import DaemonAPI
import LinuxPlatform
import LivesetEngine
import PoolModel
import Synchronization

/// Keeps the return record in its file and syncs each change before use; ordinary threads only.
final class ReturnStore: Sendable {
    private let file: OwnFile
    private let policy: ReturnPolicy
    private let log: DaemonLog
    private let record: Mutex<ReturnRecord>
    private let startedAt = BootClock().now()

    /// Reads the record in `directory`; one that cannot be read counts as empty, with a warning in the log.
    init(directory: String, policy: ReturnPolicy, log: DaemonLog) {
        file = OwnFile(directory: directory, name: "returns", kind: ReturnRecord.kind, keepsSpare: true)
        self.policy = policy
        self.log = log
        record = Mutex(ReturnStore.read(file, log))
    }

    private static func read(_ file: OwnFile, _ log: DaemonLog) -> ReturnRecord {
        do throws(OwnFileError) {
            guard let pairs = try file.read() else { return ReturnRecord() }
            if let record = ReturnRecord(pairs: pairs) { return record }
            log.write(
                .configuration,
                .warning,
                "\(file.path) is invalid: this host counts its removals and self-fences from zero"
            )
        } catch {
            log.write(
                .configuration,
                .warning,
                "\(error); this host counts its removals and self-fences from zero"
            )
        }
        return ReturnRecord()
    }

    /// What this host may do now; notes the beginning and the end of a quarantine in the file.
    func decide() -> ReturnDecision {
        change { record in
            var earlier = record
            earlier.forgiveNewestEnd()
            var decision = decide(&record)
            decision.earlierQuarantine = decide(&earlier).quarantine
            return decision
        }
    }

    private func decide(_ record: inout ReturnRecord) -> ReturnDecision {
        let runSeconds = Int64((BootClock().now() - startedAt).inSeconds)
        return policy.decide(&record, wallSeconds: WallClock.secondsSince1970, runSeconds: runSeconds)
    }

    /// Whether the incarnation `number` is on record as one that ended without leaving.
    func endedUncleanly(_ number: IncarnationNumber) -> Bool { current.ends.last?.number == number }

    /// Stops counting the newest end, because the whole pool ended at the same time ([FAULT-8]).
    func forgiveNewestEnd() {
        change { record in
            record.forgiveNewestEnd()
            // Lift a quarantine that only this end caused. `decide` restores one that has older causes.
            record.quarantined = nil
            _ = decide(&record)
        }
    }

    var current: ReturnRecord { record.withLock { $0 } }

    /// This incarnation fences itself.
    func recordSelfFence(_ number: IncarnationNumber) {
        change { $0.recordSelfFence(number, at: WallClock.secondsSince1970) }
    }

    /// A former incarnation ended without a tombstone.
    func recordUncleanEnd(_ number: IncarnationNumber) {
        change { $0.recordUncleanEnd(number, at: WallClock.secondsSince1970) }
    }

    /// This host was a member for an hour.
    func recordStableHour() {
        change {
            $0.recordStableHour()
            $0.forgetEnds(after: WallClock.secondsSince1970)
        }
    }

    /// Clears the record at the operator's request.
    func clear() { change { $0.clear() } }

    private func change<Result: Sendable>(_ body: (inout ReturnRecord) -> Result) -> Result {
        record.withLock { record in
            let before = record
            let result = body(&record)
            guard record != before else { return result }
            do throws(OwnFileError) {
                try file.write(record.pairs)
            } catch {
                log.write(
                    .configuration,
                    .error,
                    "\(error); the counters of removals and self-fences may restart from zero"
                )
            }
            return result
        }
    }
}
