package import DaemonAPI

/// `pool-check`: which hosts could start which VMs.
package struct PoolCheckCommand: AdminQuestion {
    package typealias Reply = PoolCheckReport
    package static let name = "pool-check"
    /// Only this VM; nil for all.
    package var vm: String?

    package init(vm: String?) { self.vm = vm }
}

package struct PoolCheckReport: Codable, Sendable, Equatable {
    package var checkedCount = 0
    package var findings: [Condition] = []
    /// By host: why it cannot start the VM; empty unless the question was about one VM.
    package var obstacles: [String: String] = [:]
    /// By VM: the parts that no host has checked.
    package var notChecked: [String: [String]]?
    /// A suggested `guest-state-directory`, beside a VM's disk; nil if the setting is made or not needed.
    package var stateDirectory: String?
    /// `guest-state-directory` is set, but a host has not found the newest copy of a VM's state there yet.
    package var awaitsCopies = false
    /// The VMs that no host can start.
    package var unstartable: [String] = []
    /// The VMs that no host but their home can start.
    package var bound: [String]?

    /// The hosts that have not checked the newest definitions.
    package var unanswered: [String] = []
    /// By host.
    package var versions: [String: HypervisorVersions]?
    package var emulators: [String: EmulatorSetup]?

    package init() {}
}

/// What one host is asked to do about some of its VMs.
package struct ProtectionRequest: Codable, Hashable, Sendable {
    package var host: String
    package var uuids: [String]
    /// The settings with which the VMs join the pool; nil releases the VMs.
    package var spec: VMSpec?
    /// The operator has named this host as the one with the VMs' newest definitions.
    package var isChosen = false

    package init(host: String, uuids: [String], spec: VMSpec?) {
        self.host = host
        self.uuids = uuids
        self.spec = spec
    }
}

/// `vm-admit`: the libvirt hook asks whether this host may start a VM; a refusal comes as an error.
package struct VMAdmitCommand: AdminCommand {
    package typealias Reply = RequestStatus
    package static let name = "vm-admit"
    package var uuid: String
    package var attempt: StartAttempt

    package init(uuid: String, _ attempt: StartAttempt) {
        self.uuid = uuid
        self.attempt = attempt
    }
}
