public import PoolModel

/// A request to put another pool configuration in force ([CONF-1]).
public struct ConfigurationChange: BitwiseCopyable, Sendable, Equatable, StateCodable {
    /// The view whose members have all stored the new configuration; any other view voids the request.
    public var basis: Epoch
    /// The id of the new configuration.
    public var id: UInt32
    /// The rows that are vacant in it.
    public var vacant: HostSet
    /// The rows that another machine takes over.
    public var replaced: HostSet
    /// The change undoes a step that some member could not put in force, so it does not wait for all members
    /// to put that step in force.
    public var isUndo: Bool

    /// Creates the request from its fields.
    public init(basis: Epoch, id: UInt32, vacant: HostSet, replaced: HostSet, isUndo: Bool) {
        (self.basis, self.id, self.vacant, self.replaced, self.isUndo) = (basis, id, vacant, replaced, isUndo)
    }

    static let blank = ConfigurationChange(
        basis: .zero,
        id: 0,
        vacant: HostSet(),
        replaced: HostSet(),
        isUndo: false
    )

    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&basis)
        coder.code(&id)
        coder.code(&vacant)
        coder.code(&replaced)
        coder.code(&isUndo)
    }
}

// Changes of the pool configuration. The engine knows only its id and its vacant rows.
extension Engine {
    /// The rows that hosts of the pool have, by the newest view.
    var configuredHosts: HostSet { HostSet(first: settings.hostCount).subtracting(known.vacant) }

    /// Whether this run may take a number or form the pool: it has the newest configuration ([CONF-2]).
    var isConfigured: Bool { configuration == 0 || isConfigured(own, with: configuration) }

    /// Whether `host` belongs to the pool, and `id` is the configuration of the newest view ([CONF-2]).
    func isConfigured(_ host: HostIndex, with id: UInt32) -> Bool {
        configuration == 0 || id == known.configuration && !known.entries[host].isVacant
    }

    mutating func handleChange(_ wanted: ConfigurationChange) -> RequestAnswer {
        let isFit =
            known.state == .disabled ? lifecycle == .joining || isWaitingToComeBack : lifecycle == .member
        guard configuration != 0, isFit, known.state != .enabling, wanted.basis == known.epoch else {
            return .wrongPhase
        }
        change = wanted
        return .accepted
    }

    /// The hosts whose incarnation in the newest view is not certified dead.
    var unproved: HostSet {
        var hosts = known.members.union(known.removed)
        for host in hosts where host != own && peers[host.row].isCertified(known.entries[host].number) {
            hosts.remove(host)
        }
        return hosts
    }

    /// The next view of a disabled pool with the requested configuration; nil if there is none ([CONF-5]).
    var reconfiguredDisabledView: View? {
        guard let change, change.basis == known.epoch, known.state == .disabled else { return nil }
        let gone = change.vacant.union(change.replaced)
        guard unproved.intersection(gone).isEmpty, !gone.contains(own) else { return nil }
        var view = known
        view.epoch = known.epoch.next
        for host in gone { view.entries[host].standing = .absent }
        if let master = view.master, gone.contains(master) { view.master = nil }
        dropMarkOfTheDead(in: &view)
        Self.dropIdleGates(in: &view)
        name(change, in: &view)
        return view
    }

    private func name(_ change: ConfigurationChange, in view: inout View) {
        view.configuration = change.id
        for host in HostSet(first: settings.hostCount) {
            view.entries[host].isVacant = change.vacant.contains(host)
            // A host that leaves the pool for good no longer holds the level back.
            if view.entries[host].isLeftOut, change.replaced.contains(host) {
                view.entries[host].reason = nil
            }
        }
    }

    /// Puts the requested configuration into the next view, and returns whether it did.
    ///
    /// Recovery comes first: no removed host may be waiting for its certificate ([CONF-1]).
    func changeConfiguration(_ view: inout View) -> Bool {
        guard let change, change.basis == known.epoch, known.state == .active, view.members == members,
            view.removed.isEmpty
        else {
            return false
        }
        guard members.intersection(change.vacant.union(change.replaced)).isEmpty else { return false }
        guard change.isUndo || members.allSatisfy({ hasSettled($0) }) else { return false }
        name(change, in: &view)
        return true
    }

    /// Whether a member has the adopted configuration in force, and its watchdog counts with it ([CONF-3]).
    func hasSettled(_ host: HostIndex) -> Bool {
        guard host != own else { return configuration == adopted.configuration && watchdog.isOpen }
        let slot = peers[host.row].slot
        return adopted.includes(host, slot.incarnation.number) && slot.configuration == adopted.configuration
            && slot.watchdog > .zero
    }
}
