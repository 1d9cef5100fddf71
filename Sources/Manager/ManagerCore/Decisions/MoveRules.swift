import DaemonAPI
import FailoverPlanner
import ManagerAPI

/// Whether VMs can be moved, and hosts be taken into maintenance.
enum MoveRules {
    /// Why a VM cannot be moved to `host`, or anywhere; nil when it can.
    static func refusal(_ name: String, to host: Int?, _ transaction: RecordTransaction) -> String? {
        let record = transaction.record
        if let reason = RequestRules.wrongHost(host, transaction.input.liveset) { return reason }
        guard transaction.isActive else {
            return "the pool is \(transaction.input.liveset.poolState.rawValue), not active"
        }
        if let vm = record.vm(name), vm.home != nil, vm.startOrders.isEmpty {
            return transaction.refusal(toMove: vm, to: host)
        }
        guard let entry = record.vm(name), let startOrder = entry.startOrders.first, startOrder.isRunning
        else {
            return "'\(name)' does not run; 'holdfast vm start \(name) --host HOST' starts it on a host"
        }
        guard entry.startOrders.count == 1 else { return "'\(name)' is being moved already" }
        guard startOrder.host != host else {
            return "'\(name)' runs on \(transaction.name(startOrder.host)) already"
        }
        if let reason = transaction.hindrance(of: entry) {
            return "'\(name)' cannot leave \(transaction.name(startOrder.host)): \(reason)"
        }
        if let host, let objection = transaction.targetObjection(host) {
            return "\(transaction.name(host)) \(objection)"
        }
        let mates = transaction.placedMates(of: entry).filter { $0.startOrders.first?.host != host }
        for mate in mates {
            guard let reason = transaction.hindrance(of: mate) else { continue }
            return "'\(name)' must run with '\(mate.name)', which cannot migrate: \(reason)"
        }
        let plan = transaction.plan(([entry] + mates).map { transaction.migrationNeed(of: $0, to: host) })
        return plan.unplaced.first.map { "no host can take '\($0.name)': it \($0.sentence)" }
    }

    /// Why a host cannot be taken into maintenance, or back from it; nil when it can.
    static func refusal(_ request: MaintenanceRequest, _ transaction: RecordTransaction) -> String? {
        let liveset = transaction.input.liveset
        if let reason = RequestRules.wrongHost(request.host, liveset) { return reason }
        let name = transaction.name(request.host)
        if let shutdown = request.poolShutdown {
            if !request.isOn,
                transaction.record.maintenance?.contains(where: { $0.poolShutdown != nil }) != true
            {
                return "the pool does not shut down"
            }
            return (5...1200).contains(shutdown.limitSeconds ?? 5) ? nil : "the limit is not in 5s ... 1200s"
        }
        // A shutdown happens in any case.
        guard request.isOn, request.endingBoot == nil, request.confirmsOff != true else { return nil }
        guard !transaction.record.isInMaintenance(request.host) else { return nil }
        guard transaction.isActive else { return "the pool is \(liveset.poolState.rawValue), not active" }
        guard liveset.members[request.host] != nil else {
            return "\(name) is not a member of the liveset: there is nothing to take out of it"
        }
        let others = liveset.members.keys.filter {
            $0 != request.host && transaction.targetObjection($0) == nil
        }
        guard !others.isEmpty else { return "no other host could take the VMs of \(name)" }
        if request.ignoresCeph != true, let objection = transaction.cephObjection(toStopping: request.host) {
            return "\(objection). Guests' disks could hang. Ask again when that is over (see 'ceph status'),"
                + " or use 'holdfast host maintenance on --ignore-ceph'"
        }
        let stuck = Evacuation(of: request.host, transaction, restarts: request.restarts == true).stuck
        guard stuck.isEmpty else {
            let words = stuck.map { "\($0.vm) (\($0.reason ?? "no host takes it"))" }
            return
                "\(name) cannot be emptied: \(words.joined(separator: "; ")). Stop these VMs or make room, then"
                + " ask again"
                + (request.restarts == true
                    ? "" : "; --restart shuts down what cannot migrate, and restarts it elsewhere")
        }
        return nil
    }

    /// What happens now, as text.
    static func acceptance(_ request: MaintenanceRequest, _ transaction: RecordTransaction) -> String {
        let name = transaction.name(request.host)
        if request.poolShutdown != nil {
            return request.isOn ? "the pool shuts down" : "the shutdown is cancelled, and the VMs start again"
        }
        if request.confirmsOff == true { return "first starts no longer wait for \(name)" }
        if request.endingBoot != nil { return "\(name) is being emptied for its shutdown" }
        guard request.isOn else {
            return transaction.record.maintenance(of: request.host) == nil
                ? "\(name) is not in maintenance"
                : "the maintenance of \(name) is over; it joins the liveset again"
        }
        guard !transaction.record.isInMaintenance(request.host) else {
            return "\(name) is in maintenance already"
        }
        let count = transaction.record.vms(toLeave: request.host).count
        let notChecked = transaction.input.reports[request.host]?.facts?.cephDuty?.notChecked
        let moves = count == 1 ? "1 VM moves to another host" : "\(count) VMs move to other hosts"
        return "\(name) is in maintenance: \(moves), then it leaves the pool and may be switched off"
            + (notChecked.map { "; \($0)" } ?? "")
    }
}
