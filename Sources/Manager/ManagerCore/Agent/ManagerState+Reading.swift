package import ManagerAPI
import PoolModel

/// What follows from the areas as they were last read.
extension ManagerState {
    /// The newest record in any area, as far as it was read.
    package var newestRecord: PoolRecord? {
        // A manager of an earlier version drops the fields that it does not know from its copy.
        func rank(_ payload: RecordPayload) -> (RecordVersion, Int) {
            (payload.master?.version ?? .zero, payload.report.hypervisor == nil ? 0 : 1)
        }
        return payloads.values.lazy.filter { $0.master != nil }.max { rank($0) < rank($1) }?.master
    }

    /// The master's answer to a request; nil while it has not answered.
    package func answer(to id: String) -> HostAnswer? { newestRecord?.answers.first { $0.id == id } }

    var changes: [HostRequest] { requests.filter { $0.addressee == .master } }
    var tasks: [HostRequest] { requests.filter { $0.addressee != .master } }

    /// Whether the pool has a new statefile from `pool recover`, and no master has written to it yet.
    var isRecovering: Bool { newestRecord?.recoveries ?? 0 < liveset?.recoveries ?? 0 }

    /// The members that have not put their local copies on that statefile; any may be the newest ([REC-2]).
    var awaitedCopies: [Int] {
        guard isRecovering, let liveset else { return [] }
        return liveset.members.keys.sorted().filter {
            $0 != agent.host && payloads[$0]?.report.epoch != liveset.epoch
        }
    }
}
