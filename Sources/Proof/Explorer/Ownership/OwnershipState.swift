import ManagerCore
import PoolModel

/// One VM on three hosts and one outside host: what is true, what each host knows, and what it has written.
struct OwnershipState: Hashable {
    struct Definition: Hashable {
        var edit: UInt8 = 0
        var disk: UInt8 = 0
    }

    /// An arrival with its definition, or a departure.
    struct Change: Hashable {
        var number: UInt8
        var arrival: Definition?
        var sources: UInt8 = 0
        var wasArriving = false
    }

    struct Report: Hashable {
        var runs = false
        var claim: Ownership.Entry?
        var changes: [Change] = []
        /// What the host has of the VM, if it takes itself for the owner.
        var definition: Definition?
        var isMissing = false
        var hasCopy = false
        /// The disk of that copy.
        var copyDisk: UInt8 = 0
        /// The host's guest writes another disk than `definition` has.
        var hasOutdatedDisk = false
        var hasCarriedOut = false
        /// The first arrival elsewhere that is newer than this report; it stands for the managers' beats.
        var outdatedBy: UInt8?
    }

    enum Stage: Hashable { case asked, written, admitted, begun }

    struct Machine: Hashable {
        var isOn = true
        var guest: Definition?
        /// The guest writes the newest disk, although libvirt names the one in `guest`.
        var isMisdescribed = false
        /// The host has not reported since the operator gave a stopped VM a new disk, there or after a move.
        var isUnheard = false
        var runsRival = false
        var stored: Definition?
        /// The host's log shows a migration that the manager has not dealt with.
        var hasSent = false
        var claim: Ownership.Entry?
        var stage = Stage.asked
        var isColdMove = false
        /// A definition has come with the migration.
        var hasReceivedCopy = false
        /// The stay for which `stored` was made.
        var token: UInt8?
        var recorded: Definition?
        var hasCarriedOut = false
        var changes: [Change] = []
        var report = Report()
    }

    struct Record: Hashable {
        var owner = 0
        var token: UInt8 = 0
        var definition = Definition()
        var hasLeft = false
        var hasOutdatedDisk = false
        var order: Int?
        var orderToken: UInt8 = 100
        var arrivalNumber: UInt8 = 0
        var newestNumber: UInt8 = 0
        var formerHosts: UInt8 = 0
    }

    var hosts = [Machine](repeating: Machine(), count: 3)
    var record = Record()
    var outside: Definition?
    /// The disk with the newest data, and the newest edit.
    var newest = Definition()
    /// The pool has had that edit, or has saved it to make room for the VM.
    var isEditKept = true
    /// The host that alone knows of a new disk or of a migration out of the pool.
    var onlyWitness: Int?
    /// How many more actions and faults may come.
    var budget: Int

    init(budget: Int, isRunning: Bool) {
        self.budget = budget
        (hosts[0].stored, hosts[0].recorded, hosts[0].token) = (Definition(), Definition(), 0)
        hosts[0].guest = isRunning ? Definition() : nil
        (hosts[0].report.runs, hosts[0].report.definition) = (isRunning, Definition())
    }

    /// The broken promise; nil if there is none.
    var violation: String? {
        let guests = hosts.compactMap(\.guest) + [outside].compactMap(\.self)
        if guests.count + hosts.count(where: \.runsRival) > 1 { return "a second writer" }
        if guests.contains(where: { $0.disk != newest.disk }), !hosts.contains(where: \.isMisdescribed) {
            return "an old disk"
        }
        return isEditKept || hosts.contains { $0.stored?.edit == newest.edit } ? nil : "a lost definition"
    }

    /// The record with all that is reported, and with the changes that `own` has yet to write.
    func followed(by own: Int?, _ mutation: Mutation) -> Record {
        var record = record
        let changes = hosts.indices.flatMap { host in
            (host == own ? hosts[host].changes : hosts[host].report.changes).map { (host: host, change: $0) }
        }
        for (host, change) in changes.sorted(by: { ($0.change.number, $0.host) < ($1.change.number, $1.host) }
        ) {
            let (known, number) = (record.ownership(mutation), UInt64(change.number))
            record.newestNumber = max(record.newestNumber, change.number)
            if let definition = change.arrival {
                guard known.acceptsArrival(number: number) else { continue }
                (record.owner, record.token, record.definition) = (host, change.number, definition)
                (record.hasLeft, record.arrivalNumber) = (false, change.number)
                record.formerHosts = (record.formerHosts | change.sources) & ~(1 << host)
            } else if known.acceptsDeparture(from: host, number: number, wasArriving: change.wasArriving) {
                record.hasLeft = true
            }
        }
        if let host = record.order, host != record.owner, hosts[host].report.hasCarriedOut,
            !record.hasMovedOn(from: host)
        {
            (record.owner, record.token) = (host, record.orderToken)
        }
        record.definition = hosts[record.owner].report.definition ?? record.definition
        if hosts.contains(where: \.report.hasOutdatedDisk) { record.hasOutdatedDisk = true }
        return record
    }

    /// What the decider is given; a host that is off is certified dead.
    func ownership(_ record: Record, countsOrder: Bool = true, _ mutation: Mutation) -> Ownership {
        var ownership = record.ownership(mutation)
        ownership.ownerLacksDefinition = hosts[record.owner].report.isMissing
        // A copy with an earlier disk is known to be old ([OWN-5]).
        let hasNewerCopy = hosts.contains { $0.report.hasCopy && $0.report.copyDisk > record.definition.disk }
        ownership.isHeld =
            record.hasOutdatedDisk || hasNewerCopy && ownership.isBlockedByCopy(isOvertaken: false)
        ownership.hasOutdatedDisk = record.hasOutdatedDisk
        for (host, machine) in hosts.enumerated() where machine.isOn {
            let report = machine.report
            let isOutdated = report.outdatedBy.map { $0 <= record.arrivalNumber } == true
            if record.order == host, countsOrder, !report.hasCarriedOut {
                ownership.uses.append(Ownership.Use(.order, on: host))
            }
            if report.runs, !isOutdated { ownership.uses.append(Ownership.Use(.guest, on: host)) }
            if let entry = report.claim, entry != .start || !isOutdated {
                ownership.uses.append(Ownership.Use(.claim(entry), on: host))
            }
        }
        return ownership
    }
}

extension OwnershipState.Record {
    func hasMovedOn(from host: Int) -> Bool { formerHosts & (1 << host) != 0 }

    fileprivate func ownership(_ mutation: Mutation) -> Ownership {
        var ownership = Ownership(owner: owner, mutation: mutation)
        (ownership.hasLeft, ownership.arrivalNumber) = (hasLeft, UInt64(arrivalNumber))
        if formerHosts != 0 { ownership.formerHosts = Set((0..<3).filter(hasMovedOn)) }
        return ownership
    }
}
