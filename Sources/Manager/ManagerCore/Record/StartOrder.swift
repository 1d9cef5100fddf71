package import DaemonAPI
package import ManagerAPI
import PoolModel

/// Why a VM is to be started.
package enum StartCause: String, Codable, Sendable {
    /// The operator registered or started the VM.
    case requested
    /// The host that ran the VM is certified dead.
    case hostLost = "host-lost"
    /// The VM ended by itself on a host that lives.
    case crashed
    /// An earlier start of the VM failed.
    case failedStart = "failed-start"
    /// An order of an earlier epoch was never carried out and never can be.
    case orderVoid = "order-void"
    /// A host reported that it runs the VM although the record did not know, so the record follows.
    case found
    /// The VM comes from another host.
    case moved
}

/// An order to start a VM on a host; the VM may be running there until the opposite is proved.
///
/// While a VM has a start order, no other host may start it. An order ends in only three cases. (1) The
/// host's incarnation is certified dead. (2) The host has shown the master's epoch and reports that the start
/// failed or the guest ended. (3) The host has shown the master's epoch and does not run the VM, and the
/// order is from an earlier epoch, so the host can no longer begin it.
///
/// A migrating VM has two orders, from before the destination prepares until one host no longer has the VM.
package struct StartOrder: Codable, Hashable, Sendable {
    /// The host's row.
    package var host: Int
    /// The incarnation of the host that the order is for.
    package var number: UInt32
    /// The order's own name.
    package var orderID: StartOrderID
    /// The incarnation number of the master that gave the order ([ACT-1]).
    package var masterNumber: UInt32
    /// The first record version that contained the order.
    package var issued: RecordVersion
    /// Why the VM is started.
    package var cause: StartCause
    /// What proves that the VM runs nowhere else; empty for a first start and on the host where it ended.
    package var proofs: [CertificateReport]
    /// When, in seconds since 1970.
    package var wallSeconds: Int64
    /// The order's host has reported the VM running.
    package var isRunning = false
    /// The incoming migration; nil for a normal start, and once the guest runs.
    package var arrival: Arrival?
    /// The guest is stopped and started again: for `vm restart`, or in place of a migration.
    package var mustStop: Bool?
    /// Set beside `mustStop` if the operator has asked for the restart.
    var restart: RestartManner?
    /// How long the VM may take to shut down for `mustStop`, in seconds; nil for the pool's `stop-grace`.
    package var graceSeconds: Int?
    /// When the operator last asked to start the VM while it had this order, in seconds since 1970.
    package var askedAgainAt: Int64?

    package init(
        host: Int,
        number: UInt32,
        orderID: StartOrderID,
        masterNumber: UInt32,
        issued: RecordVersion,
        cause: StartCause,
        proofs: [CertificateReport],
        wallSeconds: Int64
    ) {
        self.host = host
        self.number = number
        self.orderID = orderID
        self.masterNumber = masterNumber
        self.issued = issued
        self.cause = cause
        self.proofs = proofs
        self.wallSeconds = wallSeconds
    }
}

/// How a VM's last start order ended, and so why the VM may be started again.
package struct OrderRelease: Codable, Hashable, Sendable {
    /// Why the VM has to be started again.
    package var cause: StartCause
    /// The VM's previous host; nil if it never had one.
    package var host: Int?
    /// The proof that the host's incarnation is over, where that is the reason.
    package var proofs: [CertificateReport]
    /// What has happened.
    package var end: RunEnd

    package init(cause: StartCause, host: Int?, proofs: [CertificateReport] = [], end: RunEnd) {
        self.cause = cause
        self.host = host
        self.proofs = proofs
        self.end = end
    }
}

extension StartOrder {
    /// The epoch that the daemon checks before it permits the start ([ACT-1]).
    package var permitEpoch: UInt64 { arrival?.epoch ?? orderID.epoch }
}

extension GuestSpec {
    init(_ vm: VMEntry, _ order: StartOrder, definition: String) {
        self.init(
            name: vm.name,
            uuid: vm.uuid,
            memoryMiB: vm.spec.memoryMiB,
            definition: definition,
            orderID: "\(order.orderID)",
            incarnation: IncarnationNumber(order.number)
        )
        isProtected = vm.spec.priority != .unprotected
        hasChangedHost = order.cause != .requested && order.cause != .crashed
        overrides = vm.preconditions.overrides ?? StartOverrides()
        // The former clients have ended: all earlier orders are released, so their guests are proved gone.
        if vm.startOrders.count == 1, !order.isRunning { formerClients.ended = vm.storage.clients ?? [] }
    }
}

/// How `vm restart` ends a guest.
enum RestartManner: String, Codable, Sendable {
    case graceful, forced
}
