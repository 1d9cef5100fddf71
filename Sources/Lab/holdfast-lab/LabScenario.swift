import DaemonAPI
import LabPlatform
import LabWorld
import ManagerAPI
import PoolModel

/// One fault of the demo, with its expected outcome and its repair.
struct LabScenario {
    enum Kind: String, CaseIterable {
        case power, storage, network
        case freeze
        case allStorage = "all-storage"
        case allNetwork = "all-network"
        /// It needs the gate.
        case switchOutage = "switch"

        /// The scenarios that run by default.
        static let usual: [Kind] = [.power, .storage, .network]

        var words: String {
            switch self {
            case .power: "the power plug of lab1 is pulled"
            case .storage: "the storage cable of lab1 is pulled"
            case .network: "the network cable of lab1 is pulled"
            case .freeze: "every process of lab1 is frozen"
            case .allStorage: "all hosts lose their storage"
            case .allNetwork: "the whole network fails"
            case .switchOutage: "the only switch is away: no host has its peers or its storage"
            }
        }
    }

    let kind: Kind
    let drill: LabDrill

    private var plan: LabPlan { drill.plan }
    private var watch: LabPoolWatch { drill.watch }
    private var timeline: Timeline { drill.timeline }

    /// The expected outcome.
    private enum Outcome {
        /// The VMs of lab1 run elsewhere; lab1 fenced itself unless its plug was pulled.
        case restarted
        /// Only lab1 lost its storage.
        ///
        /// In a pool of three or more, its peers vouch for it.
        case vouched
        /// Every host holds, and none is fenced.
        case held
        /// Every host stays up because all of them lost their storage.
        case allLost
        /// Every host waits behind its gate.
        case isolated
    }

    private var outcome: Outcome {
        switch kind {
        case .power, .freeze: .restarted
        case .storage: plan.hostCount > 2 && plan.onStorageLoss == "stay" ? .vouched : .restarted
        // Loopback mode has no link state. Two hosts cannot see which one is cut off, so they hold.
        case .network: plan.hostCount == 2 && plan.mode == .loopback ? .held : .restarted
        case .allStorage: .allLost
        case .allNetwork: .held
        case .switchOutage: .isolated
        }
    }

    /// Runs the scenario.
    ///
    /// The pool is healthy before and after.
    func play(_ title: String) throws(LabError) {
        timeline.flush()
        timeline.reported = []
        try prepare()
        timeline.flush()
        timeline.begin(title)
        let lost = watch.running.filter { $0.value == "lab1" }.keys.sorted()
        let bootCounts = self.bootCounts
        let master = watch.actingMaster?.name ?? "none"
        timeline.note(
            "·",
            "VMs on lab1: \(lost.isEmpty ? "none" : lost.joined(separator: ", ")); master: \(master)"
        )
        if outcome == .restarted, kind == .storage || kind == .network, plan.profile == "fast" {
            let limit = LabSetup.fastLimitSeconds
            timeline.note(
                "·",
                "lab1 has its other path, so the pool waits \(limit) s for a repair (by default 100 s)"
            )
        }
        for fault in faults { try drill.session.apply(fault) }
        switch outcome {
        case .restarted:
            try restartElsewhere(lost)
            if kind != .power { try fencedItself(bootCount: bootCounts.first ?? 0) }
            if kind == .storage { try expectNoStatefile() }
        case .vouched: try liveOn(lost, bootCounts: bootCounts)
        case .held: try hold(bootCounts: bootCounts)
        case .allLost: try liveOnAllLost(bootCounts: bootCounts)
        case .isolated: try waitBehindGates(bootCounts: bootCounts)
        }
        try mend()
        if outcome == .isolated {
            drill.expect(self.bootCounts == bootCounts, "the same VMs go on, and no host was reset")
        }
        _ = drill.askChecker()
    }

    /// Moves the VMs back to lab1, and also the master role if that makes the scenario harder.
    private func prepare() throws(LabError) {
        for vm in ["vm-db", "vm-web"] { try drill.move(vm, to: "lab1") }
        guard kind == .network, plan.hostCount == 2, watch.actingMaster?.name != "lab1"
        else { return }
        // The harder case: the host that loses its network is master and has the lower index.
        guard let master = watch.actingMaster else { return }
        _ = try master.askDaemon(MoveMasterCommand(host: "lab1", by: "holdfast-lab"))
        _ = try drill.waitUntilWhole(seconds: 20, vms: plan.guests)
        _ = try drill.wait(seconds: 20) { watch.actingMaster?.name == "lab1" }
    }

    private var faults: [LabFault] {
        let all = Array(1...plan.hostCount)
        return switch kind {
        case .power: [.powerOff(hosts: [1])]
        case .storage: [.cutStorage(hosts: [1], failing: false)]
        case .network: [cut([1])]
        case .freeze: [.freeze(hosts: [1])]
        case .allStorage: [.cutStorage(hosts: all, failing: false)]
        case .allNetwork: [cut(all)]
        case .switchOutage: [cut(all), .cutStorage(hosts: all, failing: false)]
        }
    }

    private var repairs: [LabFault] {
        let all = Array(1...plan.hostCount)
        return switch kind {
        case .power: [.powerOn(hosts: [1])]
        case .storage: [.restoreStorage(hosts: [1], shuffled: false)]
        case .network: [.restoreNetwork(hosts: [1])]
        case .freeze: [.thaw(hosts: [1])]
        case .allStorage: [.restoreStorage(hosts: all, shuffled: true)]
        case .allNetwork: [.restoreNetwork(hosts: all)]
        case .switchOutage: [.restoreNetwork(hosts: all), .restoreStorage(hosts: all, shuffled: true)]
        }
    }

    private func cut(_ hosts: [Int]) -> LabFault {
        plan.mode == .netns
            ? .cutNetwork(hosts: hosts, link: .mgmt) : .silenceNetwork(hosts: hosts, link: .mgmt)
    }

    private var bootCounts: [Int] { watch.hardware?.hosts.map(\.bootCount) ?? [] }

    private func restartElsewhere(_ lost: [String]) throws(LabError) {
        let isBack = try drill.wait(seconds: LabDrill.timeoutSeconds) {
            lost.allSatisfy { vm in (watch.running[vm] ?? "lab1") != "lab1" }
        }
        timeline.flush()
        let times = lost.compactMap { vm in
            timeline.first([.running]) {
                $0.vm == vm && $0.host != "lab1" && $0.text.contains("writes")
            }
        }
        let slowest = times.max() ?? timeline.elapsed
        guard
            drill.expect(
                isBack && times.count == lost.count,
                "\(lost.joined(separator: " and ")) restarted on another host",
                else: watch.obstacles(vms: plan.guests).joined(separator: "; ")
            )
        else { return }
        timeline.note("·", account(of: lost, until: slowest))
        let bound = promise(for: lost)
        drill.expect(
            slowest <= bound,
            "all VMs were running again \(Timeline.short(slowest)) after the fault (limit: \(Timeline.short(bound)))"
        )
        let others = watch.hosts.filter { $0.name != "lab1" }
        drill.expect(
            others.allSatisfy { $0.status?.phase == .member },
            "\(others.map(\.name).joined(separator: ", ")) stayed up"
        )
    }

    /// The time limit for restarting the VMs on other hosts, and its formula.
    ///
    /// VMs of a later order wait until the earlier ones run, and an emulated PC is slow to start. With two
    /// portals a write may be executed twice, so D counts only from the removal ([DEAD-1]).
    private func promise(for lost: [String]) -> Double {
        let orders = Set(plan.guests.filter { lost.contains($0.name) }.map(\.order)).count
        let starts = plan.driver == .libvirt ? max(1, orders) : 1
        let bound = (watch.certainlyDeadSeconds ?? 11) + Double(starts) * plan.guestSeconds
        if kind == .storage || kind == .network {
            let isFast = plan.profile == "fast"
            return (isFast ? Double(LabSetup.fastLimitSeconds) : Timing.standardChannelLimit.inSeconds)
                + bound
        }
        guard plan.statefile == .iscsi else { return bound }
        let removal = timeline.first([.decision]) { $0.text.contains("left out") } ?? 0
        return removal + bound
    }

    /// Breaks the recovery time down by phase.
    private func account(of vms: [String], until end: Double) -> String {
        var marks: [(String, Double)] = []
        func mark(_ words: String, _ time: Double?) {
            guard let time, time <= end, time >= (marks.last?.1 ?? 0) else { return }
            marks.append((words, time))
        }
        mark("to detect the fault", timeline.first([.notice]))
        mark(
            "to propose removing lab1",
            timeline.first([.decision]) { $0.text.contains("without lab1") || $0.text.contains("left out") }
        )
        mark("to prove lab1 dead", timeline.first([.certificate]) { $0.vm == "lab1" })
        mark("to order the first restart", timeline.first([.restart]))
        mark("until the last VM wrote to its disk", end)
        var before = 0.0
        let parts = marks.map { words, time in
            defer { before = time }
            return "\(Timeline.short(time - before)) \(words)"
        }
        return "time spent: " + parts.joined(separator: ", ")
    }

    private func fencedItself(bootCount: Int) throws(LabError) {
        let isReset = try drill.wait(seconds: LabDrill.timeoutSeconds) {
            (watch.hardware?.hosts.first?.bootCount ?? 0) > bootCount
        }
        let end = watch.hardware?.hosts.first?.lastEnd ?? "nothing"
        drill.expect(
            isReset && (end == "sysrq" || end == "watchdog" || end == "reboot(2)"),
            "lab1 fenced itself (\(end))",
            else: "cause of its last stop: \(end)"
        )
    }

    private func expectNoStatefile() throws(LabError) {
        let isReported = try drill.wait(seconds: LabDrill.timeoutSeconds) {
            watch.host("lab1")?.status?.joinObstacle?.obstacle == .noStatefile
        }
        let sentence = watch.host("lab1")?.status?.joinObstacle?.sentence ?? "it gives no reason"
        drill.expect(isReported, "lab1 stays out of the pool and reports why: \(sentence)")
    }

    /// Waits longer than the grace period plus the watchdog timeout, then checks that no host was reset.
    private func outlast(_ bootCounts: [Int], among names: Set<String>? = nil) throws(LabError) {
        try drill.watch(seconds: plan.profile == "fast" ? 8 : plan.profile == "default" ? 15 : 50)
        timeline.flush()
        drill.expect(
            self.bootCounts == bootCounts,
            "no host was reset",
            else: "boots before \(bootCounts), now \(self.bootCounts)"
        )
        drill.expect(
            watch.hosts.allSatisfy { names?.contains($0.name) == false || $0.status?.phase == .member },
            "every host\(names == nil ? "" : " with VMs") is still a member"
        )
    }

    private func liveOn(_ vms: [String], bootCounts: [Int]) throws(LabError) {
        let isVouched = try drill.wait(seconds: LabDrill.timeoutSeconds) {
            watch.host("lab1")?.status?.lease.ground == .vouched
        }
        drill.expect(isVouched, "lab1 stays up because its peers vouch for it")
        try outlast(bootCounts)
        let seen = watch.host("lab2")?.status?.hosts.first { $0.name == "lab1" }
        drill.expect(
            watch.host("lab1")?.status?.statefile.isLive == false && seen?.isStorageLive == false,
            "the pool reports that lab1 has lost its storage"
        )
        drill.expect(
            vms.allSatisfy { vm in
                watch.actingMaster?.vms?.vms.first { $0.name == vm }?.host == "lab1"
            },
            "no VM is restarted: \(vms.joined(separator: ", ")) will resume on lab1 when its storage returns"
        )
    }

    private func hold(bootCounts: [Int]) throws(LabError) {
        let holds = try drill.wait(seconds: LabDrill.timeoutSeconds) {
            watch.hosts.allSatisfy { $0.status?.hold == true }
        }
        drill.expect(holds, "the pool holds: the statefile shows that every host is alive [FAULT-3]")
        try outlast(bootCounts)
    }

    private func liveOnAllLost(bootCounts: [Int]) throws(LabError) {
        let isAllLost = try drill.wait(seconds: LabDrill.timeoutSeconds) {
            watch.hosts.allSatisfy { $0.status?.lease.ground == .allLost }
        }
        drill.expect(
            isAllLost,
            "every host stays up: all lost their storage but still exchange heartbeats [LEASE-A]"
        )
        try outlast(bootCounts)
    }

    private func waitBehindGates(bootCounts: [Int]) throws(LabError) {
        // An empty host steps out of the pool instead ([LEAVE-5]).
        let busy = Set(watch.running.values)
        let areIsolated = try drill.wait(seconds: LabDrill.timeoutSeconds) {
            busy.allSatisfy { watch.host($0)?.status?.gate?.isolatedMilliseconds != nil }
        }
        drill.expect(
            areIsolated && !busy.isEmpty,
            "every host with VMs has closed its gate, and waits: its VMs run, without disks and network"
        )
        try outlast(bootCounts, among: busy)
    }

    /// Repairs the fault and waits until the pool is healthy.
    private func mend() throws(LabError) {
        let before = timeline.elapsed
        for repair in repairs { try drill.session.apply(repair) }
        let isWhole = try drill.waitUntilWhole(seconds: LabDrill.timeoutSeconds, vms: plan.guests)
        timeline.flush()
        let took = timeline.elapsed - before
        drill.expect(
            isWhole,
            "the pool is healthy again \(Timeline.short(took)) after the repair",
            else: watch.obstacles(vms: plan.guests).joined(separator: "; ")
        )
        guard outcome == .restarted else { return }
        let left = watch.running.filter { $0.value == "lab1" }.keys.sorted()
        drill.expect(
            left.isEmpty,
            "lab1 has rejoined the pool and runs no VM",
            else: "it runs \(left.joined(separator: ", "))"
        )
    }
}
