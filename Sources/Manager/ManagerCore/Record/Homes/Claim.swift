import ManagerAPI

/// A host's statement that an emulator may begin there, may run there or may have migrated away ([OWN-2]).
///
/// The host keeps the claim from before the emulator begins until it knows how the emulator has ended. Its
/// report includes the claim whenever the list of guests alone says less.
package struct Claim: Codable, Hashable, Sendable {
    enum Stage: String, Codable, Sendable {
        /// No list has shown the emulator yet.
        case admitted
        case running
        /// The pool migrates the guest, so the destination's order says where it is.
        case sent
        /// The guest's departure is noted, but the hypervisor's list does not show it yet.
        case left
    }

    /// The UUID of the domain, and the name that the hypervisor knows it by.
    var uuid: String
    var name: String
    /// `rival` if the domain is not in the pool.
    var entry: Ownership.Entry
    var stage: Stage
    var boot: String
    /// What the hypervisor has logged before this time is about another run; in seconds since 1970.
    var since: Int64
    /// The request or move for which the claim was made.
    var id = ""
    /// The UUIDs of the pool's other VMs whose disks the domain uses.
    var sharesWith: [String] = []
    /// Whether the domain writes to those disks, or only reads them.
    var sharing = Ownership.Entry.rival
    /// The domain's disks at its start, if it shares any.
    var disks: [String]?
    /// The digest of the definition that this host had stored before.
    var formerCopy: String?

    /// The host of the pool to which somebody migrates the guest, while that migration has paused it.
    var destination: Int?

    /// A list or a report can show a guest this long after its end, in seconds.
    static let listAgeSeconds: Int64 = 15

    var isArriving: Bool { entry == .arrival && stage == .admitted }

    /// The claim is for the definition of a stopped VM, so it names no domain and starts nothing.
    var isForColdMove: Bool { name.isEmpty }

    /// Whether the pool would not know where the guest is if it had gone.
    var canDepart: Bool { stage == .admitted || stage == .running }

    /// What a host can learn about the emulator.
    enum Event {
        case seenRunning
        case poolMigrationBegan
        /// The pool's migration is over, and has not moved the guest.
        case poolMigrationFailed
        case departed
    }

    /// Makes every change of `stage`.
    mutating func apply(_ event: Event) {
        switch (stage, event) {
        case (_, .seenRunning), (.sent, .poolMigrationFailed): stage = .running
        case (.running, .poolMigrationBegan): stage = .sent
        case (_, .departed): stage = .left
        case (_, .poolMigrationBegan), (_, .poolMigrationFailed): break
        }
    }
}

/// What the pool record keeps of a VM's moves by hand, so that late reports do no harm ([OWN-1]).
package struct Handovers: Codable, Hashable, Sendable {
    /// The `HomeChange.number` of the VM's newest arrival.
    var number: UInt64 = 0
    /// By the row of each host that the VM has left: that host's last `ManagerReport.beat` before the move.
    var beats: [Int: UInt64] = [:]
    /// The hosts that have failed with the VM, and have not run it since; each may still report a departure.
    var lostOn: [Int]?
    /// A host in `lostOn` has reported a departure after the VM was restarted.
    var isDepartureLate = false
    /// By row: the `OtherDisks.digest` of a copy that the VM has overtaken, by running on its recorded disks.
    var overtakenCopies: [Int: String]?
    /// The VM's home before it was moved while off.
    ///
    /// That host may have had an edit that it had not reported yet.
    var formerHome: Int?
}

extension VMEntry {
    mutating func changeHandovers(_ change: (inout Handovers) -> Void) {
        var known = ownership.handovers ?? Handovers()
        change(&known)
        ownership.handovers = known
    }

    func hasMovedOn(from host: Int) -> Bool { ownership.handovers?.beats[host] != nil }

    /// Whether the report was written before the VM was known to have left that host.
    func outdates(_ report: ManagerReport) -> Bool {
        ownership.handovers?.beats[report.host].map { report.beat <= $0 } ?? false
    }

    /// Notes the hosts that the VM has left, and puts the start order of its present host first.
    mutating func moveOn(from beats: [Int: UInt64]) {
        changeHandovers { $0.beats.merge(beats, uniquingKeysWith: max) }
        sortOrders()
    }

    /// Notes that the pool counts the VM's run on `host` as ended, because that host has failed.
    mutating func recordLoss(on host: Int) {
        changeHandovers { $0.lostOn = Set(($0.lostOn ?? []) + [host]).sorted() }
    }

    /// Notes that the VM runs on `host`, so that the next departure from there is about this run.
    mutating func recordRun(on host: Int) {
        ownership.handovers?.lostOn?.removeAll { $0 == host }
        ownership.handovers?.formerHome = nil
    }

    /// Holds a VM that has left `host` without a known end ([OWN-3]).
    mutating func recordDeparture(from host: Int, named name: String, wasArriving: Bool) {
        let isRestarted = !startOrders.isEmpty || release?.host != host
        if isRestarted, !wasArriving, ownership.handovers?.lostOn?.contains(host) == true {
            ownership.handovers?.isDepartureLate = true
        }
        if !hasLeft { preconditions.holds.add(.mayRunAnywhere(from: name)) }
        desired.isOn = true
    }

    mutating func sortOrders() {
        startOrders =
            startOrders.filter { !hasMovedOn(from: $0.host) }
            + startOrders.filter { hasMovedOn(from: $0.host) }
    }
}

extension HomeReport {
    /// How the host's claims concern the VM with this UUID.
    func entries(for uuid: String) -> [Ownership.Entry] {
        (claims ?? []).compactMap { claim in
            guard claim.uuid == uuid else { return claim.sharesWith.contains(uuid) ? claim.sharing : nil }
            return claim.isArriving ? .arrival : .start
        }
    }

    mutating func set(_ new: [Claim]) {
        claims = new.isEmpty ? nil : new
    }
}
