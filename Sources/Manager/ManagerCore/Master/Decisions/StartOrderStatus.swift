import DaemonAPI
import ManagerAPI
import PoolModel

/// What the evidence says of one start order: whether its host may still be running the VM.
enum StartOrderStatus: Hashable, Sendable {
    /// The incarnation of the order's host is over.
    case hostDead(CertificateReport)
    /// The order's host reports the VM running, starting or stopping.
    case running(RunningGuest)
    /// The order's host says the outcome of the order, and does not run the VM.
    case done(StartOrderResult)
    /// The order is from an earlier epoch, and its host has shown this epoch without running the VM.
    case lapsed
    /// The operator wants the VM off, and its host has seen that and does not run it.
    case withdrawn
    /// The order is valid and has no result yet.
    case pending(VMStatus)
    /// The order's host is in the liveset and has not shown this epoch with a report ([ACT-3]).
    case unknown(VMStatus)
}

extension RunningGuest {
    /// The guest was resumed here, and has not ended.
    var isExecuting: Bool {
        switch state {
        case .running, .paused, .stopping, .leaving: true
        case .starting, .incoming: false
        }
    }
}

/// Finds guests in the reports of one moment quickly; each report is indexed at its first use.
final class GuestIndex {
    /// By host, then by UUID and by name: the places in its report.
    private var places: [Int: [String: [Int]]] = [:]
    private var paused: [(host: Int, guest: RunningGuest)]?

    func guest(of vm: VMEntry, in report: ManagerReport) -> RunningGuest? {
        if places[report.host] == nil {
            var found: [String: [Int]] = [:]
            for (place, guest) in report.running.enumerated() {
                found[guest.name, default: []].append(place)
                if let uuid = guest.uuid { found[uuid, default: []].append(place) }
            }
            places[report.host] = found
        }
        func place(_ key: String) -> Int? {
            places[report.host]?[key]?.first { report.running[$0].isRun(of: vm) }
        }
        return (place(vm.uuid) ?? place(vm.name)).map { report.running[$0] }
    }

    /// The paused guests of all hosts, cached so that a VM that is off need not be sought on every host.
    func pausedGuests(in reports: [Int: ManagerReport]) -> [(host: Int, guest: RunningGuest)] {
        paused =
            paused
            ?? reports.sorted { $0.key < $1.key }.flatMap { host, report in
                report.running.filter { $0.state == .paused }.map { (host, $0) }
            }
        return paused ?? []
    }
}

/// The liveset and each host's latest report, as a read-only snapshot.
///
/// It answers whether the host of a start order may still run the VM; see `StartOrderStatus`. Each
/// `RecordTransaction` makes one, and so does a host that asks the same question for itself. It lasts for
/// that one decision, on the thread that made it.
///
/// `report(of:)` ignores reports from an earlier incarnation, or from a host that is certified dead. A
/// missing report means unknown, and never stopped.
struct Evidence {
    let liveset: LivesetSnapshot
    /// The newest report of each host, read after this host became acting master.
    let reports: [Int: ManagerReport]
    var mutation = Mutation()
    let index = GuestIndex()

    /// The report of the host's present, admitted incarnation; nil when there is none.
    func report(of host: Int) -> ManagerReport? {
        guard let report = reports[host], let number = liveset.members[host], report.number == number else {
            return nil
        }
        // A member can be certified dead before a view removes it. Its last report is no longer true then.
        guard liveset.certificate(for: host, number: number) == nil else { return nil }
        return report
    }

    /// The host's present incarnation has reported under the adopted view.
    func hasShownEpoch(_ host: Int) -> ManagerReport? {
        guard let report = report(of: host), report.epoch == liveset.epoch else { return nil }
        return report
    }

    func standing(of startOrder: StartOrder, on vm: VMEntry) -> StartOrderStatus {
        if let proof = deathProof(of: startOrder, on: vm) { return .hostDead(proof) }
        let name = liveset.name(startOrder.host)
        guard let report = report(of: startOrder.host), report.number == startOrder.number else {
            return .unknown(.hostNotFenced(host: name))
        }
        // A running guest counts, whatever epoch the report shows, unless somebody started it after this run.
        if let guest = index.guest(of: vm, in: report),
            guest.orderID != nil || report.result(of: startOrder.orderID) == nil
        {
            return .running(guest)
        }
        guard report.epoch == liveset.epoch || mutation.oldReportTrusted else {
            return .unknown(.hostNotReported(host: name))
        }
        if let result = report.result(of: startOrder.orderID), !mutation.resultsIgnored {
            return .done(result)
        }
        if mutation.pendingOrderLapses, report.seen < startOrder.issued { return .lapsed }
        if startOrder.orderID.epoch < liveset.epoch, !mutation.voidOrderKept { return .lapsed }
        if !vm.desired.isOn && report.seen >= vm.desired.since { return .withdrawn }
        if let reason = report.waiting[vm.name] { return .pending(.startDelayed(host: name, cause: reason)) }
        return .pending(.ordered(host: name, hasRead: report.seen >= startOrder.issued))
    }

    /// The VM's guest as its host reports it; nil if the VM runs nowhere, or nothing is known.
    func guest(of vm: VMEntry) -> RunningGuest? {
        vm.startOrders.first.flatMap { report(of: $0.host) }.flatMap { index.guest(of: vm, in: $0) }
    }

    /// The name of a member that has a paused emulator for a VM that is off; nil if none reports one.
    func hostOfPausedEmulator(_ vm: VMEntry) -> String? {
        guard vm.startOrders.isEmpty else { return nil }
        return index.pausedGuests(in: reports).first {
            report(of: $0.host) != nil && $0.guest.isRun(of: vm) && $0.guest.mayOnlyServeDisks(of: vm)
        }.map { liveset.name($0.host) }
    }

    /// The members that report a VM as running, whoever started it there.
    func hosts(running vm: VMEntry) -> [Int] {
        liveset.members.keys.sorted().filter { host in
            guard let report = report(of: host), !vm.outdates(report) else { return false }
            return report.running.contains { $0.isRun(of: vm) && $0.isExecuting }
        }
    }

    /// Whether the order's host has confirmed the migration; this stays valid after the host dies.
    func hasMigratedOut(_ startOrder: StartOrder) -> Bool {
        // Accept a report of any incarnation: an empty source takes a new number when the pool is enabled
        // again.
        guard let report = reports[startOrder.host] else { return false }
        return report.result(of: startOrder.orderID)?.outcome == .migratedOut
            || report.number == startOrder.number && mutation.sourceFreedEarly
    }

    /// The failure that the source host reports for the migration to `successor`; nil if there is none.
    func refusal(of successor: StartOrder, by source: StartOrder) -> MigrationFailure? {
        guard let report = reports[source.host], report.number == source.number,
            let result = report.result(of: successor.orderID), result.outcome == .notMigrated,
            !mutation.failedMigrationIgnored
        else { return nil }
        return .reported(cause: result.cause)
    }

    /// The proof that the incarnation named in `startOrder` is over; nil without one.
    ///
    /// If the liveset omits a host, all its incarnations are certified dead ([SAFE-1]). A higher admitted
    /// incarnation proves the same for lower ones ([DEAD-3]). In that case, without the certificate itself,
    /// the master waits for the new incarnation's report.
    func deathProof(of startOrder: StartOrder, on vm: VMEntry) -> CertificateReport? {
        let number = mutation.certificateOfEarlierIncarnation ? 0 : startOrder.number
        if let certificate = liveset.certificate(for: startOrder.host, number: number) { return certificate }
        func proof(_ clause: CertificateWord) -> CertificateReport {
            CertificateReport(
                index: startOrder.host,
                host: liveset.name(startOrder.host),
                number: startOrder.number,
                clause: clause,
                by: liveset.name(liveset.own)
            )
        }
        if mutation.restartWithoutCertificate, liveset.members[startOrder.host] == nil {
            return proof(.carriedByView)
        }
        guard liveset.liveset.contains(startOrder.host) else { return proof(.carriedByView) }
        guard let admitted = liveset.members[startOrder.host], admitted > startOrder.number else {
            return nil
        }
        guard let report = hasShownEpoch(startOrder.host) else { return nil }
        // Only a guest of this very order refutes the proof. A guest of a later order, which a damaged area
        // has lost, is found again.
        if let guest = report.guest(of: vm), guest.orderID == startOrder.orderID {
            return nil
        }
        return proof(.newerIncarnation)
    }
}

extension RunningGuest {
    /// Paused without an order while `vm` is off: libvirt starts such an emulator to work on the disks.
    func mayOnlyServeDisks(of vm: VMEntry) -> Bool { orderID == nil && state == .paused && !vm.desired.isOn }
}
