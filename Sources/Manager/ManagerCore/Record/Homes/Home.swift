import DaemonAPI
package import ManagerAPI

/// The one host whose hypervisor keeps a VM's definition ([OWN-1]).
///
/// It is part of the VM's `VMEntry`, so the master writes it. A VM gets its first home when it is protected,
/// and the home then moves to wherever the VM runs. A host announces a move by hand in a `HomeChange`, which
/// all hosts count before a master has applied it.
///
/// A VM has at most one home. A definition on any other host is a stale copy, which `HomeDecider` removes and
/// `StartGuard` does not let start.
package struct Home: Codable, Hashable, Sendable {
    /// The host's row.
    package var host: Int
    /// Identifies this period in which the host is the VM's home.
    ///
    /// A host trusts its stored definition only if it was made for the same token.
    package var token: String

    /// The token of a home whose stored definition was there before the VM joined the pool.
    static let found = "found"
}

/// What a host has decided about one of its own VMs ([OWN-1]).
///
/// The change stands in the host's report until a master has taken it. Every host counts the change before
/// that, so it takes effect without a master.
package struct HomeChange: Codable, Hashable, Sendable {
    package indirect enum Kind: Codable, Hashable, Sendable {
        /// The VM joins the pool.
        case protect(Registration)
        /// The VM leaves the pool.
        case release
        /// Somebody has moved the VM here from this home, with this definition.
        case arrival(from: Home, NewDefinition, sources: Sources)
        /// The VM has left this host without a known end; `wasArriving` if the host has never seen it run.
        case departure(wasArriving: Bool)
        /// Somebody has started or stopped the VM while no master followed.
        case power(isOn: Bool)
        /// The host has switched the VM's autostart off.
        case autostart
        /// The host has dropped these checkpoints.
        case lostCheckpoints([String])
    }

    /// What a host knew when a VM arrived there.
    package struct Sources: Codable, Hashable, Sendable {
        /// The host's own boot, during which its claim has excluded every other start.
        var boot: String
        var seen: RecordVersion
        /// As in `Handovers`.
        var beats: [Int: UInt64]
        /// Set unless a running guest has migrated to the host.
        var isCold: Bool?
    }

    /// Higher than the number of every change that the host had seen.
    package var number: UInt64
    package var uuid: String
    package var kind: Kind
    /// Who asked, for the history.
    package var by: String

    func home(_ host: Int) -> Home { Home(host: host, token: "\(host)-\(number)") }
}

/// A VM that has left the pool, for hosts that learn of it late.
package struct ReleasedVM: Codable, Hashable, Sendable {
    package var uuid: String
    /// The host that keeps the VM's definition.
    package var host: Int
    package var autostarts: Bool
    /// The disks that the VM had left; they count again if the VM is protected again ([OWN-5]).
    package var diskTrail: DiskTrail?
    package var holds: [Hold]?

    /// How many released VMs the pool record remembers, and how many of them with their disks.
    static let limit = 256
    static let diskLimit = 16
}

/// What a host reports about stored definitions.
package struct HomeReport: Codable, Hashable, Sendable {
    /// The changes that the pool record does not have yet, oldest first.
    package var changes: [HomeChange] = []
    /// The hypervisor's domains, except the VMs whose home is this host; nil until the hypervisor answers.
    package var others: [KnownDomain]?
    /// The UUIDs of the host's VMs that its hypervisor no longer has.
    package var missing: [String] = []
    /// The UUIDs that other hosts had reported as `missing` before this host made the list in `others`.
    var sought: [String] = []
    /// The UUIDs of the host's VMs that it has yet to define.
    package var unsettled: [String] = []
    /// By UUID: this host's stopped copies of other hosts' VMs that write other disks than the recorded
    /// definitions.
    var otherDisks: [String: OtherDisks]?
    /// Nil if the host has none.
    package var claims: [Claim]?
    /// Nil if a death certificate of the host would cover its guests.
    var mode: Mode?
    /// By UUID: why the host cannot define a VM.
    package var errors: [String: String] = [:]
    /// The number of the newest change, by any host, whose VM this host has checked.
    package var checkedChange: UInt64 = 0

    enum Mode: String, Codable, Sendable {
        /// High availability is off, so the host carries out no order.
        case off
        /// The host is no member, as in maintenance.
        case outside
    }

    package init() {}
}

/// A definition that may be newer than the recorded one ([OWN-4]).
struct OtherDisks: Codable, Hashable, Sendable {
    /// As in `KnownDomain`.
    var digest: String
    /// The disks that the definition writes, sorted.
    var disks: [String]
}

/// What a host keeps about its VMs across its boots.
package struct HomeStore: Codable, Hashable, Sendable {
    /// By UUID: the `Home.token` for which the stored definition was made.
    var tokens: [String: String] = [:]
    var changes: [HomeChange] = []
    /// The VMs outside the pool that are not new; nil before the first look.
    var known: Set<String>?
    /// The last boot in which the host has dealt with autostart.
    var boot: String?
    var claims = Claims()
    /// By UUID: the `KnownDomain.digest` of the last stored definition that the pool record was seen to have.
    var recorded: [String: String] = [:]
    /// By UUID: the `KnownDomain.digest` of each stopped copy of a VM whose home is another host.
    var strays: [String: String] = [:]
    /// The VMs whose snapshots and checkpoints a migration has left only in the pool record.
    var lacksHistory: Set<String> = []

    /// The UUIDs of the guests that run here in `boot` and that no failover would restart.
    var unprotected: Set<String>?

    /// The token of a definition that must be made again.
    static let spoiled = "spoiled"
    /// The token of a definition whose VM is missing from the pool record, as it is before an import.
    static let orphaned = "orphaned"
}

extension HomeStore {
    mutating func forget(_ uuid: String) {
        tokens[uuid] = nil
        recorded[uuid] = nil
        strays[uuid] = nil
        lacksHistory.remove(uuid)
    }
}

extension ManagerReport {
    var homes: HomeReport? { hypervisor?.homes }

    /// Whether the host has admitted a migration of the VM by hand, and has not seen the outcome.
    func isReceiving(_ vm: VMEntry) -> Bool {
        homes?.claims?.contains { $0.uuid == vm.uuid && $0.isArriving && !$0.isForColdMove } == true
    }

    /// The reporting host's stored definition of a VM whose home it is not.
    func copy(of vm: VMEntry) -> KnownDomain? { homes?.others?.first { $0.uuid == vm.uuid && $0.isDefined } }
}

extension PoolRecord {
    func hasTaken(_ change: HomeChange, of host: Int) -> Bool { change.number <= takenChanges?[host] ?? 0 }

    /// Remembers where the definition of a VM stays when it leaves the pool.
    mutating func recordRelease(of vm: VMEntry) {
        guard let home = vm.ownership.home else { return }
        var entry = ReleasedVM(
            uuid: vm.uuid,
            host: home.host,
            autostarts: vm.ownership.autostarts == true && vm.preconditions.holds.isEmpty
        )
        if vm.storage.trail?.left.isEmpty == false { entry.diskTrail = vm.storage.trail }
        let holds = vm.preconditions.holds.filter { !$0.candidates.isEmpty }
        if !holds.isEmpty { entry.holds = holds }
        var all = Array(((released ?? []).filter { $0.uuid != vm.uuid } + [entry]).suffix(ReleasedVM.limit))
        let withDisks = all.indices.filter { all[$0].diskTrail != nil || all[$0].holds != nil }
        for index in withDisks.dropLast(ReleasedVM.diskLimit) {
            all[index].diskTrail = nil
            all[index].holds = nil
        }
        released = all
    }
}
