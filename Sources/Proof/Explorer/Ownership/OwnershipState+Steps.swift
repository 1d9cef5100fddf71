import ManagerAPI
import ManagerCore
import PoolModel

/// One step of one host; any step can be late for ever, as with a hung manager or a lost statefile.
enum OwnershipStep: CaseIterable {
    // The operator and faults; each takes one from the budget.
    case start, clone, receive, migrateOut, stop, edit, copyDisk, defineCopy, undefine, order, powerOff
    case editDisk, moveWithNewDisk, forgetSnapshot
    // libvirt.
    case begin, beginPersistent, beginAndUndefineSource, fail, hookGivesUp
    // The managers.
    case write, decide, tend, carryOut, actAsMaster, powerOn
}

extension OwnershipState {
    /// Returns false if the step is not possible now.
    mutating func perform(_ step: OwnershipStep, on host: Int, _ mutation: Mutation) -> Bool {
        guard hosts[host].isOn != (step == .powerOn) else { return false }
        // Skip host 2 while it is identical to host 1, because both have the same futures.
        if host == 2, record.newestNumber == 0, record.orderToken == Record().orderToken,
            hosts[1] == hosts[2], hosts[2] == Machine()
        {
            return false
        }
        switch step {
        case .start, .clone, .receive, .migrateOut, .stop, .edit, .copyDisk, .defineCopy, .undefine, .order,
            .powerOff, .editDisk, .moveWithNewDisk, .forgetSnapshot:
            budget -= 1
            return budget >= 0 && act(step, on: host, mutation)
        case .begin, .beginPersistent, .beginAndUndefineSource: return begin(step, on: host)
        case .fail:
            guard hosts[host].claim != nil, hosts[host].stage != .begun else { return false }
            dropClaim(host)
        case .hookGivesUp:
            // A refusal is the step `fail`.
            guard let entry = hosts[host].claim, !hosts[host].isColdMove, hosts[host].stage == .written,
                StartHook.admitsUnanswered(
                    entry == .rival ? .sharesDisk("", vm: "") : .poolVM,
                    hasObjected: false,
                    isAllowed: false,
                    mutation: mutation
                )
            else { return false }
            hosts[host].stage = .admitted
        case .write: write(host, mutation)
        case .decide: return decide(host, mutation)
        case .tend: return tend(host, mutation)
        case .carryOut: return carryOut(host, mutation)
        case .actAsMaster:
            guard host == hosts.firstIndex(where: \.isOn) else { return false }
            actAsMaster(mutation)
        case .powerOn:
            guard record.order != host else { return false }
            hosts[host].isOn = true
            write(host, mutation)
        }
        return true
    }

    private mutating func act(_ step: OwnershipStep, on host: Int, _ mutation: Mutation) -> Bool {
        let machine = hosts[host]
        switch step {
        case .start where machine.stored != nil, .clone, .receive:
            // Only the source's report can keep a migration by hand from the old disk.
            guard machine.guest == nil,
                step != .receive || !hosts.contains(where: \.isMisdescribed) || onlyWitness == nil
            else { return false }
            observe(host, mutation)
            guard hosts[host].claim == nil else { return false }
            hosts[host].claim = step == .start ? .start : step == .clone ? .rival : .arrival
            // Write the claim at once, unless it is admitted first, because nobody sees an unwritten claim.
            var hasty = self
            if hasty.decide(host, mutation) { self = hasty } else { write(host, mutation) }
        case .migrateOut where machine.guest != nil && !machine.isMisdescribed:
            (outside, onlyWitness) = (hosts[host].guest.take(), host)
            hosts[host].hasSent = true
        case .stop where machine.guest != nil || machine.runsRival:
            // The disk of a transient guest is known only while it runs.
            let isStored =
                machine.claim != .arrival && machine.token == token(of: host, followed(by: host, mutation))
            guard onlyWitness != host || isStored && machine.stored != nil && !machine.isMisdescribed else {
                return false
            }
            (hosts[host].guest, hosts[host].runsRival, hosts[host].isMisdescribed) = (nil, false, false)
        case .edit where machine.stored != nil:
            (newest.edit, isEditKept) = (newest.edit + 1, false)
            hosts[host].stored?.edit = newest.edit
        case .editDisk, .moveWithNewDisk:
            return replaceDisk(on: host, moves: step == .moveWithNewDisk, mutation)
        case .forgetSnapshot where machine.guest != nil && !machine.isMisdescribed:
            // libvirt runs one job at a time, and a migration is one.
            guard hosts.allSatisfy({ $0.claim != .arrival }) else { return false }
            (newest.disk, onlyWitness, hosts[host].isMisdescribed) = (newest.disk + 1, host, true)
        case .copyDisk where machine.guest != nil && !machine.isMisdescribed:
            if machine.stored?.disk == newest.disk { hosts[host].stored?.disk += 1 }
            (newest.disk, onlyWitness) = (newest.disk + 1, host)
            hosts[host].guest?.disk = newest.disk
        case .defineCopy
        where machine.stored == nil && machine.guest == nil
            && token(of: host, followed(by: host, mutation)) == nil:
            hosts[host].stored = hosts[followed(by: nil, mutation).owner].stored
            (hosts[host].token, hosts[host].recorded) = (nil, nil)
            return hosts[host].stored != nil
        case .undefine where machine.stored != nil && machine.guest == nil && machine.claim == nil:
            // An operator who deletes the only trace of a change has lost it without the pool's help.
            hosts[host].stored = nil
            let isDiskKept = followed(by: nil, mutation).definition.disk >= machine.stored?.disk ?? 0
            return violation == nil && onlyWitness != host && isDiskKept
        case .order:
            actAsMaster(mutation)
            let ownership = ownership(record, mutation)
            guard record.order == nil, ownership.refusal(of: .order, on: -1, isRecorded: true) == nil,
                !hosts.indices.contains(where: { hosts[$0].isUnheard && ownership.awaits($0) })
            else { return false }
            (record.order, record.orderToken) = (host, record.orderToken + 1)
            record.formerHosts &= ~(1 << host)
        case .powerOff where onlyWitness != host && !machine.isUnheard:
            hosts[host].isMisdescribed = false
            (hosts[host].isOn, hosts[host].guest, hosts[host].runsRival) = (false, nil, false)
            (hosts[host].hasSent, hosts[host].changes) = (false, machine.report.changes)
            dropClaim(host)
        default: return false
        }
        return true
    }

    /// The operator copies the disk of a VM that is off, and names the copy in a definition on this host.
    private mutating func replaceDisk(on host: Int, moves: Bool, _ mutation: Mutation) -> Bool {
        let known = followed(by: nil, mutation)
        let home = known.owner
        guard outside == nil, known.order == nil, !known.hasLeft, moves == (host != home), hosts[home].isOn,
            hosts.allSatisfy({
                $0.guest == nil && $0.claim == nil && !$0.hasSent && $0.changes == $0.report.changes
            }),
            hosts[home].token == known.token, var definition = hosts[home].stored,
            definition.disk == newest.disk,
            !moves || hosts[host].stored == nil
        else { return false }
        newest.disk += 1
        definition.disk = newest.disk
        (hosts[home].stored, hosts[home].isUnheard) = (nil, true)
        (hosts[host].stored, hosts[host].isUnheard) = (definition, true)
        if moves { (hosts[host].token, hosts[host].recorded) = (nil, nil) }
        return true
    }

    private mutating func begin(_ step: OwnershipStep, on host: Int) -> Bool {
        guard let entry = hosts[host].claim, hosts[host].stage == .admitted, hosts[host].guest == nil else {
            return false
        }
        hosts[host].stage = .begun
        guard entry == .arrival else {
            if entry == .rival {
                hosts[host].runsRival = true
            } else {
                hosts[host].guest = hosts[host].stored
            }
            return step == .begin
        }
        guard let source = hosts.firstIndex(where: { $0.guest != nil }) else {
            hosts[host].guest = outside.take()
            return hosts[host].guest != nil && step == .begin
        }
        hosts[host].guest = hosts[source].guest.take()
        (hosts[source].hasSent, hosts[source].isMisdescribed) = (true, false)
        guard step != .begin else { return true }
        let (carried, disk) = (hosts[source].stored, newest.disk)
        (hosts[host].stored, hosts[host].hasReceivedCopy) = (carried, true)
        if step == .beginAndUndefineSource { hosts[source].stored = nil }
        // Leave out a stored definition with an old disk, which [OWN-5] covers, and an overwritten edit,
        // which is the operator's own act.
        return carried?.disk == disk && (isEditKept || hosts.contains { $0.stored?.edit == newest.edit })
    }

    // MARK: Managers

    private func token(of host: Int, _ known: Record) -> UInt8? {
        if known.owner == host { return known.token }
        return known.order == host && hosts[host].hasCarriedOut && !known.hasMovedOn(from: host)
            ? known.orderToken : nil
    }

    private mutating func dropClaim(_ host: Int) {
        (hosts[host].claim, hosts[host].stage) = (nil, .asked)
        (hosts[host].isColdMove, hosts[host].hasReceivedCopy) = (false, false)
    }

    private mutating func observe(_ host: Int, _ mutation: Mutation) {
        let machine = hosts[host]
        let isArriving = machine.claim == .arrival && machine.stage == .begun
        if exchange(&hosts[host].hasSent, with: false) {
            let number = followed(by: host, mutation).newestNumber + 1
            hosts[host].changes.append(Change(number: number, wasArriving: isArriving))
        } else if isArriving, machine.guest != nil {
            arrive(host, keepsCopy: machine.hasReceivedCopy && !mutation.arrivalTakesRecorded, mutation)
        }
        if machine.stage == .begun, !machine.runsRival { dropClaim(host) }
    }

    private mutating func arrive(_ host: Int, keepsCopy: Bool, _ mutation: Mutation) {
        let known = followed(by: host, mutation)
        var definition = (keepsCopy ? hosts[host].stored : nil) ?? known.definition
        definition.disk = hosts[host].guest?.disk ?? definition.disk
        var change = Change(number: known.newestNumber + 1, arrival: definition)
        for other in hosts.indices
        where other != host && (other == known.owner || other == known.order || hosts[other].report.runs) {
            change.sources |= 1 << other
            hosts[other].report.outdatedBy = hosts[other].report.outdatedBy ?? change.number
        }
        hosts[host].changes.append(change)
        hosts[host].token = change.number
        if hosts[host].guest != nil, !hosts[host].hasReceivedCopy { saveCopy(host) }
        if !keepsCopy { hosts[host].stored = definition }
    }

    /// Sets aside the host's copy of the definition, because the VM needs its place.
    private mutating func saveCopy(_ host: Int) {
        if hosts[host].stored.take()?.edit == newest.edit { isEditKept = true }
    }

    private mutating func write(_ host: Int, _ mutation: Mutation) {
        observe(host, mutation)
        let (known, machine) = (followed(by: host, mutation), hosts[host])
        var report = Report(runs: machine.guest != nil, claim: machine.claim, changes: machine.changes)
        (report.hasCarriedOut, report.hasCopy) = (
            machine.hasCarriedOut, known.owner != host && machine.stored != nil
        )
        if report.hasCopy { report.copyDisk = machine.stored?.disk ?? 0 }
        report.hasOutdatedDisk =
            machine.isMisdescribed && !mutation.openFilesIgnored || machine.report.hasOutdatedDisk
        hosts[host].isUnheard = false
        if let token = token(of: host, known) {
            var definition = (machine.token == token ? machine.stored : nil) ?? known.definition
            definition.disk = machine.guest?.disk ?? definition.disk
            (report.definition, report.isMissing) = (
                definition, machine.stored == nil && machine.guest == nil
            )
            if machine.stored == definition { hosts[host].recorded = definition }
            if definition.edit == newest.edit { isEditKept = true }
        }
        hosts[host].report = report
        if machine.claim != nil, machine.stage == .asked { hosts[host].stage = .written }
        if onlyWitness == host || machine.guest != nil { onlyWitness = nil }
    }

    private mutating func decide(_ host: Int, _ mutation: Mutation) -> Bool {
        let machine = hosts[host]
        guard let entry = machine.claim, machine.stage == .asked || machine.stage == .written else {
            return false
        }
        let known = followed(by: host, mutation)
        guard
            ownership(known, mutation).refusal(of: entry, on: host, isRecorded: machine.stage == .written)
                == nil
        else { return false }
        hosts[host].stage = .admitted
        guard machine.isColdMove else { return entry != .start || machine.token == known.token }
        guard case .adopt(let keepsCopy) = fate(host, known, mutation) else { return false }
        arrive(host, keepsCopy: keepsCopy, mutation)
        dropClaim(host)
        return true
    }

    private func fate(_ host: Int, _ known: Record, _ mutation: Mutation) -> Ownership.Fate {
        guard let stored = hosts[host].stored, hosts[host].guest == nil, token(of: host, known) == nil else {
            return .keep
        }
        var copy = Ownership.Copy.unknown(hasSameDisks: stored.disk == known.definition.disk)
        if stored == hosts[host].recorded || stored == known.definition {
            copy = hosts[host].token == nil ? .recorded : .leftBehind
        }
        let isLast =
            hosts[known.owner].report.isMissing
            && !hosts.indices.contains { $0 != host && (hosts[$0].report.hasCopy || hosts[$0].isUnheard) }
        return ownership(known, mutation).fate(of: copy, on: host, isLast: isLast)
    }

    private mutating func tend(_ host: Int, _ mutation: Mutation) -> Bool {
        guard hosts[host].claim == nil, !hosts[host].hasSent else { return false }
        let known = followed(by: host, mutation)
        if let token = token(of: host, known) {
            // A home that has lost its definition first hears every other host.
            guard
                hosts[host].token != token || hosts[host].stored == nil && !hosts.contains(where: \.isUnheard)
            else { return false }
            let definition = Definition(
                edit: known.definition.edit,
                disk: hosts[host].guest?.disk ?? known.definition.disk
            )
            (hosts[host].stored, hosts[host].token) = (definition, token)
            return true
        }
        switch fate(host, known, mutation) {
        case .keep: return false
        case .remove: (hosts[host].stored, hosts[host].token, hosts[host].recorded) = (nil, nil, nil)
        case .adopt: (hosts[host].claim, hosts[host].isColdMove) = (.arrival, true)
        }
        return true
    }

    private mutating func carryOut(_ host: Int, _ mutation: Mutation) -> Bool {
        guard record.order == host, !hosts[host].hasCarriedOut, hosts[host].guest == nil else { return false }
        write(host, mutation)
        let known = followed(by: host, mutation)
        guard !known.hasMovedOn(from: host),
            ownership(known, countsOrder: false, mutation).refusal(of: .order, on: host, isRecorded: true)
                == nil
        else {
            record.order = nil
            return true
        }
        if known.owner != host { saveCopy(host) }
        (hosts[host].guest, hosts[host].hasCarriedOut) = (known.definition, true)
        // libvirt fails a start by hand that has waited for the hook meanwhile.
        if hosts[host].claim == .start { dropClaim(host) }
        return true
    }

    private mutating func actAsMaster(_ mutation: Mutation) {
        record = followed(by: nil, mutation)
        for host in hosts.indices {
            let report = hosts[host].report
            hosts[host].changes.removeFirst(report.changes.count)
            hosts[host].report.changes = []
            // From here on the reported guest stands for the order.
            if record.order == host, report.hasCarriedOut || !hosts[host].isOn {
                (record.order, hosts[host].hasCarriedOut, hosts[host].report.hasCarriedOut) = (
                    nil, false, false
                )
            }
            if report.outdatedBy == nil, !report.runs, report.claim == nil, record.order != host {
                record.formerHosts &= ~(1 << host)
            }
        }
    }
}
