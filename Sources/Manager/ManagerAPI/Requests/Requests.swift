package import DaemonAPI
package import PoolModel

extension AnyRequest {
    /// Every type of request, by the nested keys below which it stands in JSON.
    ///
    /// The keys of a request to hosts begin with `task`, so that an older version knows who must refuse it.
    static let types: [String: any Request.Type] = [
        "cancelDiskMove": CancelDiskMoveRequest.self,
        "cancelMigration": CancelMigrationRequest.self,
        "cancelSequence": CancelSequenceRequest.self,
        "chooseCopy": ChooseCopyRequest.self,
        "confirmOff": ConfirmOffRequest.self,
        "growMirror": GrowMirrorRequest.self,
        "history": HistoryRequest.self,
        "maintenance": MaintenanceRequest.self,
        "move": MigrateRequest.self,
        "moveDisks": MoveDisksRequest.self,
        "poolSettings": PoolSettingsChange.self,
        "poolShutdown": PoolShutdownRequest.self,
        "register": Registration.self,
        "remove": RemoveRequest.self,
        "removeMirror": RemoveMirrorRequest.self,
        "restart": RestartRequest.self,
        "restore": PoolBackup.self,
        "sequence": SequenceRequest.self,
        "set": VMSettingsChange.self,
        "start": StartRequest.self,
        "stop": StopRequest.self,
        "task/audit": AuditRequest.self,
        "task/order": HostOrderRequest.self,
        "task/protection": ProtectionRequest.self,
        "task/testVM": TestVMRequest.self,
        "task/testAgents": TestAgentsRequest.self,
        "task/verifyAgents": VerifyAgentsRequest.self,
    ]
}

// MARK: Requests to the master

extension Registration: Request {}
extension VMSettingsChange: Request {}
extension PoolSettingsChange: Request {}
extension PoolBackup: Request {}

/// Puts a command into the history that a daemon carries out without the master; it changes nothing else.
package struct HistoryRequest: Request {
    /// What was asked, such as "fence lab2".
    package var command: String

    package init(_ command: String) { self.command = command }
}

package struct StartRequest: Request {
    package var name: String
    /// The row of the host to start on; nil lets the master choose.
    package var host: Int?
    package var overrides: StartOverrides?

    package init(name: String, host: Int? = nil, overrides: StartOverrides? = nil) {
        self.name = name
        self.host = host
        self.overrides = overrides
    }
}

/// Stops a VM, which then stays off.
package struct StopRequest: Request {
    package var name: String
    /// The guest is not asked to shut down.
    package var isForced: Bool

    package init(name: String, isForced: Bool = false) {
        self.name = name
        self.isForced = isForced
    }
}

/// Shuts a running VM down, and starts it again.
package struct RestartRequest: Request {
    package var name: String
    /// The `VMReport.orderID` of the run that is to end, so that a late request cannot end a later one.
    package var orderID: String?
    /// The guest gets no time to shut down.
    package var isForced: Bool

    package init(name: String, orderID: String?, isForced: Bool = false) {
        self.name = name
        self.orderID = orderID
        self.isForced = isForced
    }
}

/// Takes a VM that is off out of the pool.
package struct RemoveRequest: Request {
    package var name: String

    package init(name: String) { self.name = name }
}

/// Migrates a running VM, or gives a stopped one another home.
package struct MigrateRequest: Request {
    package var name: String
    /// The destination's row; nil lets the master choose.
    package var host: Int?
    /// The name of the host that runs the VM now; only the progress depends on it.
    package var source: String?

    package init(name: String, host: Int? = nil, source: String? = nil) {
        self.name = name
        self.host = host
        self.source = source
    }
}

package struct CancelMigrationRequest: Request {
    package var name: String

    package init(name: String) { self.name = name }
}

/// Empties a host and takes it out of the liveset, or brings it back.
package struct MaintenanceRequest: Request {
    /// The host's row.
    package var host: Int
    package var isOn: Bool
    /// When the maintenance ends, the evacuated VMs migrate back.
    package var movesBack = true
    /// Set for a shutdown, whose maintenance ends with the next boot; the manager fills in the present boot.
    package var endingBoot: String?
    /// For a verification of the host's fence agents: the host is emptied, and stays a member.
    package var staysMember = false
    /// The host may leave even if the storage that it serves still needs it.
    package var ignoresDuty = false
    /// VMs that cannot migrate are shut down, and restarted on other hosts.
    package var restarts = false
    /// Set if the empty host reboots, and then gets its VMs back; the manager fills in its present boot.
    package var rebootsFrom: String?
    /// For the history; the manager fills it in.
    package var hostName: String?

    package init(host: Int, isOn: Bool) {
        self.host = host
        self.isOn = isOn
    }
}

/// Says that a host is switched off, so that first starts of VMs no longer wait for it.
package struct ConfirmOffRequest: Request {
    /// The name of a host in maintenance, or of a host of an imported backup.
    package var name: String
    /// The host's row, if the host is in the pool; the manager fills in the row.
    package var host: Int?

    package init(name: String) { self.name = name }
}

package struct PoolShutdownRequest: Request {
    /// Nil takes a shutdown back.
    package var shutdown: PoolShutdown?
    /// By row: the present boot of each host that runs; the manager fills that in.
    package var boots: [Int: String] = [:]

    package init(_ shutdown: PoolShutdown?) { self.shutdown = shutdown }
}

/// Requests that the master makes one after the other, each when the one before is done.
///
/// The sequence stands in the pool record, so it survives its terminal, its host and its master. It ends at
/// the first failure. A pool runs one sequence at a time.
package struct SequenceRequest: Request {
    /// The command that has begun a sequence.
    package enum Kind: String, Codable, CaseIterable, Sendable {
        case reboot = "pool reboot"
        case rebalance = "pool rebalance"
        case verification = "fence verify"
    }

    package var kind: Kind
    /// The host whose fence agents are verified; nil for the other kinds.
    package var host: String?
    /// Tells this sequence from all earlier ones.
    package var token: String
    package var steps: [AnyRequest]
    /// The last step is also taken after a failure, unless the first one was refused.
    package var endsWithCleanup = false

    /// The command as the operator knows it.
    package var title: String { kind.rawValue + (host.map { " \($0)" } ?? "") }

    package init(_ kind: Kind, token: String, steps: [any Request]) {
        self.kind = kind
        self.token = token
        self.steps = steps.map(AnyRequest.init)
    }

    /// Empties a host, has `tester` verify these levels of its agents, and brings the host back.
    package init(verifying name: String, row: Int, levels: [Int], tester: String, token: String) {
        var emptying = MaintenanceRequest(host: row, isOn: true)
        emptying.staysMember = true
        let checks: [any Request] = levels.map { VerifyAgentsRequest(host: name, level: $0, tester: tester) }
        let ending = MaintenanceRequest(host: row, isOn: false)
        self.init(.verification, token: token, steps: [emptying] + checks + [ending])
        host = name
        endsWithCleanup = true
    }
}

/// Ends a sequence before its next step.
package struct CancelSequenceRequest: Request {
    package var token: String

    package init(token: String) { self.token = token }
}

/// `sequence`: the pool's present or last sequence; nil if it has had none.
package struct SequenceCommand: AdminQuestion {
    package struct Report: Codable, Equatable, Sendable {
        package var request: SequenceRequest
        package var by: String
        package var progress: RequestProgress
        /// The hosts that the sequence was to reboot, and that have neither rebooted nor begun to.
        package var unrebooted: [String]?

        package init(_ request: SequenceRequest, by: String, progress: RequestProgress) {
            (self.request, self.by, self.progress) = (request, by, progress)
        }
    }

    package struct Reply: Codable, Equatable, Sendable {
        package var last: Report?

        package init(_ last: Report?) { self.last = last }
    }

    package static let name = "sequence"

    package init() {}
}

// MARK: Requests to hosts

/// Every host measures itself and its way to the others, and answers with a `HostAudit`.
package struct AuditRequest: Request {
    package var addressee: Addressee { .everyHost }

    package init() {}
}

extension ProtectionRequest: Request {
    package var addressee: Addressee { .host(host) }
}

extension StartAttempt: Request {
    package var addressee: Addressee { .hook }
}

/// Hosts start a test VM for a VM, and each answers with a `TestFailoverOutcome`.
package struct TestVMRequest: Request {
    package var uuid: String
    /// A host's name; nil for all.
    package var host: String?
    package var addressee: Addressee { host.map { .host($0) } ?? .everyHost }

    package init(uuid: String, host: String?) {
        self.uuid = uuid
        self.host = host
    }
}

/// `tester` checks the fence agents of `host` without switching anything, and answers with their levels.
package struct TestAgentsRequest: Request {
    package var host: String
    /// Agents that have lied are used again if they pass.
    package var trustsAgain: Bool
    package var tester: String
    package var addressee: Addressee { .host(tester) }
    package var timeout: TimeSpan { .seconds(600) }

    package init(host: String, trustsAgain: Bool, tester: String) {
        self.host = host
        self.trustsAgain = trustsAgain
        self.tester = tester
    }
}

/// `tester` switches an emptied host off and on with one level of its fence agents, and watches it.
package struct VerifyAgentsRequest: Request {
    package var host: String
    package var level: Int
    package var tester: String
    package var addressee: Addressee { .host(tester) }

    package init(host: String, level: Int, tester: String) {
        self.host = host
        self.level = level
        self.tester = tester
    }
}

/// Passes an order to the daemon of another host.
package struct HostOrderRequest: Request {
    package var host: String
    package var order: HostOrder
    /// The addressed host's clock when the order was given, in seconds since 1970; the manager fills it in.
    ///
    /// A dead host cannot withdraw its requests, so an old order must never be carried out.
    package var givenAt: Int64 = 0
    package var addressee: Addressee { .host(host) }

    package init(host: String, order: HostOrder) {
        self.host = host
        self.order = order
    }
}

/// What a daemon does only to its own host.
package enum HostOrder: String, Codable, Sendable {
    case clearQuarantine, emergencyDisable

    package func command(by name: String?) -> any DaemonOrder {
        switch self {
        case .clearQuarantine: ClearQuarantineCommand(by: name)
        case .emergencyDisable: EmergencyDisableCommand(isConfirmed: true, by: name ?? "")
        }
    }
}
