/// A model of two hosts with one DRBD 8.4 resource, one VM, and the pool record.
struct MirrorState: Hashable {
    enum Step: CaseIterable {
        case cutLink, reboot, dropDisk, replaceDisk
        case attach, noticeCut, connect, endResync
        case askToGoAlone, grant, grantLate, resume, giveUp, readSerial, seeBothCurrent, recordBoth
        case start, write, stop, demote, beginMigration, cancelMigration, endMigration
    }

    private struct Host: Hashable {
        enum Handler { case idle, asking, granted }
        enum Proposal { case none, serialRead, bothSeen }

        var disk = MirrorRule.Disk.upToDate
        /// What the disk becomes when it is attached again.
        var stored = MirrorRule.Disk.consistent
        /// The truth: its disk has every acknowledged write.
        var hasAllWrites = true
        /// DRBD has begun a generation of data that the peer lacks.
        var isAhead = false
        var hasCrashedAsPrimary = false
        var isPrimary = false
        /// DRBD says Connected, which can be out of date.
        var seesPeer = true
        var isFrozen = false
        var handler = Handler.idle
        /// The request of a handler that has ended is still on its way.
        var hasLateRequest = false
        var proposal = Proposal.none
        var isSerialOld = false

        mutating func detach() {
            if disk != .diskless { stored = disk == .inconsistent ? .inconsistent : .consistent }
            disk = .diskless
        }

        mutating func endHandler() {
            hasLateRequest = hasLateRequest || handler == .asking
            (handler, isFrozen) = (.idle, false)
        }
    }

    private var hosts = [Host(), Host()]
    private var isLinked = true
    /// The host that the record names; nil while it calls both copies current.
    private var holder: Int?
    /// `Ownership` and fencing let the VM run on one host at most.
    private var guest: Int?
    private var isMigrating = false

    static func search(_ rule: MirrorRule) -> StateSearch<Self, Step> {
        StateSearch(
            hostCount: 2,
            starts: [("both copies are current", Self())],
            take: { $0.take($1, on: $2, rule) },
            violation: \.violation
        )
    }

    private var violation: String? {
        if let guest, let source = source(for: guest), !hosts[source].hasAllWrites {
            return "the guest reads old data"
        }
        for (row, host) in hosts.enumerated()
        where holder ?? row == row && host.disk == .upToDate && !host.hasAllWrites {
            return "the pool may start from the copy of host \(row), which lacks an acknowledged write"
        }
        return hosts.allSatisfy(\.isAhead) ? "split brain" : nil
    }

    /// The host whose disk answers the reads of `own`; nil if they wait or fail.
    private func source(for own: Int) -> Int? {
        hosts[own].isFrozen ? nil : reached(from: own).first { hosts[$0].disk == .upToDate }
    }

    private func reached(from own: Int) -> [Int] {
        (isLinked ? [own, 1 - own] : [own]).filter { hosts[$0].disk != .diskless }
    }

    private var areBothCurrent: Bool { isLinked && hosts.allSatisfy { $0.disk == .upToDate } }

    private mutating func take(_ step: Step, on own: Int, _ rule: MirrorRule) -> Bool {
        fail(step, own, rule) || replicate(step, own, rule) || record(step, own, rule) || run(step, own, rule)
    }

    private mutating func fail(_ step: Step, _ own: Int, _ rule: MirrorRule) -> Bool {
        switch step {
        case .cutLink: isLinked = false
        case .reboot:
            if hosts[own].isPrimary, hosts[own].disk == .upToDate { hosts[own].hasCrashedAsPrimary = true }
            takeDown(own)
        case .dropDisk: hosts[own].detach()
        case .replaceDisk
        where hosts[own].disk == .diskless
            && rule.attachesBlankDisk(peer: hosts[1 - own].disk, isPeerNamed: holder == 1 - own):
            hosts[own].stored = .inconsistent
            (hosts[own].hasAllWrites, hosts[own].isAhead, hosts[own].hasCrashedAsPrimary) = (
                false, false, false
            )
        default: return false
        }
        return true
    }

    private mutating func takeDown(_ own: Int) {
        hosts[own].detach()
        hosts[own].endHandler()
        (hosts[own].isPrimary, hosts[own].seesPeer, isLinked, isMigrating) = (false, false, false, false)
        if guest == own { guest = nil }
    }

    /// What DRBD does.
    private mutating func replicate(_ step: Step, _ own: Int, _ rule: MirrorRule) -> Bool {
        let (host, peer) = (hosts[own], hosts[1 - own])
        switch step {
        case .attach where host.disk == .diskless && !host.seesPeer && !host.isPrimary:
            hosts[own].disk = host.stored
        case .noticeCut where host.seesPeer && !isLinked:
            (hosts[own].seesPeer, hosts[own].isFrozen) = (false, host.isPrimary)
        case .connect where hosts.allSatisfy({ !$0.seesPeer && rule.connects($0.disk) }): return connect()
        case .endResync where isLinked && host.disk == .inconsistent && peer.disk == .upToDate:
            (hosts[own].disk, hosts[own].hasAllWrites) = (.upToDate, peer.hasAllWrites)
            for row in 0..<2 { (hosts[row].isAhead, hosts[row].hasCrashedAsPrimary) = (false, false) }
        default: return false
        }
        return true
    }

    private mutating func connect() -> Bool {
        if hosts.allSatisfy({ $0.disk != .diskless }) {
            let source =
                hosts.firstIndex(where: \.isAhead) ?? hosts.firstIndex { $0.disk == .inconsistent }.map {
                    1 - $0
                }
                ?? hosts.firstIndex(where: \.hasCrashedAsPrimary)
            if let source, hosts[1 - source].isPrimary || hosts[source].disk == .inconsistent { return false }
            for row in 0..<2 { hosts[row].disk = source ?? row == row ? .upToDate : .inconsistent }
        } else if hosts.contains(where: \.isPrimary) {
            return false
        }
        for row in 0..<2 {
            hosts[row].endHandler()
            hosts[row].seesPeer = true
        }
        isLinked = true
        return true
    }

    /// What the handler, the managers and the master do.
    private mutating func record(_ step: Step, _ own: Int, _ rule: MirrorRule) -> Bool {
        let host = hosts[own]
        switch step {
        case .askToGoAlone
        where !host.seesPeer && host.handler == .idle && guest ?? own == own
            && rule.asksToGoAlone(disk: host.disk, isMigrating: isMigrating):
            hosts[own].handler = rule.has(.recordFirst) ? .asking : .granted
        case .grant where host.handler == .asking: hosts[own].handler = name(own, rule) ? .granted : .idle
        case .grantLate where host.hasLateRequest:
            hosts[own].hasLateRequest = false
            _ = name(own, rule)
        case .resume where host.isFrozen && host.handler == .granted: return goAlone(own, rule)
        case .giveUp where host.isFrozen && holder == 1 - own:
            if !rule.has(.loserDetaches) { hosts[own].isAhead = true }
            takeDown(own)
        case .readSerial where holder == own:
            (hosts[own].proposal, hosts[own].isSerialOld) = (.serialRead, false)
        case .seeBothCurrent where host.proposal == .serialRead && areBothCurrent:
            hosts[own].proposal = .bothSeen
        case .recordBoth where host.proposal == .bothSeen:
            if holder == own, !(host.isSerialOld && rule.has(.serialNumber)) { holder = nil }
            (hosts[own].proposal, hosts[own].isSerialOld) = (.none, false)
        default: return false
        }
        return true
    }

    private mutating func name(_ own: Int, _ rule: MirrorRule) -> Bool {
        guard rule.grants(own, holder: holder) else { return false }
        holder = own
        for row in 0..<2 where hosts[row].proposal != .none { hosts[row].isSerialOld = true }
        return true
    }

    /// The handler succeeds.
    ///
    /// After its exit status 5, DRBD checks the disk once more.
    private mutating func goAlone(_ own: Int, _ rule: MirrorRule) -> Bool {
        guard rule.asksToGoAlone(disk: hosts[own].disk, isMigrating: false) else { return false }
        (hosts[own].disk, hosts[own].isAhead) = (.upToDate, true)
        hosts[own].endHandler()
        return true
    }

    private mutating func promote(_ own: Int, _ rule: MirrorRule) -> Bool {
        guard !hosts[own].isPrimary else { return !rule.has(.freshPromotion) }
        hosts[own].isPrimary = true
        return isLinked ? source(for: own) != nil : hosts[own].handler == .granted && goAlone(own, rule)
    }

    /// What happens to the guest.
    private mutating func run(_ step: Step, _ own: Int, _ rule: MirrorRule) -> Bool {
        switch step {
        case .start where guest == nil:
            guest = own
            return promote(own, rule)
        case .write where guest == own && hosts[own].seesPeer == isLinked && source(for: own) != nil:
            let disks = reached(from: own)
            if disks.count == 1 {
                (hosts[disks[0]].isAhead, hosts[1 - disks[0]].hasAllWrites) = (true, false)
            }
        case .stop where guest == own: (guest, isMigrating) = (nil, false)
        case .demote where guest != own && !isMigrating:
            (hosts[own].isPrimary, hosts[own].isFrozen) = (false, false)
        case .beginMigration where guest == own && areBothCurrent:
            isMigrating = true
            return promote(1 - own, rule)
        case .cancelMigration: isMigrating = false
        case .endMigration where guest == own && isMigrating: (guest, isMigrating) = (1 - own, false)
        default: return false
        }
        return true
    }
}
