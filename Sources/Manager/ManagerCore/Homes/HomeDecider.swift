import ManagerAPI
import PoolModel

/// Decides which definitions this host's hypervisor keeps ([HOME-1]).
struct HomeDecider {
    /// What is known at one moment.
    struct Scene {
        var own: Int
        /// The pool record with all that hosts have reported since, and its VMs by UUID.
        var record: PoolRecord
        var vms: [String: VMEntry]
        /// The same without the reported definitions.
        var claimed: PoolRecord
        /// The UUIDs of the VMs whose home is this host.
        var ownVMs: Set<String>
        var domains: [String: KnownDomain]
        var guests: [RunningGuest]
        /// Those of the hosts whose managers work.
        var reports: [Int: AgentReport]
        /// High availability is off, so no master follows what happens.
        var isOff: Bool
        var isMember: Bool
        var now: MonotonicInstant
    }

    enum Chore: Equatable {
        /// Replace the stored definition by the recorded one.
        case define(uuid: String, token: String)
        case undefine(uuid: String)
        case setAutostart(uuid: String, Bool)
        /// The VM has left the pool for good.
        case letGo(uuid: String)
        /// Make this change of the pool record.
        case change(uuid: String, HomeChange.Kind, by: String)
    }

    var book = HomeBook()
    /// This run began without the book of the one before.
    var hasLostBook = false
    var mutation = Mutation()
    /// When somebody last undefined each VM, or migrated it away.
    var undefined: [String: MonotonicInstant] = [:]
    /// When each stray copy appeared, or each of this host's definitions vanished.
    private var oddSince: [String: MonotonicInstant] = [:]
    private var hasLooked = false

    /// How long a definition may come or go before this host acts; a migration by hand explains it by then.
    static let grace = TimeSpan.seconds(10)

    /// The token of this host's stay as the VM's home, or of the one that begins with its guest.
    static func token(of vm: VMEntry, on own: Int, guest: RunningGuest?) -> String? {
        if let home = vm.home, home.host == own { return home.token }
        return vm.startOrders.first { $0.host == own && $0.orderID == guest?.orderID }.map { Home($0).token }
    }

    /// Whether this host's stored definition of the VM is the current one.
    func isSettled(_ vm: VMEntry, on own: Int, guest: RunningGuest?) -> Bool {
        HomeDecider.token(of: vm, on: own, guest: guest).map { book.tokens[vm.id] == $0 } ?? false
    }

    /// `isRecorded` says whether the pool has a change of this host for certain.
    mutating func step(_ seen: Scene, isRecorded: (HomeChange) -> Bool) -> [Chore] {
        var (chores, odd) = ([Chore](), [String: MonotonicInstant]())
        let guests = Dictionary(seen.guests.map { ($0.id, $0) }) { first, _ in first }
        for uuid in seen.ownVMs.union(seen.domains.keys).union(book.tokens.keys).sorted() {
            guard let vm = seen.vms[uuid] else {
                if book.changes.allSatisfy({ $0.uuid != uuid || isRecorded($0) }) {
                    chores += departed(uuid, seen)
                }
                continue
            }
            let since = oddSince[uuid] ?? (hasLooked ? seen.now : .distantPast)
            let (due, isOdd) = tend(vm, guests[uuid], seen, isLate: since <= seen.now - HomeDecider.grace)
            if isOdd { odd[uuid] = since }
            chores += due
            if due.isEmpty, seen.domains[uuid]?.autostarts == true {
                let isNoted = vm.autostarts == true
                chores.append(
                    isNoted ? .setAutostart(uuid: uuid, false) : .change(uuid: uuid, .autostart, by: "")
                )
            }
        }
        (oddSince, hasLooked) = (odd, true)
        undefined = undefined.filter { seen.now - $0.value < HomeDecider.grace * 3 }
        return chores
    }

    private mutating func tend(_ vm: VMEntry, _ guest: RunningGuest?, _ seen: Scene, isLate: Bool)
        -> (chores: [Chore], isOdd: Bool)
    {
        let (uuid, domain) = (vm.id, seen.domains[vm.id])
        let isStarting = vm.startOrders.contains { $0.host == seen.own && !$0.isRunning } && !seen.isOff
        let isElsewhere = vm.startOrders.contains { $0.host != seen.own } && !seen.isOff
        guard let token = HomeDecider.token(of: vm, on: seen.own, guest: guest) else {
            return stray(vm, guest, seen, mustGo: isLate || isStarting || book.tokens[uuid] != nil)
        }
        // Without its book, a host still knows that it removes an old copy before it runs a VM.
        let ranHere =
            hasLostBook && book.tokens[uuid] == nil && vm.home?.host == seen.own
            && vm.startOrders.contains { $0.host == seen.own && $0.isRunning }
            && !hasLooked
        let isKept =
            token == Home.found && book.tokens[uuid] != HomeBook.spoiled || ranHere || mutation.staleCopyKept
        if isKept, domain?.isDefined == true { book.tokens[uuid] = token }
        if book.tokens[uuid] == token {
            guard domain?.isDefined != true else {
                let wasStarted =
                    seen.isOff && guest?.state == .running && guest?.orderID == nil && !vm.isWantedOn
                return (wasStarted ? [.change(uuid: uuid, .power(isOn: true), by: "")] : [], false)
            }
            if domain == nil {
                guard isLate, !isElsewhere, seen.reports.values.allSatisfy({ $0.guest(of: vm) == nil }) else {
                    return ([], true)
                }
                if undefined[uuid] != nil, seen.isOff || !vm.isWantedOn {
                    return ([.change(uuid: uuid, .release, by: "somebody who undefined it")], true)
                }
            }
            book.tokens[uuid] = HomeBook.spoiled
        }
        undefined[uuid] = nil
        if let guest {
            let isLeaving =
                isElsewhere
                && vm.startOrders.contains { $0.arrival?.of == guest.orderID && $0.host != seen.own }
            let isSteady = !isLeaving && (guest.state == .running || guest.state == .paused)
            return (isSteady ? [.define(uuid: uuid, token: token)] : [], false)
        }
        // A start takes the recorded definition, and must not inherit from an old one.
        if isStarting { return (domain == nil ? [] : [.undefine(uuid: uuid)], false) }
        return (isElsewhere ? [] : [.define(uuid: uuid, token: token)], false)
    }

    /// Deals with what the hypervisor has of a VM whose home is another host.
    private mutating func stray(_ vm: VMEntry, _ guest: RunningGuest?, _ seen: Scene, mustGo: Bool)
        -> (chores: [Chore], isOdd: Bool)
    {
        guard let domain = seen.domains[vm.id] else {
            book.tokens[vm.id] = nil
            return ([], false)
        }
        if let home = vm.home {
            let report = seen.reports[home.host]
            let hasArrived =
                domain.isRunning
                ? (seen.isOff || !seen.isMember && vm.startOrders.isEmpty) && guest?.state == .running
                    && report?.guest(of: vm) == nil
                : (seen.isOff || vm.startOrders.isEmpty) && report?.homes?.missing.contains(vm.id) == true
            if hasArrived, let text = seen.record.definition(of: vm) {
                let definition = NewDefinition(
                    text: text,
                    basedOn: seen.claimed.vm(vm.name)?.definitionHash,
                    needs: vm.needs
                )
                return ([.change(uuid: vm.id, .arrival(from: home, definition), by: "")], false)
            }
        }
        // Until the VM has a home or a start, this copy may be the one that the master chooses.
        let isChosen = vm.home != nil || vm.startOrders.contains { $0.host == seen.own }
        guard !domain.isRunning, isChosen, !mutation.staleCopyKept else { return ([], false) }
        return (mustGo ? [.undefine(uuid: vm.id)] : [], true)
    }

    /// Deals with a definition that is not, or no longer, one of the pool's.
    private mutating func departed(_ uuid: String, _ seen: Scene) -> [Chore] {
        guard book.tokens[uuid] != nil else { return [] }
        guard let domain = seen.domains[uuid] else { return [.letGo(uuid: uuid)] }
        guard let release = seen.record.released?.first(where: { $0.uuid == uuid }) else {
            if book.tokens[uuid] != HomeBook.spoiled { book.tokens[uuid] = HomeBook.orphaned }
            return []
        }
        if release.host != seen.own, !domain.isRunning { return [.undefine(uuid: uuid)] }
        let owesAutostart =
            release.host == seen.own && release.autostarts && domain.isDefined && !domain.autostarts
        return [owesAutostart ? .setAutostart(uuid: uuid, true) : .letGo(uuid: uuid)]
    }
}
