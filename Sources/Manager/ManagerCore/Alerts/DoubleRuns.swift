import DaemonAPI
import PoolModel

/// Finds VMs that run on two hosts, each once when it begins.
///
/// The pool never starts a VM twice, but a person who bypasses it can. During a manual migration both hosts
/// may briefly report the VM.
struct DoubleRuns: Sendable {
    private(set) var doubles = OngoingCondition()

    func wasReported(_ name: String) -> Bool { doubles.wasReported(name) }

    /// What is new in `record`.
    mutating func look(_ record: PoolRecord, _ liveset: LivesetSnapshot, now: MonotonicInstant) -> [PoolAlert]
    {
        record.vms.compactMap { vm in
            let name = vm.name
            let writers = vm.startOrders.filter(\.isRunning)
            let hosts = Set(writers.map(\.host)).sorted().map(liveset.name)
            guard hosts.count > 1 else {
                doubles.end(name)
                return nil
            }
            guard doubles.isNews(name, after: PoolAlerts.settling, now: now) else { return nil }
            let text =
                "\(name) runs on \(hosts.joined(separator: " and on ")), and together they destroy its disks: end the"
                + " wrong one at once, on its host ('holdfast vm stop \(name)' ends all of them)"
            return PoolAlert(.vmTwice, name, text)
        }
    }
}
