package import ManagerAPI

/// The state of a migration, kept in the destination's start order until the guest runs there.
package struct Arrival: Codable, Hashable, Sendable {
    /// How far the migration is.
    package enum Stage: String, Codable, Sendable {
        /// The guest runs on the source and counts on both hosts.
        case preparing
        /// The source has confirmed the migration, so the guest may resume here.
        case freed
        /// The migration is cancelled, and the destination cleans up.
        case withdrawn
    }
    /// The order by which the guest runs on its old host.
    package var of: StartOrderID
    /// The latest epoch in which the master authorized the migration ([ACT-1]).
    package var epoch: UInt64
    package var stage = Stage.preparing
    /// Why the source must abort the migration.
    ///
    /// The destination waits on, because the transfer may complete first.
    package var cancellation: MigrationFailure?
    /// Why the arrival was withdrawn.
    package var failure: MigrationFailure?

    /// A migration that begins.
    package init(of: StartOrderID, epoch: UInt64) {
        self.of = of
        self.epoch = epoch
    }
}

/// A request to migrate a running VM.
package struct MoveRequest: Codable, Hashable, Sendable {
    /// The destination; nil lets the planner choose.
    package var host: Int?
    /// The VM returns after maintenance, and waits for its host without a time limit.
    package var isReturn = false

    /// Creates a request to migrate to `host`.
    package init(host: Int?, isReturn: Bool = false) {
        self.host = host
        self.isReturn = isReturn
    }
}

/// A host that is, or was until a moment ago, in maintenance: it takes no VMs and leaves the liveset.
package struct Maintenance: Codable, Hashable, Sendable {
    /// The host's row.
    package var host: Int
    package var by: String
    /// When, in seconds since 1970.
    package var wallSeconds: Int64
    /// The maintenance has ended; the entry is removed when the host is back.
    package var isOver = false
    /// For a shutdown: the host's boot.
    ///
    /// The maintenance ends with the next boot.
    package var endingBoot: String?
    /// The shutdown came during an operator's maintenance, which goes on after the boot.
    package var outlastsBoot = false
    /// An operator has confirmed that the host is switched off.
    package var isConfirmedOff = false

    /// The maintenance is for verifying the host's fence agents, so the host stays a member.
    package var staysMember = false

    /// As in `MaintenanceRequest`.
    package var restarts = false
    package var ignoresDuty = false
    package var rebootsFrom: String?
    /// Whether the master allows the reboot: true while the pool is whole, and nil before the host has left.
    package var mayReboot: Bool?
    /// The VMs that have left the host do not return.
    package var staysEmpty = false
    /// Set if the host shuts down together with the whole pool.
    package var poolShutdown: PoolShutdown?

    package init(host: Int, by: String, wallSeconds: Int64) {
        self.host = host
        self.by = by
        self.wallSeconds = wallSeconds
    }

    /// The boot after which the maintenance is over; nil if only the operator ends it.
    var lastBoot: String? { endingBoot ?? rebootsFrom }
}

/// The failed migrations of a running VM.
package struct FailedMoves: Codable, Hashable, Sendable {
    package var count: Int
    /// The last failure.
    package var cause: MigrationFailure

    /// The pool does not try again by itself after this many failures.
    static let limit = 3
}

/// One step of a migration in the pool record.
package enum MoveChange: Hashable, Sendable {
    /// Both hosts count from now on; the destination prepares.
    case begin(StartOrder)
    /// A new master authorizes the migration again.
    case renewed(StartOrderID)
    /// The source has completed the migration, which ends this start order.
    case freed(StartOrderID)
    /// The migration to this order's host is cancelled for the given reason.
    case withdrawn(StartOrderID, MigrationFailure)
    /// The destination has cleaned up; the VM is where it was.
    case cleared(StartOrderID, MigrationFailure)
    /// The migration request is fulfilled or abandoned.
    case forgotten(String)
}

extension PoolRecord {
    /// The maintenance of a host; nil when there is none.
    package func maintenance(of host: Int) -> Maintenance? { maintenance?.first { $0.host == host } }

    /// Whether a host must not get VMs because of its maintenance.
    package func isInMaintenance(_ host: Int) -> Bool { maintenance(of: host).map { !$0.isOver } ?? false }

    /// The host failures that the pool must tolerate now; nil if none are configured.
    ///
    /// A host in maintenance, or not yet back from it, counts as one failure. Admission, alerts and status
    /// all use this figure.
    package var failuresToTolerateNow: Int? {
        settings.failuresToTolerate.map { max(0, $0 - (maintenance?.count ?? 0)) }
    }

    /// Carries out a step of a migration.
    mutating func apply(
        _ change: MoveChange,
        on vm: String,
        wallSeconds: Int64,
        name: (Int) -> String
    ) {
        func log(_ kind: HistoryEntryKind, _ host: Int?, _ orderID: StartOrderID?, _ text: String) {
            history.add(
                kind,
                vm: vm,
                host: host,
                orderID: orderID,
                text: text,
                wallSeconds: wallSeconds
            )
        }
        let startOrders = self.vm(vm)?.startOrders ?? []
        func host(_ orderID: StartOrderID) -> Int? { startOrders.first { $0.orderID == orderID }?.host }
        let epoch = version.epoch
        let master = masterNumber
        switch change {
        case .begin(let startOrder):
            precondition(startOrders.count == 1, "a VM is moved from one host to one other")
            update(vm) { $0.startOrders.append(startOrder) }
            update(vm) { $0.ownership.handovers?.beats[startOrder.host] = nil }
            let from = startOrders.first.map { name($0.host) } ?? "?"
            let text = "is to move from \(from) to \(name(startOrder.host))"
            log(.moving, startOrder.host, startOrder.orderID, text)
        case .renewed(let orderID):
            alter(vm, orderID) { startOrder in
                startOrder.arrival?.epoch = epoch
                startOrder.masterNumber = master
            }
        case .freed(let orderID):
            let source = host(orderID)
            let isEvacuated = source.map(isInMaintenance) ?? false
            update(vm) { entry in
                entry.startOrders.removeAll { $0.orderID == orderID }
                if isEvacuated { entry.migration.movedFrom = entry.migration.movedFrom ?? source }
                entry.migration.request = nil
                entry.migration.failed = nil
            }
            for startOrder in startOrders where startOrder.arrival?.of == orderID {
                alter(vm, startOrder.orderID) { $0.arrival?.stage = .freed }
            }
            log(.moved, source, orderID, "\(source.map(name) ?? "its host") has completed the migration")
        case .withdrawn(let orderID, let reason):
            alter(vm, orderID) {
                $0.arrival?.stage = .withdrawn
                $0.arrival?.failure = reason
            }
            log(
                .moveFailed,
                host(orderID),
                orderID,
                "does not move to \(host(orderID).map(name) ?? "?"): \(reason)"
            )
        case .cleared(let orderID, let text):
            update(vm) { $0.startOrders.removeAll { $0.orderID == orderID } }
            log(
                .moveFailed,
                host(orderID),
                orderID,
                "\(host(orderID).map(name) ?? "?") has cleaned up the migration: \(text)"
            )
        case .forgotten(let reason):
            update(vm) { $0.migration.request = nil }
            log(.moveFailed, nil, nil, "is not moved: \(reason)")
        }
    }

    private mutating func alter(_ vm: String, _ orderID: StartOrderID, _ change: (inout StartOrder) -> Void) {
        update(vm) { entry in
            guard let index = entry.startOrders.firstIndex(where: { $0.orderID == orderID }) else { return }
            change(&entry.startOrders[index])
        }
    }
}
