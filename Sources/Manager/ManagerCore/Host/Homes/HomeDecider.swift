import ManagerAPI
import PoolModel

/// Decides which definitions this host's hypervisor keeps ([OWN-4]).
///
/// `HomeController` owns this decider, and steps it with a `Scene` on the manager's main thread. It does no
/// I/O: it returns chores, and returns them again until a later scene shows their result. Only `store`
/// outlives a restart of the manager.
///
/// A stored definition counts as current only if it was made for the token of the VM's present `Home`. Time
/// alone never releases or moves a VM; that takes the reports of the other hosts.
struct HomeDecider {
    /// What is known at one moment.
    struct Scene {
        var own: Int
        /// The pool record with all that hosts have reported since, and its VMs by UUID.
        var record: PoolRecord
        var vms: [String: VMEntry]
        /// The UUIDs of the VMs whose home is this host.
        var ownVMs: Set<String>
        var domains: [String: KnownDomain]
        var guests: [RunningGuest]
        /// The reports of the hosts whose managers work.
        var reports: [Int: ManagerReport]
        /// High availability is off, so no master follows what happens.
        var isOff: Bool
        var now: MonotonicInstant
        var ownership: (VMEntry) -> Ownership?
        /// How this host's stored definition compares with the recorded one, and the disks that it writes.
        ///
        /// Nil while that is not known.
        var comparison: (VMEntry) -> (copy: Ownership.Copy, disks: [String])?
        /// The other hosts that have not reported their domains since that instant.
        var unlistedHosts: (MonotonicInstant) -> [Int]
        var liveset: Set<Int> = []
        /// The number of this host's incarnation; nil while the daemon does not answer.
        var ownNumber: UInt32?

        /// Whether another host is the VM's home, and reports that its definition is gone.
        func homeLacksDefinition(of uuid: String) -> Bool {
            vms[uuid]?.ownership.home.flatMap { reports[$0.host] }?.homes?.missing.contains(uuid) == true
        }
    }

    enum Chore: Equatable {
        /// Replace the stored definition by the recorded one.
        case define(uuid: String, token: String)
        case restoreHistory(uuid: String)
        case undefine(uuid: String)
        /// Become the home of a stopped VM, because this host has its last definition.
        case adopt(uuid: String, keepsCopy: Bool)
        /// Somebody has deleted the VM.
        case release(uuid: String)
        case setAutostart(uuid: String, Bool)
        /// The VM has left the pool for good.
        case letGo(uuid: String)
        /// Make this change of the pool record.
        case change(uuid: String, HomeChange.Kind, by: String)
    }

    var store = HomeStore()
    /// This run of the manager began without the previous run's `HomeStore`.
    var hasLostStore = false
    var mutation = Mutation()
    /// The VMs that somebody has undefined on this host, their home.
    var undefined: Set<String> = []
    /// As in `HomeReport`.
    private(set) var otherDisks: [String: OtherDisks] = [:]
    /// When this host saw that a VM's definition has vanished from its home.
    private(set) var missingSince: [String: MonotonicInstant] = [:]
    private var hasLooked = false

    /// How long a home leaves a missing definition alone, for a tool that undefines and then defines.
    ///
    /// It only delays; no step follows from it without evidence.
    static let grace = TimeSpan.seconds(10)

    /// The token of this host's stay as the VM's home, or of the stay that begins with `guest`.
    static func token(of vm: VMEntry, on own: Int, guest: RunningGuest?) -> String? {
        if let home = vm.ownership.home, home.host == own { return home.token }
        guard !vm.hasMovedOn(from: own) else { return nil }
        return vm.startOrders.first { $0.host == own && $0.orderID == guest?.orderID }.map { Home($0).token }
    }

    /// Whether this host's stored definition of the VM is the current one.
    func isSettled(_ vm: VMEntry, on own: Int, guest: RunningGuest?) -> Bool {
        HomeDecider.token(of: vm, on: own, guest: guest).map { store.tokens[vm.uuid] == $0 } ?? false
    }

    /// `isRecorded` says whether the pool has a change of this host for certain.
    mutating func step(_ seen: Scene, isRecorded: (HomeChange) -> Bool) -> [Chore] {
        var chores: [Chore] = []
        otherDisks = otherDisks.filter { uuid, copy in
            seen.domains[uuid]?.digest == copy.digest && seen.vms[uuid] != nil && !seen.ownVMs.contains(uuid)
        }
        let guests = Dictionary(seen.guests.map { ($0.id, $0) }) { first, _ in first }
        for uuid in seen.ownVMs.union(seen.domains.keys).union(store.tokens.keys).sorted() {
            guard let vm = seen.vms[uuid] else {
                if store.changes.allSatisfy({ $0.uuid != uuid || isRecorded($0) }) {
                    chores += departed(uuid, seen)
                }
                continue
            }
            let due = store.claims[uuid]?.isArriving == true ? [] : tend(vm, guests[uuid], seen)
            chores += due
            if due.isEmpty, seen.domains[uuid]?.autostarts == true {
                let isNoted = vm.ownership.autostarts == true
                chores.append(
                    isNoted ? .setAutostart(uuid: uuid, false) : .change(uuid: uuid, .autostart, by: "")
                )
            }
        }
        hasLooked = true
        missingSince = missingSince.filter { uuid, _ in
            seen.ownVMs.contains(uuid)
                ? seen.domains[uuid] == nil : seen.domains[uuid] != nil && seen.homeLacksDefinition(of: uuid)
        }
        undefined.formIntersection(seen.ownVMs)
        return chores
    }

    private mutating func tend(_ vm: VMEntry, _ guest: RunningGuest?, _ seen: Scene) -> [Chore] {
        let (uuid, domain) = (vm.uuid, seen.domains[vm.uuid])
        // An earlier incarnation's order starts nothing more; an edit may have followed its start.
        let isStarting =
            !seen.isOff
            && vm.startOrders.contains { $0.host == seen.own && !$0.isRunning && $0.number == seen.ownNumber }
        let isElsewhere = vm.startOrders.contains { $0.host != seen.own } && !seen.isOff
        guard let token = HomeDecider.token(of: vm, on: seen.own, guest: guest) else {
            return stray(vm, seen, isStarting: isStarting && !vm.hasMovedOn(from: seen.own))
        }
        // If the store is lost, trust the definition of a VM that ran here: a start removes any old copy.
        let ranHere =
            hasLostStore && store.tokens[uuid] == nil && vm.ownership.home?.host == seen.own
            && vm.startOrders.contains { $0.host == seen.own && $0.isRunning }
            && !hasLooked
        let isKept =
            token == Home.found && store.tokens[uuid] != HomeStore.spoiled || ranHere
            || mutation.staleCopyKept
        if isKept, domain?.isDefined == true { store.tokens[uuid] = token }
        let isLeaving =
            isElsewhere && vm.startOrders.contains { $0.arrival != nil && $0.arrival?.of == guest?.orderID }
        let isSteady =
            guest.map { !isLeaving && ($0.state == .running || $0.state == .paused) } ?? !isElsewhere
        if store.tokens[uuid] == token, domain?.isDefined == true {
            if seen.isOff, guest?.state == .running, guest?.orderID == nil, !vm.desired.isOn {
                return [.change(uuid: uuid, .power(isOn: true), by: "")]
            }
            return store.lacksHistory.contains(uuid) && isSteady ? [.restoreHistory(uuid: uuid)] : []
        }
        if store.tokens[uuid] == token {
            if domain == nil, let chores = missing(vm, seen) { return chores }
            store.tokens[uuid] = HomeStore.spoiled
        }
        // Undefine before a start, so that the recorded definition inherits nothing from an old copy.
        if guest == nil, isStarting { return domain == nil ? [] : [.undefine(uuid: uuid)] }
        return isSteady ? [.define(uuid: uuid, token: token)] : []
    }

    /// Deals with one of this host's VMs that the hypervisor no longer has; nil to define it again.
    private mutating func missing(_ vm: VMEntry, _ seen: Scene) -> [Chore]? {
        let since = missingSince[vm.uuid] ?? seen.now
        missingSince[vm.uuid] = since
        guard seen.now - since >= HomeDecider.grace, !vm.hasLeft, store.claims[vm.uuid] == nil,
            seen.ownership(vm)?.isUnused(besides: seen.own) == true
        else { return [] }
        // Wait for the other hosts' lists: somebody may be moving the definition to one of them.
        let unlisted = seen.unlistedHosts(since + HomeDecider.grace)
        guard undefined.contains(vm.uuid), seen.isOff || !vm.desired.isOn else {
            return seen.liveset.isDisjoint(with: unlisted) ? nil : []
        }
        let isDeleted = unlisted.isEmpty && seen.reports.values.allSatisfy { $0.copy(of: vm) == nil }
        return isDeleted ? [.release(uuid: vm.uuid)] : []
    }

    /// Deals with what the hypervisor has of a VM whose home is another host.
    private mutating func stray(_ vm: VMEntry, _ seen: Scene, isStarting: Bool) -> [Chore] {
        guard let domain = seen.domains[vm.uuid] else {
            store.forget(vm.uuid)
            return []
        }
        // A copy from before the VM joined the pool is no edit: the operator has chosen among those copies.
        if store.known?.contains(vm.uuid) == true {
            // After an import the master has yet to choose, and may take this copy.
            store.tokens[vm.uuid] =
                store.tokens[vm.uuid] ?? (vm.ownership.home == nil ? Home.found : HomeStore.spoiled)
            store.recorded[vm.uuid] = domain.digest
        }
        guard !domain.isRunning, !mutation.staleCopyKept else { return [] }
        store.strays[vm.uuid] = domain.digest
        guard let ownership = seen.ownership(vm),
            let compared = isRecorded(domain) ? (copy: .recorded, disks: []) : seen.comparison(vm)
        else { return [] }
        var copy = compared.copy
        let hasOtherDisks = copy == .unknown(hasSameDisks: false)
        otherDisks[vm.uuid] =
            hasOtherDisks ? OtherDisks(digest: domain.digest ?? "", disks: compared.disks) : nil
        // Remove the copy to make way for the start; the driver saves it first.
        if isStarting {
            let isBlocked = otherDisks[vm.uuid].map { vm.isBlocked(by: $0, on: seen.own, ownership) } == true
            return isBlocked ? [] : [.undefine(uuid: vm.uuid)]
        }
        // Keep the copy until the VM has a home, because the master may choose it.
        guard let home = vm.ownership.home?.host else { return [] }
        if copy == .recorded {
            store.recorded[vm.uuid] = domain.digest
            if store.tokens[vm.uuid] != nil { copy = .leftBehind }
        }
        // A forced start asks for the recorded definition; the home's copy may have left with the guest.
        let isForced = vm.desired.isOn && vm.preconditions.overrides?.trustsRecord == true
        var isLast = !isForced && seen.homeLacksDefinition(of: vm.uuid)
        if isLast {
            // The definition may have gone to a third host. A report that is read only now can be from
            // before that, so each host must say that it has looked since the loss.
            let since = missingSince[vm.uuid] ?? seen.now
            missingSince[vm.uuid] = since
            let thirdHosts = seen.liveset.subtracting([home, seen.own])
            let haveLooked = thirdHosts.allSatisfy {
                seen.reports[$0]?.homes?.sought.contains(vm.uuid) == true
            }
            isLast =
                (haveLooked || mutation.oldListCounts)
                && thirdHosts.isDisjoint(with: seen.unlistedHosts(since))
                && seen.reports.values.allSatisfy { $0.copy(of: vm) == nil }
        }
        return switch ownership.fate(of: copy, on: seen.own, isLast: isLast) {
        case .keep: []
        case .remove: [.undefine(uuid: vm.uuid)]
        case .adopt(let keepsCopy): [.adopt(uuid: vm.uuid, keepsCopy: keepsCopy)]
        }
    }

    private func isRecorded(_ domain: KnownDomain) -> Bool { store.recorded[domain.uuid] == domain.digest }

    /// Deals with a definition that is not, or no longer, one of the pool's.
    private mutating func departed(_ uuid: String, _ seen: Scene) -> [Chore] {
        guard store.tokens[uuid] != nil else { return [] }
        guard let domain = seen.domains[uuid] else { return [.letGo(uuid: uuid)] }
        guard let release = seen.record.released?.first(where: { $0.uuid == uuid }) else {
            if store.tokens[uuid] != HomeStore.spoiled { store.tokens[uuid] = HomeStore.orphaned }
            return []
        }
        if release.host != seen.own, !domain.isRunning, isRecorded(domain) { return [.undefine(uuid: uuid)] }
        let owesAutostart =
            release.host == seen.own && release.autostarts && domain.isDefined && !domain.autostarts
        return [owesAutostart ? .setAutostart(uuid: uuid, true) : .letGo(uuid: uuid)]
    }
}
