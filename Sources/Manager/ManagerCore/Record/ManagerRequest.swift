package import ManagerAPI

/// What an operator asks of the pool's record, through the manager of any host.
package struct ManagerRequest: Codable, Hashable, Sendable {
    /// What is asked.
    package enum Kind: Codable, Hashable, Sendable {
        /// Put a VM under the pool's management.
        case register(Registration)
        /// Change its settings.
        case set(VMSettingsChange)
        /// Start it, optionally on a given host.
        case start(name: String, host: Int?, overrides: StartOverrides? = nil)
        /// Stop it; `isForced` skips the guest's shutdown.
        case stop(name: String, isForced: Bool)
        /// Forget it; it must be off.
        case remove(name: String)
        /// Move it while it runs; to the best place unless the operator names one.
        case move(name: String, host: Int?)
        /// Change the pool's settings.
        case pool(PoolSettingsChange)
        /// Take a host into maintenance, or end that.
        case maintenance(MaintenanceRequest)
        /// Import VMs and settings from a backup.
        case restore(PoolBackup)
    }
    /// Unique: host, run of its manager, count.
    package var id: String
    /// Who asks, for the ledger.
    package var by: String
    /// The requested operation.
    package var kind: Kind

    package init(id: String, by: String, kind: Kind) {
        self.id = id
        self.by = by
        self.kind = kind
    }

    /// The VM concerned, or "(pool)" if there is none.
    package var vm: String {
        switch kind {
        case .register(let registration): registration.name
        case .set(let settings): settings.name
        case .start(let name, _, _): name
        case .stop(let name, _): name
        case .remove(let name): name
        case .move(let name, _): name
        case .pool(let request) where request.drill != nil: "(drill)"
        case .pool, .maintenance, .restore: "(pool)"
        }
    }

    /// The VM that must already exist; nil if the request needs none.
    var presupposed: String? {
        switch kind {
        case .set, .start, .stop, .remove, .move: vm
        case .register, .pool, .maintenance, .restore: nil
        }
    }
}

/// A host's maintenance, begun or ended.
package struct MaintenanceRequest: Codable, Hashable, Sendable {
    /// The host's row.
    package var host: Int
    /// True begins maintenance; false ends it.
    package var isOn: Bool
    /// When maintenance ends, migrate the evacuated VMs back.
    package var movesBack = false
    /// For a shutdown: the boot that ends.
    package var endingBoot: String?
    /// Only notes that the host is switched off.
    package var confirmsOff: Bool?

    /// Creates a request for `host`.
    package init(host: Int, isOn: Bool) {
        self.host = host
        self.isOn = isOn
    }
}

/// The master's answer to a request.
package struct ManagerAnswer: Codable, Hashable, Sendable {
    package var id: String
    /// Whether it was carried out, or is being.
    package var isAccepted: Bool
    /// What happens now, or why not.
    package var text: String
    /// Refused because there is no VM of that name; nil for false, and from masters that do not report it.
    package var isUnknownVM: Bool?

    package init(id: String, isAccepted: Bool, text: String) {
        self.id = id
        self.isAccepted = isAccepted
        self.text = text
    }
}
