import AdminProtocol
import HypervisorAPI

/// What the evidence says of one claim: whether its host may still be running the VM.
enum StartOrderStatus: Hashable, Sendable {
    /// Its host's life is over.
    case hostDead(CertificateReport)
    /// Its host reports it running, starting or stopping.
    case running(RunningGuest)
    /// Its host says what became of the order, and does not run the VM.
    case done(StartOrderResult)
    /// The order is of an earlier epoch and its host, in this one, does not run the VM: it never will by
    /// it.
    case lapsed
    /// The operator wants it off, and its host has seen that and does not run it.
    case withdrawn
    /// The order stands and nothing is known yet, in words.
    case pending(String)
    /// Its host is in the liveset and has not shown this epoch with a report ([ACT-3]), in words.
    case unknown(String)
}

extension RunningGuest {
    /// It was let go here, and has not ended.
    var isExecuting: Bool {
        switch state {
        case .running, .paused, .stopping, .leaving: true
        case .starting, .incoming: false
        }
    }
}

/// The evidence at one moment.
struct Evidence {
    /// Who is alive.
    let liveset: LivesetSnapshot
    /// The newest report of each host, read after this host became acting master.
    let reports: [Int: AgentReport]

    /// The report of the host's present, admitted life; nil when there is none.
    func report(of host: Int) -> AgentReport? {
        guard let report = reports[host], let number = liveset.members[host], report.number == number else {
            return nil
        }
        return report
    }

    /// The host's present life has reported under the adopted view.
    func hasShownEpoch(_ host: Int) -> AgentReport? {
        guard let report = report(of: host), report.epoch == liveset.epoch else { return nil }
        return report
    }

    /// What is known of `claim` on `VM`.
    func standing(of startOrder: StartOrder, on vm: VMEntry) -> StartOrderStatus {
        if let proof = deathProof(of: startOrder, on: vm.name) { return .hostDead(proof) }
        let name = liveset.name(startOrder.host)
        guard let report = report(of: startOrder.host), report.number == startOrder.number else {
            return .unknown(
                "\(name) (incarnation \(startOrder.number)) is not certified dead and its manager has not reported"
            )
        }
        // Whatever epoch it shows: what runs, runs.
        if let guest = report.running.first(where: { $0.name == vm.name }) { return .running(guest) }
        guard report.epoch == liveset.epoch else {
            return .unknown(
                "\(name) is alive and its manager has shown epoch \(report.epoch), not yet \(liveset.epoch)"
            )
        }
        if let result = report.result(of: startOrder.orderID) { return .done(result) }
        if startOrder.orderID.epoch < liveset.epoch { return .lapsed }
        if !vm.isWantedOn && report.seen >= vm.wantedSince { return .withdrawn }
        if let reason = report.waiting[vm.name] { return .pending("\(name) waits: \(reason)") }
        let hasRead = report.seen >= startOrder.issued
        return .pending(
            hasRead ? "\(name) has read its order to start it" : "\(name) was ordered to start it"
        )
    }

    /// The guest that the VM's host reports of it; nil where it runs nowhere, or nothing is known.
    func guest(of vm: VMEntry) -> RunningGuest? {
        vm.startOrders.first.flatMap { report(of: $0.host) }?.running.first { $0.name == vm.name }
    }

    /// The members that report a VM as running, whoever started it there.
    func hosts(running vm: String) -> [Int] {
        liveset.members.keys.sorted().filter { host in
            report(of: host)?.running.contains { $0.name == vm && $0.isExecuting } == true
        }
    }

    /// Whether the claim's host has said that it handed the guest over; its word counts on after its death.
    func hasMigratedOut(_ startOrder: StartOrder) -> Bool {
        guard let report = reports[startOrder.host], report.number == startOrder.number else { return false }
        return report.result(of: startOrder.orderID)?.outcome == .migratedOut
    }

    /// What the host of `source` says against the handover to `successor`; nil while it says nothing.
    func refusal(of successor: StartOrder, by source: StartOrder) -> String? {
        guard let report = reports[source.host], report.number == source.number,
            let result = report.result(of: successor.orderID), result.outcome == .notMigrated
        else { return nil }
        return result.text
    }

    /// Why the life that `claim` is for is over; nil while that is not proved.
    ///
    /// A liveset that leaves a host out says that all its lives are certified ([SAFE-1]). A higher admitted
    /// number says the same of the lower one ([DEAD-3]); without the certificate in hand the new life's own
    /// word is awaited.
    func deathProof(of startOrder: StartOrder, on vm: String) -> CertificateReport? {
        if let certificate = liveset.certificate(for: startOrder.host, number: startOrder.number) { return certificate }
        func proof(_ clause: CertificateWord) -> CertificateReport {
            CertificateReport(
                index: startOrder.host,
                host: liveset.name(startOrder.host),
                number: startOrder.number,
                clause: clause,
                by: liveset.name(liveset.own)
            )
        }
        guard liveset.liveset.contains(startOrder.host) else { return proof(.carriedByView) }
        guard let admitted = liveset.members[startOrder.host], admitted > startOrder.number else { return nil }
        guard let report = hasShownEpoch(startOrder.host), !report.runs(vm) else { return nil }
        return proof(.newerIncarnation)
    }
}
