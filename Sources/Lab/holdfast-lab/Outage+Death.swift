import LabPlatform
import LabWorld

/// The outage that a host's death causes ([LEASE-Q]).
extension Outage {
    /// Pulls the plug of a host that runs a VM, and measures the recovery from the end of the stall.
    func playDeath(_ drill: LabDrill, ofMaster: Bool) throws(LabError) {
        let (watch, timeline, plan) = (drill.watch, drill.timeline, drill.plan)
        let master = watch.actingMaster?.name
        guard let row = plan.hostNames.firstIndex(where: { ($0 == master) == ofMaster }) else {
            throw LabError("the pool has lost its master before the outage")
        }
        let victim = plan.hostNames[row]
        timeline.reported = []
        try drill.move("vm-db", to: victim)
        // Only 'restart' VMs have a promised time.
        let lost = plan.guests.filter { $0.restartPriority == "restart" && watch.running[$0.name] == victim }
        let boots = watch.hardware?.hosts.map(\.bootCount)
        timeline.begin(
            "\(victim)\(ofMaster ? ", the master," : "") dies, and the storage stalls for \(Timeline.short(seconds))"
        )
        var random = SystemRandomNumberGenerator()
        try drill.session.apply(
            plan.stallingDeath(of: row + 1, milliseconds: Int(seconds * 1000), using: &random)
        )
        func restart(of vm: GuestPlan) -> Double? {
            timeline.first([.running]) { $0.vm == vm.name && $0.host != victim }
        }
        _ = try drill.wait(seconds: seconds + LabDrill.timeoutSeconds) {
            lost.allSatisfy { restart(of: $0) != nil }
        }
        let certified = timeline.first([.certificate]) { $0.vm == victim } ?? timeline.elapsed
        let running = lost.map { restart(of: $0) ?? timeline.elapsed }.max() ?? timeline.elapsed
        let limit = (watch.certainlyDeadSeconds ?? 0) + max(3, plan.guestSeconds)
        drill.expect(
            lost.allSatisfy { restart(of: $0) != nil } && (!isTimed || running - seconds <= limit),
            "after the stall, \(victim) was certified in \(Timeline.short(max(0, certified - seconds))) and its VMs ran"
                + " in \(Timeline.short(max(0, running - seconds))) (aim: \(Timeline.short(limit)))"
        )
        let after = watch.hardware?.hosts.map(\.bootCount)
        drill.expect(
            after == boots,
            "no other host was reset",
            else: "boots \(boots ?? []) became \(after ?? [])"
        )
        timeline.reported = []
        try drill.session.apply(.heal)
        drill.expect(
            try drill.waitUntilWhole(seconds: LabDrill.timeoutSeconds, vms: plan.guests),
            "\(victim) is back, and the pool is healthy",
            else: watch.obstacles(vms: plan.guests).joined(separator: "; ")
        )
        _ = drill.askChecker()
    }
}
