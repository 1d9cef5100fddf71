import DaemonAPI
import ManagerAPI
import PoolModel

extension ManagerLoop {
    /// Empties and resets this host if it cannot prove that a guest's writes are over ([WRITE-2]).
    func watchWrites(_ guests: [Guest], _ now: MonotonicInstant) {
        let routes = guests.reduce(into: WriteRoutes()) { $0.formUnion($1.routes) }
        // The daemon needs them for a tombstone, so it is told in this turn ([WRITE-3]).
        if routes != supervisor.routes {
            supervisor.routes = routes
            reportedRunning = nil
        }
        guard let liveset = view.liveset else { return }
        // The report on the statefile proves that a guest is gone. Without it only a fence does.
        let written = core?.payloads[liveset.own]?.report
        let isUnproved =
            liveset.isMember && liveset.poolState == .active && !settings.mutation.hungWritesKeepHost
            && supervisor.overdue(now: now).contains { written?.result(of: $0) == nil }
        let canMigrate =
            isUnproved && liveset.canReport(liveset.own) && !settings.mutation.hungHostNotEmptied
            && listed(guests).contains { $0.guest.mayLeaveBeforeReset }
        let step = supervisor.resetStep(isUnproved: isUnproved, canMigrate: canMigrate, now: now)
        hypervisor.awaitsReset = step == nil ? nil : true
        let why = "the end of a VM's writes cannot be proved"
        settle(
            "guest-storage",
            step.map { _ in
                "\(why): this host migrates its other VMs for up to \(GuestSupervisor.emptyingLimit) and then"
                    + " fences itself, so that the VM can restart"
            }
        )
        guard step == .reset, !liveset.isFencing,
            liveset.isVouched || liveset.storageLive.contains(liveset.own)
        else { return }
        try? daemon.fence(host: settings.host, why: why)
    }
}

extension RunningGuest {
    /// Whether a host that must reset waits for its migration.
    var mayLeaveBeforeReset: Bool {
        state == .leaving || state == .running && orderID != nil && error == nil && migrationBlocker == nil
    }
}

extension RecordTransaction {
    func awaitsReset(_ host: Int) -> Bool { evidence.report(of: host)?.hypervisor?.awaitsReset == true }
}
