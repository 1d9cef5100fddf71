import DaemonAPI
import ManagerAPI

/// Whether the record has the definition with which a VM last ran on a host that is lost ([REC-3]).
extension RecordTransaction {
    /// Whether the host has booted again, and is about to report what it has kept of the run.
    func awaitsKeptChanges(of order: StartOrder, _ proof: CertificateReport) -> Bool {
        guard order.mayHaveRun, !hasRecalled(order) else { return false }
        return proof.clause == .newBoot || input.liveset.members[order.host] ?? 0 > order.number
    }

    /// Why the last definition of the run is unknown; nil if the pool has it, as far as it can tell.
    func hold(forLost order: StartOrder) -> Hold? {
        guard order.mayHaveRun, !hasRecalled(order) else { return nil }
        let host = name(order.host)
        guard let report = input.reports[order.host] else {
            return .definitionUnknown(cause: .reportLost(host: host))
        }
        guard report.facts?.isHighAvailabilityOff == true, report.number == order.number else { return nil }
        return .definitionUnknown(cause: .downWhileOff(host: host))
    }

    /// Takes what a host that is back has kept of the runs for which VMs are held.
    mutating func endHolds() {
        for vm in record.vms {
            guard let order = vm.preconditions.unreportedOrder else { continue }
            // Stop waiting if the hold is gone: the operator may have decided meanwhile.
            guard vm.preconditions.holds.contains(where: { $0.ends(with: .hostReturned) }) else {
                amend(vm.name) { $0.preconditions.unreportedOrder = nil }
                continue
            }
            guard hasRecalled(order) else { continue }
            if let drift = input.reports[order.host]?.hypervisor?.drifts.first(where: {
                $0.orderID == order.orderID
            }) {
                adopt(drift, of: vm)
            } else {
                amend(vm.name) { $0.preconditions.holds.end(with: .hostReturned) }
            }
            amend(vm.name) { entry in
                entry.preconditions.unreportedOrder = nil
                // If the VM has a new home by now, change the token so that the home defines it again.
                if entry.definitionHash != vm.definitionHash, entry.ownership.home?.host != order.host {
                    entry.ownership.home?.token = "\(order.orderID)+"
                }
            }
        }
    }

    private func hasRecalled(_ order: StartOrder) -> Bool {
        guard let report = input.reports[order.host], report.number != order.number else { return false }
        return report.hypervisor?.hasRecalled == true
    }
}

extension StartOrder {
    /// The guest has run or may have: the destination of a migration resumes it without a master.
    fileprivate var mayHaveRun: Bool { isRunning || arrival?.stage == .freed }
}
