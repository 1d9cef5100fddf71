import DaemonAPI
import ManagerAPI
import PoolModel

/// Follows each claim until the hypervisor says what has become of it ([OWN-1], [OWN-3]).
extension ManagerLoop {
    func newClaim(_ entry: Ownership.Entry, _ uuid: String, named name: String) -> Claim {
        var claim = Claim(
            uuid: uuid,
            name: name,
            entry: entry,
            stage: .admitted,
            boot: settings.boot,
            since: host.wallSeconds
        )
        claim.formerCopy = definitions?.domains?[uuid]?.digest
        return claim
    }

    /// Makes sure that a guest that was seen at `wallSeconds` has a claim.
    func claim(running uuid: String, named name: String, boot: String, at wallSeconds: Int64) {
        guard homes.decider.book.claims[uuid] == nil else { return }
        homes.decider.book.claims[uuid] = Claim(
            uuid: uuid,
            name: name,
            entry: .start,
            stage: .running,
            boot: boot,
            since: wallSeconds - Claim.listAgeSeconds,
            formerCopy: homes.decider.book.strays[uuid]
        )
    }

    /// Continues from the claims and guests of the previous run's last report.
    func recallClaims(_ report: AgentReport) {
        guard definitions != nil else { return }
        for claim in report.homes?.claims ?? [] where !claim.isForColdMove {
            guard homes.decider.book.claims[claim.uuid]?.id != claim.id else { continue }
            homes.decider.book.claims[claim.uuid] = claim
        }
        for guest in report.running where guest.isExecuting {
            claim(running: guest.id, named: guest.name, boot: report.boot, at: report.beatWallSeconds ?? 0)
            if guest.state == .leaving {
                homes.decider.book.claims[guest.id]?.note(.seenRunning)
                homes.decider.book.claims[guest.id]?.note(.poolMigrationBegan)
            }
        }
    }

    /// Notes whether the pool itself has sent away a guest that has ended.
    func noteEnd(_ end: GuestEnd, of orderID: StartOrderID) {
        guard definitions != nil, end.cause == .saved || end.cause == .migratedOut,
            let vm = newestKnownRecord?.vms.first(where: { $0.startOrders.contains { $0.orderID == orderID } }
            )
        else { return }
        let begun = host.wallSeconds - end.ran.nanoseconds / 1_000_000_000
        claim(running: vm.id, named: end.name, boot: settings.boot, at: begun)
        if end.cause == .saved {
            homes.decider.book.claims[vm.id]?.note(.poolMigrationFailed)
        } else if vm.startOrders.contains(where: { $0.arrival?.of == orderID }) {
            homes.decider.book.claims[vm.id]?.note(.poolMigrationBegan)
        }
    }

    func followClaims(_ guests: [RunningGuest], _ now: MonotonicInstant) {
        guard let definitions else { return }
        let listed = Dictionary(guests.map { ($0.id, $0) }) { first, _ in first }
        for guest in guests where guest.isExecuting && homes.decider.book.claims[guest.id] == nil {
            claim(running: guest.id, named: guest.name, boot: settings.boot, at: host.wallSeconds)
        }
        // Only the own record area says which numbers this host's changes have had.
        guard core != nil else { return }
        for (uuid, claim) in homes.decider.book.claims.sorted(by: { $0.key < $1.key }) {
            let guest = claim.boot == settings.boot ? listed[uuid] : nil
            if claim.stage == .admitted, claim.boot == settings.boot {
                guard hasListedAnew(uuid, now), let domains = definitions.domains else { continue }
                if domains[uuid]?.isRunning == true {
                    guard guest?.hasBegun == true, !claim.isArriving || arrive(claim) else { continue }
                    homes.decider.book.claims[uuid]?.note(.seenRunning)
                    homes.listsAfter[uuid] = nil
                    continue
                }
            }
            guard let guest else {
                noteDeparture(of: uuid)
                homes.decider.book.claims[uuid] = nil
                homes.listsAfter[uuid] = nil
                continue
            }
            if claim.stage == .sent, guest.state != .leaving,
                homes.followed?.vms[uuid]?.startOrders.allSatisfy({ $0.arrival == nil }) == true
            {
                homes.decider.book.claims[uuid]?.note(.poolMigrationFailed)
            }
            guard claim.stage != .admitted else { continue }
            findUnclaimed(guest, claim, now)
            followSharing(claim)
        }
    }

    /// Frees the VMs whose disks another domain has given back, as a rescue system does.
    private func followSharing(_ claim: Claim) {
        guard let former = claim.disks, !claim.sharesWith.isEmpty, let followed = homes.followed,
            let guest = hypervisor.inspection.unmanaged?.first(where: { $0.uuid == claim.uuid }),
            former.contains(where: { guest.disks[$0] == nil })
        else { return }
        var needs = GuestNeeds()
        needs.uuid = guest.uuid
        needs.disks = guest.disks
        homes.decider.book.claims[claim.uuid]?.sharesWith = followed.sharers(of: needs).keys.sorted()
    }

    /// Whether the hypervisor has listed its domains since this was first asked.
    private func hasListedAnew(_ uuid: String, _ now: MonotonicInstant) -> Bool {
        let since = homes.listsAfter[uuid] ?? now
        homes.listsAfter[uuid] = since
        return definitions?.hasListed(since: since) == true
    }

    /// Takes a VM that runs here although the pool thinks otherwise, such as after `vm allow-start`.
    private func findUnclaimed(_ guest: RunningGuest, _ claim: Claim, _ now: MonotonicInstant) {
        guard guest.hasBegun, let own = core?.agent.host, let vm = homes.followed?.vms[guest.id],
            let home = vm.home,
            vm.hasLeft && !vm.mayRunTwice
                || home.host != own && (guest.orderID == nil || vm.hasMovedOn(from: own) || isOff),
            ownership(of: vm)?.isUnused(besides: own) == true, canRead(now)
        else { return homes.listsAfter[guest.id] = nil }
        guard hasListedAnew(guest.id, now), definitions?.domains?[guest.id]?.isRunning == true, arrive(claim)
        else { return }
        homes.decider.book.claims[guest.id]?.note(.seenRunning)
        homes.listsAfter[guest.id] = nil
    }

    /// Reports that the last emulator of a domain has left this host, if the hypervisor says it may have.
    func noteDeparture(of uuid: String) {
        guard let claim = homes.decider.book.claims[uuid], claim.canDepart,
            homes.followed.map({ $0.vms[uuid] != nil }) ?? true,
            definitions?.mayHaveLeft(
                uuid,
                named: claim.name,
                since: claim.since,
                isThisBoot: claim.boot == settings.boot
            ) == true
        else { return }
        homes.decider.book.claims[uuid]?.note(.departed)
        make(.departure(wasArriving: claim.isArriving), of: uuid, by: "")
    }

    /// Reports that a migration has left the guest paused here, while its destination may run ([OWN-3]).
    func noteStrandedSource(of uuid: String) {
        guard homes.decider.book.claims[uuid]?.stage == .running, homes.followed?.vms[uuid]?.hasLeft == false,
            homes.decider.book.changes.last(where: { $0.uuid == uuid })?.kind
                != .departure(wasArriving: false)
        else { return }
        make(.departure(wasArriving: false), of: uuid, by: "")
    }

    /// Takes the VM of a guest that runs here; false if it has to be tried again.
    private func arrive(_ claim: Claim) -> Bool {
        guard let followed = homes.followed else { return false }
        guard let vm = followed.vms[claim.uuid], vm.home != nil else { return true }
        // A definition that has come with the guest is the one that its source had.
        let digest = definitions?.domains?[vm.id]?.digest
        let isNew =
            digest != nil && digest != claim.formerCopy && digest != homes.decider.book.recorded[vm.id]
            && !settings.mutation.arrivalTakesRecorded
        return arrive(vm, keepsCopy: isNew || isSettled(vm), followed)
    }

    /// Makes this host the VM's home; false while the hypervisor does not describe it.
    func arrive(_ vm: VMEntry, keepsCopy: Bool, _ followed: FollowedRecord) -> Bool {
        guard let core, let home = vm.home, let recorded = followed.record.definition(of: vm) else {
            return false
        }
        var definition = NewDefinition(text: recorded, basedOn: nil, needs: vm.needs)
        definition.diskTrail = vm.diskTrail
        if keepsCopy || definitions?.domains?[vm.id]?.isRunning == true {
            var query = DefinitionQuery(
                uuid: vm.id,
                former: recorded,
                isHome: keepsCopy,
                isWantedOn: vm.isWantedOn
            )
            query.keepsHistory = true
            guard let live = definitions?.definition(query) else { return false }
            definition = NewDefinition(live, of: vm, recorded: recorded, former: nil) ?? definition
        }
        definition.basedOn = followed.claimed.vm(uuid: vm.id)?.definitionHash
        let own = core.agent.host
        let sources = core.payloads.mapValues(\.report).filter { row, report in
            row == home.host || report.guest(of: vm) != nil || vm.startOrders.contains { $0.host == row }
        }
        let proof = HomeChange.Sources(
            boot: settings.boot,
            seen: followed.record.version,
            beats: sources.filter { $0.key != own }.mapValues(\.beat)
        )
        let change = make(.arrival(from: home, definition, sources: proof), of: vm.id, by: "")
        if keepsCopy {
            homes.decider.book.tokens[vm.id] = change.home(own).token
            homes.decider.book.lacksHistory.insert(vm.id)
        }
        followRecord()
        return true
    }

    /// Puts into the next report every claim that the list of guests does not stand for.
    func reportClaims() {
        let open = homes.decider.book.claims.values.filter { $0.stage == .admitted || !$0.sharesWith.isEmpty }
        let pending = (homes.handStarts.compactMap(\.pending) + homes.moves.values).map(\.claim)
        homes.report.set((open + pending).sorted { ($0.uuid, $0.id) < ($1.uuid, $1.id) })
        homes.report.changes = homes.decider.book.changes
        if let liveset = view.liveset {
            homes.report.mode = liveset.poolState == .disabled ? .off : liveset.isOutside ? .outside : nil
        }
        hypervisor.homes = homes.report
    }
}

extension RunningGuest {
    /// It is no longer an emulator that the hypervisor only prepares, or receives.
    fileprivate var hasBegun: Bool { state == .running || state == .paused && pause != nil }
}

extension LivesetSnapshot {
    /// No view that this host knows counts on its present life, so no certificate will cover its guests.
    fileprivate var isOutside: Bool {
        let word = PhaseWord(rawValue: phase)
        return word == .left || word == .heldOut
            || [.empty, .joining].contains(word) && members[own] != ownNumber
    }
}
