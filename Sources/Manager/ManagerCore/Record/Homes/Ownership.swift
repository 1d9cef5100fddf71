package import PoolModel

/// Who owns one VM, and who may be using its disks ([OWN-1] to [OWN-4]).
///
/// This is the decider for every start, every change of the owner and every removal of a definition. It knows
/// no time. Hosts are rows of the host table. `holdfast-sim exhaust --only ownership` searches it completely.
package struct Ownership: Sendable {
    /// Evidence that a host may have an emulator on the VM's disks.
    package struct Use: Hashable, Sendable {
        package var host: Int
        package var kind: Kind

        package enum Kind: Hashable, Sendable {
            /// The host has a start order that is not known to be over.
            case order
            /// The host reports a guest.
            case guest
            /// The host has announced or admitted an emulator, and has not reported the outcome.
            case claim(Entry)
        }

        package init(_ kind: Kind, on host: Int) {
            self.kind = kind
            self.host = host
        }
    }

    /// A way in which an emulator begins.
    package enum Entry: String, Codable, Hashable, Sendable {
        /// The pool starts the VM.
        case order
        /// Somebody starts, creates or restores the VM, or its host does so at boot.
        case start
        /// The VM migrates to the host.
        case arrival
        /// Another domain starts that writes to one of the VM's disks.
        case rival
        /// Another domain starts that only reads the VM's disks, as a linked clone does.
        case reader

        var isOtherDomain: Bool { self == .rival || self == .reader }
    }

    package enum Refusal: Hashable, Sendable {
        case notOwner
        case mayRunAnywhere
        case held
        case inUse(Use)
        /// The pool is to start the VM, so no other domain gets its disks.
        case desiredOn
        /// The claim is not on the statefile, or no reading has followed it.
        case notRecorded
    }

    /// What is proved about a definition on a host that is not the owner.
    package enum Copy: Hashable, Sendable {
        /// The VM has left the copy's host, and the copy holds nothing that the pool record has not had.
        case leftBehind
        /// Somebody has made the copy, and it says nothing that the pool record has not had.
        case recorded
        /// The copy may have an edit.
        case unknown(hasSameDisks: Bool)
    }

    package enum Fate: Hashable, Sendable {
        case keep, remove
        /// The copy's host claims the VM, with this definition or with the recorded one.
        case adopt(keepsCopy: Bool)
    }

    /// The VM's home; nil until the master has chosen one.
    package var owner: Int?
    /// The VM has left a host without a known end, and has not been found.
    package var hasLeft = false
    /// The VM's disks are in doubt.
    package var isHeld = false
    /// The guest writes a different disk from the one that its hypervisor names and a migration would open.
    package var hasOutdatedDisk = false
    /// The owner reports that its own definition is gone.
    package var ownerLacksDefinition = false
    package var isDesiredOn = false
    /// The number of the newest arrival that was taken.
    package var arrivalNumber: UInt64 = 0
    /// The hosts from which the VM is known to have moved on, and which may report that late.
    package var formerHosts: Set<Int> = []
    package var uses: [Use] = []
    /// The owner's hypervisor says that it runs the VM, and migrates nothing.
    package var ownerKeepsRunning = false
    private let mutation: Mutation

    package init(owner: Int?, mutation: Mutation) {
        self.owner = owner
        self.mutation = mutation
    }

    /// Why no emulator may begin on `host` in this way; nil admits it ([OWN-2]).
    ///
    /// `isRecorded` says that the order or claim is on the statefile, and that this value is from a reading
    /// that began later. So of two hosts that ask at once, at least one sees the other.
    package func refusal(of entry: Entry, on host: Int, isRecorded: Bool) -> Refusal? {
        if entry == .rival, mutation.rivalAdmitted { return nil }
        if entry != .arrival, hasLeft { return .mayRunAnywhere }
        if entry == .start || entry == .order, isHeld { return .held }
        if entry == .arrival, hasOutdatedDisk { return .held }
        if entry == .start, owner != host { return .notOwner }
        var others = uses
        if let own = others.firstIndex(of: Use(.claim(entry), on: host)) { others.remove(at: own) }
        if let use = others.first(where: { excludes($0, entry, on: host) }) { return .inUse(use) }
        if entry.isOtherDomain, isDesiredOn { return .desiredOn }
        return isRecorded || mutation.claimNotWritten ? nil : .notRecorded
    }

    private func excludes(_ use: Use, _ entry: Entry, on host: Int) -> Bool {
        if case .claim(let other) = use.kind, other.isOtherDomain {
            return other != .reader || entry != .reader
        }
        // One hypervisor never runs a domain twice, so a host's own uses exclude only rivals.
        switch entry {
        case .rival, .reader: return true
        case .start: return use.host != host
        case .order: return use.host != host || use.kind == .claim(.arrival)
        // The owner is the source. Arrivals take turns, so that their numbers show their order.
        case .arrival:
            return use.host != host
                && (use.host != owner || ownerKeepsRunning || use.kind == .claim(.arrival))
        }
    }

    /// Whether an arrival makes its host the owner ([OWN-1]).
    package func acceptsArrival(number: UInt64) -> Bool { number > arrivalNumber }

    /// Whether a reported departure counts; it does not if the VM has been found since ([OWN-3]).
    ///
    /// `wasArriving` says that the host still had its claim for an arrival, so no later arrival was admitted.
    package func acceptsDeparture(from host: Int, number: UInt64, wasArriving: Bool) -> Bool {
        !mutation.departureForgotten && number > arrivalNumber && (wasArriving || !formerHosts.contains(host))
    }

    /// Whether no host but this one may be using the VM.
    package func isUnused(besides host: Int) -> Bool { uses.allSatisfy { $0.host == host } }

    /// Whether a start waits for a living, silent host that may have a newer definition ([OWN-4]).
    package func awaits(_ host: Int) -> Bool {
        !mutation.silentHomePassedOver && (host == owner || ownerLacksDefinition)
    }

    /// Whether a definition with other disks, on a host that is not the owner, holds a stopped VM ([OWN-4]).
    ///
    /// `isOvertaken` says that the VM has run on its recorded disks since that copy was seen.
    package func isBlockedByCopy(isOvertaken: Bool) -> Bool {
        !mutation.otherDisksIgnored && (!isOvertaken || ownerLacksDefinition)
    }

    /// What becomes of a definition on `host`, which is not the owner ([OWN-4]).
    ///
    /// `isLast` says that the owner reports its own definition as gone, and that each living third
    /// host has since reported that it has none.
    package func fate(of copy: Copy, on host: Int, isLast: Bool) -> Fate {
        if copy == .leftBehind || mutation.unknownCopyRemoved { return .remove }
        guard isLast, !hasLeft, isUnused(besides: host), copy != .unknown(hasSameDisks: false) else {
            return .keep
        }
        return .adopt(keepsCopy: copy != .recorded && !mutation.arrivalTakesRecorded)
    }
}
