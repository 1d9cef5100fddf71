import ManagerAPI

/// A VM never boots from a disk that it was seen to leave, unless the operator names that disk ([OWN-5]).
extension VMEntry {
    /// The VM's holds if it were booted with `needs`, which need not be the recorded ones.
    func holds(booting needs: GuestNeeds?) -> [Hold] {
        var holds = preconditions.holds
        holds.replace(endedBy: .trailCompared, with: storage.trail?.holds(booting: needs) ?? [])
        return holds
    }

    /// Takes the needs of a new definition, from whatever source, and sets and ends the holds on its disks.
    mutating func applyNeeds(of new: NewDefinition) {
        var trail = (storage.trail ?? DiskTrail(needs)).newest(new.diskTrail)
        if let written = new.needs?.writtenDisks, !written.isSubset(of: needs?.writtenDisks ?? []) {
            let event = Hold.Event.newDisk(written: written)
            // Take the new definition as the choice among the holds' candidate disks, unless the guest has
            // changed its disks since.
            if trail.serial == storage.trail?.serial ?? 0 {
                trail.accept(
                    preconditions.holds.filter { $0.ends(with: event) }.flatMap(\.candidates).filter(
                        written.contains
                    )
                )
            }
            preconditions.holds.end(with: event)
        }
        trail.retire((needs?.writtenDisks ?? []).subtracting((new.needs?.disks ?? [:]).keys))
        needs = new.needs ?? GuestNeeds(uuid: uuid)
        storage.trail = trail == DiskTrail(needs) ? nil : trail
        preconditions.holds = holds(booting: needs)
    }

    var isMovingDisks: Bool { storage.move?.isOpen == true }

    var isPausedForDiskMove: Bool { storage.move.map { $0.resumesGuest && $0.stage != .ended } == true }

    var diskMoveObstacle: MigrationObstacle? { isMovingDisks ? .disksMoving(vm: name) : nil }

    /// The copies of the VM's last move that its recorded definition has.
    var movedDisks: [DiskMove.Copy] { storage.move?.copies.filter { needs?.disks?[$0.to] != nil } ?? [] }

    /// Whether a hold is about the pool's own copy, to which only a paused guest is switched ([OWN-6]).
    func isOwnJob(_ hold: Hold) -> Bool {
        guard case .blockJob(_, let target) = hold, let diskMove = storage.move, diskMove.stage != .ended
        else {
            return false
        }
        return diskMove.copies.contains { $0.to == target }
    }

    /// Notes that the guest has run on the recorded disks at this time, or has passed the checks of a start.
    mutating func recordRunning(since wallSeconds: Int64) {
        storage.history = storage.history ?? DiskHistory()
        storage.history?.runningSince = wallSeconds
    }

    /// Ends the holds that the operator overrules with a start.
    mutating func endHolds(by overrides: StartOverrides) {
        if overrides.trustsRecord { preconditions.holds.end(with: .confirmed) }
        storage.trail?.accept(overrides.oldDisks ?? [])
        preconditions.holds = holds(booting: needs)
    }
}

extension DiskTrail {
    /// Follows a guest that writes `open`, while its hypervisor says that it writes `listed`.
    ///
    /// The guest may have come to a listed disk, and left it again, since this host last looked.
    fileprivate mutating func update(open: Set<String>, listed: Set<String>) {
        let former = self
        update(open: open)
        guard !listed.isSubset(of: open), !open.isSubset(of: listed), holds(writing: listed.contains).isEmpty
        else { return }
        self = former
        update(open: listed)
        update(open: open)
    }
}

extension NewDefinition {
    /// What a host must report of `live`; nil if the record has all of it.
    ///
    /// `former` is the host's last report, with the changes of disks that no master has taken yet.
    init?(_ live: LiveDefinition, of vm: VMEntry, recorded: String, former: NewDefinition? = nil) {
        // Prefer `live.needs` for the same text: another version may have named the disks differently.
        let known = vm.storage.trail ?? DiskTrail(live.text == recorded ? live.needs : vm.needs)
        // The last report is out of date if the record has another definition, and no trail.
        let isPending =
            former?.basedOn == vm.definitionHash || former?.text == recorded || vm.storage.trail != nil
        var trail = known.newest(isPending ? former?.diskTrail : nil)
        // Ignore the hypervisor's list of open disks if the emulator's files have already proved it wrong.
        let last = former?.basedOn == vm.definitionHash ? former?.needs : vm.needs
        let isKnownToErr =
            live.needs?.writtenDisks == last?.writtenDisks && !trail.holds(booting: live.needs).isEmpty
        if let open = live.emulatorDisks ?? (isKnownToErr ? nil : live.openDisks) {
            trail.update(open: open, listed: live.openDisks ?? open)
        }
        guard live.text != recorded || trail != known else { return nil }
        self.init(text: live.text, basedOn: vm.definitionHash, needs: live.needs)
        if trail != known { diskTrail = trail }
    }

    func hasNewerDisks(than other: NewDefinition?) -> Bool {
        diskTrail?.serial ?? 0 > other?.diskTrail?.serial ?? 0
    }

    /// Whether the definition has anything that `record` lacks.
    func isNew(for vm: VMEntry, in record: PoolRecord) -> Bool {
        record.definitions[vm.definitionHash] != text
            || diskTrail?.serial ?? 0 > vm.storage.trail?.serial ?? 0
    }
}
