package import AdminProtocol
import HypervisorAPI

/// What an operator asks of the pool's record, through the manager of any host.
package struct ManagerRequest: Codable, Hashable, Sendable {
    /// What is asked.
    package enum Kind: Codable, Hashable, Sendable {
        /// Put a VM under the pool's care.
        case register(Registration)
        /// Change its settings.
        case set(VMSettingsChange)
        /// It ought to run; where, if the operator says.
        case start(name: String, host: Int?)
        /// It ought to be off; `isForced`: without asking the guest.
        case stop(name: String, isForced: Bool)
        /// Forget it; it must be off.
        case remove(name: String)
        /// Move it while it runs; to the best place unless the operator names one.
        case move(name: String, host: Int?)
        /// Change how the pool as a whole restarts.
        case pool(PoolSettingsChange)
        /// Take a host into maintenance, or end that.
        case maintenance(MaintenanceRequest)
        /// Bring in VMs and settings from a backup.
        case restore(PoolBackup)
    }
    /// Unique: host, run of its manager, count.
    package var id: String
    /// Who asks, for the ledger.
    package var by: String
    /// What.
    package var kind: Kind

    /// The request with these fields.
    package init(id: String, by: String, kind: Kind) {
        self.id = id
        self.by = by
        self.kind = kind
    }

    /// The VM that it is about; a word for the pool where it is about none.
    package var vm: String {
        switch kind {
        case .register(let registration): registration.name
        case .set(let settings): settings.name
        case .start(let name, _): name
        case .stop(let name, _): name
        case .remove(let name): name
        case .move(let name, _): name
        case .pool, .maintenance, .restore: "(pool)"
        }
    }

    /// The VM that has to be there already; nil where the request presupposes none.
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
    /// Begin it, or end it.
    package var isOn: Bool
    /// Ending: what was moved away comes back.
    package var movesBack = false

    /// The wish for `host`.
    package init(host: Int, isOn: Bool) {
        self.host = host
        self.isOn = isOn
    }
}

/// What the master made of a request.
package struct RequestAnswer: Codable, Hashable, Sendable {
    /// The request.
    package var id: String
    /// Whether it was carried out, or is being.
    package var isAccepted: Bool
    /// What happens now, or why not.
    package var text: String
    /// Refused because there is no VM of that name; nil for false, and from masters that do not tell.
    package var isUnknownVM: Bool?

    /// The answer with these fields.
    package init(id: String, isAccepted: Bool, text: String) {
        self.id = id
        self.isAccepted = isAccepted
        self.text = text
    }
}
