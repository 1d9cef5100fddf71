package import PoolModel

/// What a driver offers in addition if its hypervisor keeps definitions, which operators edit and start.
///
/// Calls name a VM by its UUID. None waits for the hypervisor; the caller repeats them until `domains` shows
/// the effect. The thread that owns the driver makes all of them.
package protocol DefinitionStore: AnyObject {
    /// Every VM that the hypervisor runs or has defined, by UUID; nil while it does not answer.
    var domains: [String: KnownDomain]? { get }

    /// While this and `guests()` stay the same, so do `domains` and each `definition`; nil promises nothing.
    var revision: Int64? { get }

    /// Whether `domains` and `guests()` show all that existed at `instant`. If not, the driver asks again.
    func hasListed(since instant: MonotonicInstant) -> Bool

    /// The definition for the pool record, always with its text; nil while this host does not know it.
    func definition(_ query: DefinitionQuery) -> LiveDefinition?

    /// Replaces what the hypervisor has stored of a VM, after it has saved that.
    ///
    /// A guest keeps running. The call throws `preparing` until `domains` shows the result. `token` tells
    /// one such request from the next. `onlyHistory` just adds the snapshots and checkpoints that it lacks.
    func define(_ vm: TrackedVM, token: String, onlyHistory: Bool) throws(HypervisorError)

    /// Whether the last emulator of a domain, which is gone, has or may have migrated away.
    ///
    /// It ran at or after `since`, in seconds since 1970. A reboot since then explains its end unless a
    /// migration is on record.
    func mayHaveLeft(_ uuid: String, named name: String, since: Int64, isThisBoot: Bool) -> Bool

    /// Saves a definition that no hypervisor has, for the operator; false if that has failed.
    func save(_ vm: TrackedVM) -> Bool

    /// Saves and removes the definition of a VM that does not run here. Its disks and firmware state stay.
    func undefine(_ uuid: String)

    /// Sets whether the hypervisor starts the VM when the host boots.
    func setAutostart(_ uuid: String, _ isOn: Bool)

    /// Starts a defined VM as an operator would, so that the hook decides; false if it must be asked again.
    func startByHand(_ uuid: String) -> Bool

    /// Forgets the start order of a guest, which keeps running.
    func disown(_ uuid: String)

    /// Names the VMs and disks that the hook must refuse if no manager answers, also after a boot.
    func guardStarts(of uuids: Set<String>, disks: GuardedDisks)

    /// What has happened since the last call.
    func takeNews() -> [StoreNews]

    /// Watches the hypervisors of other hosts at these addresses, and no others.
    ///
    /// Those in `polling` are also asked for changes that send no event.
    func watchPeers(_ addresses: Set<String>, polling: Set<String>)

    /// The definition that a guest of a watched host needs at its next start.
    ///
    /// It is nil unless this host has seen the guest after `guest.reportedAt`.
    func liveDefinition(of guest: PeerGuest, recorded: String) -> LiveDefinition?
}

/// A VM as one host's hypervisor knows it.
package struct KnownDomain: Codable, Hashable, Sendable {
    package var name: String
    package var uuid: String
    /// The most memory that it may take, in MiB.
    package var memoryMiB: Int
    /// It has an emulator, which may be paused.
    package var isRunning = false
    /// The hypervisor keeps a definition of it.
    package var isDefined = true
    /// The hypervisor starts it when the host boots.
    package var autostarts = false
    /// This host was its home in an earlier pool record.
    package var wasHome: Bool?
    /// Changes with its stored definition; nil without one, and in reports.
    package var digest: String?

    package init(name: String, uuid: String, memoryMiB: Int) {
        self.name = name
        self.uuid = uuid
        self.memoryMiB = memoryMiB
    }
}

/// Asks a `DefinitionStore` for the present definition of a VM.
package struct DefinitionQuery: Hashable, Sendable {
    package var uuid: String
    /// The newest definition that the caller has; empty for none.
    package var former: String
    /// The hypervisor's stored definition is the current one.
    ///
    /// Otherwise only a running guest counts.
    package var isHome: Bool
    /// A guest that has ended is to be restarted, with the devices that were plugged into it.
    package var isWantedOn: Bool
    /// The snapshots and checkpoints are those of `former`, because the hypervisor may lack them.
    package var keepsHistory = false

    package init(uuid: String, former: String, isHome: Bool, isWantedOn: Bool) {
        self.uuid = uuid
        self.former = former
        self.isHome = isHome
        self.isWantedOn = isWantedOn
    }
}

/// An event in a `DefinitionStore`.
package enum StoreNews: Hashable, Sendable {
    /// Sentences for the log.
    case notice(String)
    case warning(String)
    /// A definition was stored or removed, by whomever.
    case defined(uuid: String)
    case undefined(uuid: String)
    /// An operator has stopped or saved the guest, or it has shut itself down.
    case stopped(uuid: String, isByOperator: Bool)
    /// These checkpoints were dropped, because their bitmaps are lost.
    case lostCheckpoints(uuid: String, names: [String])
}

/// An emulator that the hypervisor is about to begin.
package struct StartAttempt: Codable, Hashable, Sendable {
    package var definition: String
    /// It receives a migration.
    package var isIncoming: Bool
    /// The operator has run `vm allow-start`.
    package var isAllowed: Bool

    package init(definition: String, isIncoming: Bool, isAllowed: Bool) {
        self.definition = definition
        self.isIncoming = isIncoming
        self.isAllowed = isAllowed
    }
}
