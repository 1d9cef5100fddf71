/// What happens to a VM whose host was lost: the operator's `ha-restart-priority`.
package enum RestartPriority: String, Codable, Sendable, CaseIterable {
    /// Protected: it is restarted before all others and retried until it runs.
    case restart
    /// Restarted if the protected VMs leave enough memory.
    case bestEffort = "best-effort"
    /// Not restarted.
    case unprotected = ""

    /// The text shown to operators.
    package var label: String { self == .unprotected ? "not protected" : rawValue }
}

/// What happens when a protected VM's guest shuts itself down.
package enum GuestShutdownRule: String, Codable, Sendable, CaseIterable {
    /// It is started again.
    case restart
    /// It stays off until an operator starts it.
    case stayOff = "stay-off"
}

/// A VM to register with the pool.
package struct Registration: Codable, Hashable, Sendable {
    package var name: String
    /// The memory it takes, in MiB.
    package var memoryMiB: Int
    /// The definition, in the driver's format.
    package var definition: String
    /// What happens when its host is lost.
    package var priority = RestartPriority.unprotected
    /// The restart group.
    package var order = 0
    /// How long the next restart group waits after this VM runs, in seconds.
    package var startDelaySeconds = 0
    /// Where it should run first; nil for the emptiest host.
    package var host: Int?
    /// Start it at once.
    package var isStarted = true
    /// What happens when its guest shuts itself down; nil: it is started again.
    package var onGuestShutdown: GuestShutdownRule?
    /// VMs of one group are kept on different hosts where that is possible.
    package var antiAffinityGroup: String?
    /// The row of the preferred host.
    package var affinity: Int?
    /// Why it cannot run on another host; nil when it can.
    package var migrationBlocker: String?
    /// What it needs besides memory, according to the driver of the host that receives the request.
    package var needs: GuestNeeds?
    package var policy: VMPolicy?
    /// From a backup: the newest serial of each firmware file.
    package var firmwareSerials: [String: Int]?
    /// From a backup: why it must not start without the operator's word.
    package var doubt: String?

    /// A VM with the defaults for everything that is a choice.
    package init(name: String, memoryMiB: Int, definition: String) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.definition = definition
    }
}

/// Changes of a VM's settings; nil leaves one as it is.
package struct VMSettingsChange: Codable, Hashable, Sendable {
    package var name: String
    /// What happens when its host is lost.
    package var priority: RestartPriority?
    /// The restart group.
    package var order: Int?
    /// How long the next restart group waits after this VM runs, in seconds.
    package var startDelaySeconds: Int?
    /// The memory it takes, in MiB, from its next start on.
    package var memoryMiB: Int?
    /// What happens when its guest shuts itself down.
    package var onGuestShutdown: GuestShutdownRule?
    /// VMs of one group are kept apart; empty for no group.
    package var antiAffinityGroup: String?
    /// The row of the preferred host; below zero for none.
    package var affinity: Int?
    /// Whether it can run on any host.
    package var isAgile: Bool?
    package var policy: VMPolicy?
    package var newName: String?
    package var definition: NewDefinition?
    /// Aborts its migration.
    package var cancelsMove: Bool?

    /// No change.
    package init(name: String) { self.name = name }
}

/// A definition that replaces the recorded one.
package struct NewDefinition: Codable, Hashable, Sendable {
    package var text: String
    /// The hash of the definition that it was made from.
    ///
    /// It is refused if the record has another by then.
    package var basedOn: String?
    /// Filled in by the driver.
    package var needs: GuestNeeds?

    package init(text: String, basedOn: String?, needs: GuestNeeds? = nil) {
        (self.text, self.basedOn, self.needs) = (text, basedOn, needs)
    }
}
