package import AdminProtocol

/// How a guest comes to the host of a claim from another host, until it runs there.
package struct Arrival: Codable, Hashable, Sendable {
    /// How far the handover is.
    package enum Stage: String, Codable, Sendable {
        /// The guest runs on its old host, and both count.
        case preparing
        /// The old host has said that it handed the guest over: it may run here.
        case freed
        /// It does not come: what is prepared here is cleared away.
        case withdrawn
    }
    /// The order by which the guest runs on its old host.
    package var of: StartOrderID
    /// The epoch in which the master said last that the guest may come in ([ACT-1]).
    package var epoch: UInt64
    /// How far it is.
    package var stage = Stage.preparing

    /// A handover that begins.
    package init(of: StartOrderID, epoch: UInt64) {
        self.of = of
        self.epoch = epoch
    }
}

/// A running VM that is to go to another host.
package struct MoveRequest: Codable, Hashable, Sendable {
    /// Where to; nil for the best place.
    package var host: Int?
    /// It goes back after maintenance: it waits for its host as long as it takes.
    package var isReturn = false

    /// The wish to have it on `host`.
    package init(host: Int?, isReturn: Bool = false) {
        self.host = host
        self.isReturn = isReturn
    }
}

/// A host that is, or was until a moment ago, in maintenance: it takes no VMs and leaves the liveset.
package struct Maintenance: Codable, Hashable, Sendable {
    /// The host's row.
    package var host: Int
    /// Who asked.
    package var by: String
    /// When, in seconds since 1970.
    package var wallSeconds: Int64
    /// It is over: the host comes back, and then this is forgotten.
    package var isOver = false

    /// The maintenance of `host`.
    package init(host: Int, by: String, wallSeconds: Int64) {
        self.host = host
        self.by = by
        self.wallSeconds = wallSeconds
    }
}

/// One change of a VM that is moved.
package enum MoveChange: Hashable, Sendable {
    /// Both hosts count from now on; the destination prepares.
    case begin(StartOrder)
    /// A new master says that the guest may still come in.
    case renewed(StartOrderID)
    /// The source handed the guest over by this order and is free of it.
    case freed(StartOrderID)
    /// It does not come to the host of this order, for this reason.
    case withdrawn(StartOrderID, String)
    /// What was prepared by this order is gone; the VM is where it was.
    case cleared(StartOrderID, String)
    /// The wish to move it is fulfilled or given up.
    case forgotten(String)
}

extension PoolRecord {
    /// The maintenance of a host; nil when there is none.
    package func maintenance(of host: Int) -> Maintenance? { maintenance?.first { $0.host == host } }

    /// Whether a host must not get VMs because of its maintenance.
    package func isInMaintenance(_ host: Int) -> Bool { maintenance(of: host).map { !$0.isOver } ?? false }

    /// How many host failures the pool is to take as things are; nil: none were promised.
    ///
    /// A host that is away for maintenance, or not back from it yet, is one of the failures that the pool was
    /// to take. Admission, alerts and status all go by this figure.
    package var failuresToTolerateNow: Int? {
        settings.failuresToTolerate.map { max(0, $0 - (maintenance?.count ?? 0)) }
    }

    /// Carries out a step of a move.
    mutating func apply(
        _ change: MoveChange,
        on vm: String,
        wallSeconds: Int64,
        name: (Int) -> String
    ) {
        func tell(_ kind: LedgerKind, _ host: Int?, _ orderID: StartOrderID?, _ text: String) {
            ledger.add(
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
            let from = startOrders.first.map { name($0.host) } ?? "?"
            tell(.moving, startOrder.host, startOrder.orderID, "is to move from \(from) to \(name(startOrder.host))")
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
                if isEvacuated { entry.movedFrom = entry.movedFrom ?? source }
                entry.moveTo = nil
            }
            for startOrder in startOrders where startOrder.arrival?.of == orderID {
                alter(vm, startOrder.orderID) { $0.arrival?.stage = .freed }
            }
            tell(.moved, source, orderID, "\(source.map(name) ?? "its host") has handed it over")
        case .withdrawn(let orderID, let reason):
            alter(vm, orderID) { $0.arrival?.stage = .withdrawn }
            tell(
                .moveFailed,
                host(orderID),
                orderID,
                "does not move to \(host(orderID).map(name) ?? "?"): \(reason)"
            )
        case .cleared(let orderID, let text):
            update(vm) { $0.startOrders.removeAll { $0.orderID == orderID } }
            tell(
                .moveFailed,
                host(orderID),
                orderID,
                "\(host(orderID).map(name) ?? "?") is free of it again: \(text)"
            )
        case .forgotten(let reason):
            update(vm) { $0.moveTo = nil }
            tell(.moveFailed, nil, nil, "is not moved: \(reason)")
        }
    }

    private mutating func alter(_ vm: String, _ orderID: StartOrderID, _ change: (inout StartOrder) -> Void) {
        update(vm) { entry in
            guard let index = entry.startOrders.firstIndex(where: { $0.orderID == orderID }) else { return }
            change(&entry.startOrders[index])
        }
    }
}
