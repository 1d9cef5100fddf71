import DaemonAPI
import ManagerAPI
import PoolModel

extension Ownership {
    /// What the pool record alone says, without the uses.
    init(_ vm: VMEntry, mutation: Mutation) {
        self.init(owner: vm.ownership.home?.host ?? vm.startOrders.first?.host, mutation: mutation)
        hasLeft = vm.hasLeft
        isHeld = !vm.preconditions.holds.isEmpty || vm.isMovingDisks
        hasOutdatedDisk = vm.outdatedDisk != nil
        isDesiredOn = vm.desired.isOn
        arrivalNumber = vm.ownership.handovers?.number ?? 0
        formerHosts = Set((vm.ownership.handovers?.beats ?? [:]).keys)
    }
}

extension VMEntry {
    /// The hold for a disk that the VM has left, but that its definition still names.
    var outdatedDisk: Hold? { preconditions.holds.first { $0.ends(with: .trailCompared) } }

    /// The pool restarted the VM before it learnt that the lost run had left; only the operator ends this.
    var mayRunTwice: Bool { hasLeft && ownership.handovers?.isDepartureLate == true }

    /// The VM's holds, as the reason why it is not started.
    func held(_ name: (Int) -> String) -> WaitReason {
        .held(holds: preconditions.holds, home: ownership.home.map { name($0.host) })
    }
}

extension Evidence {
    /// What the record and the reports say of a VM, apart from the order `asking`.
    ///
    /// A silent host's last report counts like any other.
    func ownership(of vm: VMEntry, in record: PoolRecord, asking: StartOrderID? = nil) -> Ownership {
        var ownership = Ownership(vm, mutation: mutation)
        ownership.ownerLacksDefinition =
            vm.ownership.home.flatMap { reports[$0.host] }?.homes?.missing.contains(vm.uuid) == true
        for order in vm.startOrders where order.orderID != asking && mayRun(vm, by: order) {
            ownership.uses.append(Ownership.Use(.order, on: order.host))
        }
        for host in liveset.rows {
            guard let report = reports[host], let homes = report.homes, counts(report, in: record)
            else { continue }
            var kinds = homes.entries(for: vm.uuid).map(Ownership.Use.Kind.claim)
            // Count the guest only if no start order represents it, or if high availability is off.
            if let guest = index.guest(of: vm, in: report), guest.orderID == nil || homes.mode == .off {
                kinds.append(.guest)
            }
            // A forced start ignores the VM's own uses on a non-member, but not those by other domains.
            if vm.preconditions.overrides?.trustsRecord == true, homes.mode == .outside,
                !liveset.liveset.contains(host)
            {
                kinds.removeAll { $0 != .claim(.rival) && $0 != .claim(.reader) }
            }
            if vm.outdates(report) { kinds.removeAll { $0 == .guest || $0 == .claim(.start) } }
            ownership.uses += kinds.map { Ownership.Use($0, on: host) }
        }
        return ownership
    }

    /// The hosts besides `host` that have an emulator of the VM, or wait for one, as far as they have said.
    func migrationPartners(of vm: VMEntry, besides host: Int, in record: PoolRecord) -> [Int] {
        liveset.rows.filter { row in
            guard row != host, let report = reports[row], counts(report, in: record) else { return false }
            return report.isReceiving(vm) || index.guest(of: vm, in: report) != nil
        }
    }

    /// The status of a VM that somebody migrates within the pool; nil if nobody does.
    ///
    /// That state lasts until the destination says how it has ended ([OWN-3]).
    func migrationByHand(of vm: VMEntry, silent: Set<Int>) -> VMStatus? {
        let receiver = liveset.liveset.sorted().first {
            !silent.contains($0) && reports[$0]?.isReceiving(vm) == true
        }
        let isDivided = guest(of: vm)?.migration == .postCopy
        guard let host = receiver ?? (isDivided ? vm.ownership.home?.host : nil) else { return nil }
        return .migratingByHand(to: liveset.name(host), isPostCopy: isDivided)
    }

    private func mayRun(_ vm: VMEntry, by order: StartOrder) -> Bool {
        guard let report = reports[order.host] else { return true }
        if index.guest(of: vm, in: report) != nil { return !vm.outdates(report) }
        return report.result(of: order.orderID) == nil && report.homes?.mode != .off
    }

    /// Whether a report may still be true.
    ///
    /// A view says nothing of a report from a later view, and a host that has just booted has no view. A
    /// certificate ends only what a watchdog has guarded, so it says nothing of a host that was no member.
    func counts(_ report: ManagerReport, in record: PoolRecord) -> Bool {
        if liveset.liveset.contains(report.host) || report.epoch > liveset.epoch { return true }
        guard let mode = report.homes?.mode else { return false }
        // Count it unless the pool is active, which needs every host that runs something ([JOIN-3]).
        guard liveset.poolState == .active, liveset.isMember else { return true }
        return mode == .outside && record.maintenance(of: report.host)?.isConfirmedOff != true
    }
}

extension Ownership.Refusal {
    /// Whether the next reports may well end the refusal, as they do right after a migration or a stop.
    var mayPass: Bool {
        switch self {
        case .notRecorded, .inUse, .desiredOn: true
        case .notOwner, .mayRunAnywhere, .held: false
        }
    }

    func message(about vm: VMEntry, on own: String, _ name: (Int) -> String) -> String {
        switch self {
        case .notOwner:
            guard let home = vm.ownership.home?.host ?? vm.startOrders.first?.host else {
                return
                    "the pool has not chosen a home for '\(vm.name)' yet; start it with 'holdfast vm start'"
            }
            return "the home of '\(vm.name)' is \(name(home)), and this host's definition may be out of date;"
                + " start it on \(name(home)), or with 'holdfast vm start --host \(own)'"
        case .mayRunAnywhere, .held:
            if vm.preconditions.holds.isEmpty, let reason = vm.diskMoveObstacle {
                return "'\(vm.name)' is not started: \(reason)"
            }
            return "'\(vm.name)' \(vm.held(name))"
        case .inUse(let use):
            return "'\(vm.name)' \(use.words(name)); see 'holdfast why \(vm.name)'"
        case .desiredOn: return "the pool is to start '\(vm.name)'; stop it first with 'holdfast vm stop'"
        case .notRecorded:
            return
                "\(own) cannot record on the statefile that it takes '\(vm.name)', so another host could start"
                + " a second copy; see 'holdfast status'. For an emergency, see 'holdfast vm allow-start --help'"
        }
    }
}

extension Ownership.Use {
    var waitKind: WaitReason.Use {
        switch kind {
        case .order, .claim(.order): .order
        case .guest: .guest
        case .claim(.start): .startByHand
        case .claim(.arrival): .migrationByHand
        case .claim(.rival), .claim(.reader): .otherDomain
        }
    }

    /// Continues a sentence about the VM.
    func words(_ name: (Int) -> String) -> String { waitKind.message(host: name(host)) }
}
