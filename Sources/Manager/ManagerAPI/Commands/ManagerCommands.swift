package import DaemonAPI

// The commands of `<run-directory>/manager.sock`; same framing as the daemon's socket.

/// The outcome of an operator's request so far.
package struct RequestStatus: Codable, Sendable, Equatable {
    /// The current state.
    package enum State: String, Codable, Sendable, CaseIterable {
        /// The master has accepted it and stored that in the pool record, or no host is awaited any more.
        case accepted
        /// It waits for an answer; ask again with `vm-request`.
        case pending
    }
    /// The request's name, for `vm-request`.
    package var id: String
    /// The current state.
    package var state: State
    /// What happens now, or what it waits for.
    package var message: String
    /// For a request to hosts: what each has answered so far, by name.
    package var answers: [String: HostAnswer]?

    package init(id: String, state: State, message: String) {
        self.id = id
        self.state = state
        self.message = message
    }
}

/// `vm-request`: the outcome of a request that was still pending.
///
/// A refusal comes as an error.
package struct VMRequestCommand: AdminQuestion {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "vm-request"
    /// The request's name, `request` on the wire.
    package var id: String

    // `id` on the wire is the call's own number.
    private enum CodingKeys: String, CodingKey { case id = "request" }

    /// Asks for the request of this name.
    package init(id: String) { self.id = id }
}

/// `vm-register`: put a VM under the pool's management.
package struct VMRegisterCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "vm-register"
    /// The VM's name. (`name` is the command's own.)
    package var vm: String
    package var spec: VMSpec
    /// Process driver: the program and its arguments, `program` on the wire.
    ///
    /// Give this or `definition`.
    package var command: [String]?
    /// The definition, in the driver's format.
    package var definition: String?
    /// The host to run it on first, by name.
    package var host: String?
    /// False: it is registered and stays off.
    package var start: Bool?

    /// The operator, for the ledger.
    package var by: String?

    // `command` on the wire is the request's own word.
    private enum CodingKeys: String, CodingKey {
        case vm, spec, definition, host, start, by
        case command = "program"
    }

    package init(vm: String, spec: VMSpec) {
        self.vm = vm
        self.spec = spec
    }
}

/// `vm-set`: change settings of a VM; what is left out stays as it is.
package struct VMSetCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "vm-set"
    package var change: VMSettingsChange
    /// The operator, for the ledger.
    package var by: String?

    package init(_ change: VMSettingsChange) { self.change = change }
}

/// `vm-start`: a VM should run.
package struct VMStartCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "vm-start"
    /// The VM's name.
    package var vm: String
    /// The host to run it on, by name; nil for the emptiest.
    package var host: String?
    package var overrides: StartOverrides?
    /// The operator, for the ledger.
    package var by: String?

    /// Asks for the VM of this name to be started.
    package init(vm: String) { self.vm = vm }
}

/// `vm-stop`: a VM is stopped and stays off.
package struct VMStopCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "vm-stop"
    /// The VM's name.
    package var vm: String
    /// Stop the VM without a guest shutdown.
    package var force: Bool?
    /// The operator, for the ledger.
    package var by: String?

    /// Asks for the VM of this name to be stopped.
    package init(vm: String) { self.vm = vm }
}

/// `vm-remove`: the pool forgets a VM that is off.
package struct VMRemoveCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "vm-remove"
    /// The VM's name.
    package var vm: String
    /// The operator, for the ledger.
    package var by: String?

    /// Asks for the VM of this name to be removed.
    package init(vm: String) { self.vm = vm }
}

/// `vm-list`: every VM of the pool.
package struct VMListCommand: AdminQuestion {
    /// The VMs, and how fresh that is.
    package typealias Reply = VMListReport
    package static let name = "vm-list"
    /// Asks for the list.
    package init() {}
}

/// `vm-why`: why a VM is where it is, or why it does not run.
package struct VMWhyCommand: AdminQuestion {
    /// The explanation.
    package typealias Reply = VMWhyReport
    package static let name = "vm-why"
    /// The VM's name.
    package var vm: String
    /// Asks about the VM of this name.
    package init(vm: String) { self.vm = vm }
}

/// `host-why`: what a host runs, may be running, or ran when it was lost, and the outcome of that.
package struct HostWhyCommand: AdminQuestion {
    /// The report on the host's VMs.
    package typealias Reply = HostWhyReport
    package static let name = "host-why"
    /// The host, by its name in the host table.
    package var host: String
    /// Asks about the host of this name.
    package init(host: String) { self.host = host }
}

/// `ledger`: the newest lines of the restart ledger, oldest first.
package struct LedgerCommand: AdminQuestion {
    /// The lines.
    package typealias Reply = LedgerReport
    package static let name = "ledger"
    /// Only lines about this VM.
    package var vm: String?
    /// Only lines with a higher number; 0 for all that are kept.
    package var since: UInt64?
    /// Asks for all lines.
    package init() {}
}

/// `manager-status`: the state of this host's manager.
package struct ManagerStatusCommand: AdminQuestion {
    /// The status report.
    package typealias Reply = ManagerStatusReport
    package static let name = "manager-status"
    package init() {}
}

extension AdminErrorCode {
    /// The master refused the request; the message says why.
    package static let refusedByMaster = AdminErrorCode(rawValue: "refused-by-master")
    /// No VM of that name.
    package static let unknownVM = AdminErrorCode(rawValue: "unknown-vm")
    /// No request of that name on this host.
    package static let unknownRequest = AdminErrorCode(rawValue: "unknown-request")
}
