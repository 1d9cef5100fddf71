import DaemonAPI
package import ManagerAPI
import PoolModel

extension ReportBuilder {
    /// The assumed time from a start order until the master sees the VM run.
    private static let startSeconds = 1

    /// Runs the master's own decider on a copy of the record, with the hosts of `rows` dead.
    ///
    /// A start is assumed to succeed unless a check says otherwise. The result is nil before the record was
    /// read.
    package func loss(of rows: [Int]) -> HostLossReport? {
        guard let record else { return nil }
        var report = HostLossReport(host: rows.map(name).joined(separator: " with "))
        report.warnings = warnings()
        let present = transaction(record)
        var input = present.input
        input.wallSeconds = reports.values.compactMap(\.beatWallSeconds).max() ?? 0
        report.hosts = rows.map(name)
        report.losses = servedLosses(on: rows, present)
        for loss in report.losses { input.record.update(loss.vm) { $0.desired.isOn = false } }
        for row in rows {
            input.liveset.members[row] = nil
            input.liveset.liveset.remove(row)
            input.liveset.storageLive.remove(row)
        }
        input.isForecast = true
        input.suspectsVMs = rows.count == 1
        input.liveset.poolState = .active
        // Treat starts under way as complete, or they would hold back later restart groups.
        Self.completeStarts(&input.record)
        let (restarts, losses) = forecast(input, of: rows)
        report.restarts = restarts
        report.losses += losses + unprotectedLosses(on: rows)
        return report
    }

    /// The VMs that go down with the storage that these hosts serve.
    private func servedLosses(on rows: [Int], _ transaction: RecordTransaction) -> [HostLossReport.Loss] {
        let fitness = transaction.fitness
        let general = rows.first { $0 == fitness.statefileServer }.map {
            "\(name($0)) serves the statefile, so nothing restarts, and the other hosts are reset"
        }
        return transaction.record.vms.filter(\.desired.isOn).compactMap { vm in
            let reason =
                general
                ?? fitness.diskServers(of: vm).first(where: rows.contains).map {
                    "\(name($0)) serves its disk"
                }
            return reason.map {
                HostLossReport.Loss(vm: vm.name, isProtected: vm.spec.priority == .restart, reason: $0)
            }
        }
    }

    private func forecast(_ input: DecisionInput, of rows: [Int]) -> (
        [HostLossReport.Restart], [HostLossReport.Loss]
    ) {
        var (input, restarts) = (input, [HostLossReport.Restart]())
        let record = input.record
        let lost = record.vms.filter {
            $0.desired.isOn && $0.startOrders.first.map { rows.contains($0.host) } == true
        }
        var open = Set(lost.map(\.name))
        var (decider, seconds, wave) = (RestartDecider(), 0, 0)
        var reasons: [String: WaitReason] = [:]
        var delayEnds: Set<Int> = []
        // Each turn starts a VM or waits for a start delay, so this bound is never reached.
        for _ in 0...3 * record.vms.count where !open.isEmpty {
            input.now = MonotonicInstant(nanoseconds: 0) + .milliseconds(seconds * 1000)
            var transaction = RecordTransaction(input)
            decider.settleStartOrders(&transaction)
            reasons = decider.orders(&transaction).reasons
            let started = assumeStarts(&transaction, &decider)
            input.record = transaction.record
            guard !started.isEmpty else {
                guard let end = delayEnds.filter({ $0 > seconds }).min() else { break }
                seconds = end
                continue
            }
            delayEnds.formUnion(
                started.map { seconds + $0.turn * Self.startSeconds + $0.vm.spec.startDelaySeconds }
            )
            delayEnds.formUnion(started.compactMap { $0.vm.probationSeconds.map { seconds + $0 } })
            let own = started.filter { open.remove($0.vm.name) != nil }
            defer {
                seconds += (started.last?.turn ?? 0) * Self.startSeconds
                wave += own.last?.turn ?? 0
            }
            restarts += own.map { vm, host, turn in
                var restart = HostLossReport.Restart(
                    vm: vm.name,
                    target: name(host),
                    wave: wave + turn,
                    afterSeconds: seconds + turn * Self.startSeconds,
                    hasReadinessCheck: vm.spec.policy?.ready?.isEmpty == false
                )
                let parts = transaction.uncheckedParts(of: vm, on: [host])
                restart.notChecked = parts.isEmpty ? nil : parts
                return restart
            }
        }
        let losses = lost.filter { open.contains($0.name) }.map { vm in
            let reason =
                vm.spec.priority == .unprotected
                ? "it is not protected" : "it is migrating, so the outcome depends on the moment"
            return HostLossReport.Loss(
                vm: vm.name,
                isProtected: vm.spec.priority == .restart,
                reason: reasons[vm.name]?.description ?? reason
            )
        }
        return (restarts, losses)
    }

    private func unprotectedLosses(on rows: [Int]) -> [HostLossReport.Loss] {
        (outside ?? []).filter { vm in rows.contains { name($0) == vm.host } }.map {
            HostLossReport.Loss(
                vm: $0.name,
                isProtected: false,
                reason: "it is not protected; 'holdfast vm protect' does that"
            )
        }
    }

    /// Marks the VMs that this transaction ordered as running, and returns them with their hosts.
    private func assumeStarts(_ transaction: inout RecordTransaction, _ decider: inout RestartDecider)
        -> [(vm: VMEntry, host: Int, turn: Int)]
    {
        var started: [(vm: VMEntry, host: Int, turn: Int)] = []
        var counts: [Int: Int] = [:]
        for case .order(let name, let startOrder) in transaction.changes {
            guard let vm = transaction.record.vm(name) else { continue }
            let turn =
                counts[startOrder.host, default: 0] / max(transaction.record.settings.parallelStarts, 1) + 1
            counts[startOrder.host, default: 0] += 1
            let end = transaction.input.now + .milliseconds(turn * Self.startSeconds * 1000)
            decider.pacing.running(name, delay: .milliseconds(vm.spec.startDelaySeconds * 1000), now: end)
            started.append((vm, startOrder.host, turn))
        }
        Self.completeStarts(&transaction.record)
        return started.sorted { $0.turn < $1.turn }
    }

    private static func completeStarts(_ record: inout PoolRecord) {
        for vm in record.vms where vm.startOrders.contains(where: { !$0.isRunning }) {
            record.update(vm.name) { entry in
                for index in entry.startOrders.indices where entry.startOrders[index].arrival == nil {
                    entry.startOrders[index].isRunning = true
                }
            }
        }
    }
}
