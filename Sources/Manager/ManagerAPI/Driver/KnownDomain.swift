/// A VM as one host's hypervisor knows it.
package struct KnownDomain: Codable, Hashable, Sendable {
    package var name: String
    package var uuid: String
    /// The most memory that the domain may take, in MiB.
    package var memoryMiB: Int
    /// The domain has an emulator, which may be paused.
    package var isRunning = false
    /// The hypervisor keeps a definition of the domain.
    package var isDefined = true
    /// The hypervisor starts the domain when the host boots.
    package var autostarts = false
    /// This host was the domain's home in an earlier pool record.
    package var wasHome: Bool?
    /// Changes with the domain's stored definition; nil without one, and in reports.
    package var digest: String?

    package init(name: String, uuid: String, memoryMiB: Int) {
        self.name = name
        self.uuid = uuid
        self.memoryMiB = memoryMiB
    }
}

/// Asks the driver for the present definition of a VM.
package struct DefinitionQuery: Hashable, Sendable {
    package var uuid: String
    /// The newest definition that the caller has; empty for none.
    package var former: String
    /// The hypervisor's stored definition is the current one.
    ///
    /// Otherwise only a running guest counts.
    package var isHome: Bool
    /// A guest that has ended is to be restarted, with the devices that were plugged into it.
    package var isDesiredOn: Bool
    /// The snapshots and checkpoints are those of `former`, because the hypervisor may lack them.
    package var keepsHistory = false

    package init(uuid: String, former: String, isHome: Bool, isDesiredOn: Bool) {
        self.uuid = uuid
        self.former = former
        self.isHome = isHome
        self.isDesiredOn = isDesiredOn
    }
}

/// An event among the hypervisor's domains.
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
    /// The emulator receives a migration.
    package var isIncoming: Bool
    /// The operator has run `vm allow-start`.
    package var isAllowed: Bool

    package init(definition: String, isIncoming: Bool, isAllowed: Bool) {
        self.definition = definition
        self.isIncoming = isIncoming
        self.isAllowed = isAllowed
    }
}
