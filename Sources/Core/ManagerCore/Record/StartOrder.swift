package import AdminProtocol
import HypervisorAPI
import PoolModel

/// Why a VM is to be started.
package enum StartCause: String, Codable, Sendable {
    /// The operator registered or started it.
    case requested
    /// The host that ran it is certified dead.
    case hostLost = "host-lost"
    /// It ended by itself on a host that lives.
    case crashed
    /// An earlier start of it failed.
    case failedStart = "failed-start"
    /// An order of an earlier epoch was never carried out and never can be.
    case orderVoid = "order-void"
    /// A host reported that it runs it although the record did not know: the record follows the fact.
    case found
    /// It comes from another host.
    case moved
}

/// One host that may be running a VM: an order to start it, until something proves that it does not run
/// there.
///
/// While a VM has a claim nobody else may start it. A claim ends in three ways only: its host's life is
/// certified dead; its host, having shown the master's epoch, reports that this start failed or ended; or its
/// host, having shown the master's epoch, does not run it and the order is of an earlier epoch, which that
/// host can no longer carry out. A VM that moves has two, from before the destination prepares until one
/// of the hosts is free of it.
package struct StartOrder: Codable, Hashable, Sendable {
    /// The host's row.
    package var host: Int
    /// The life of the host that the order is for.
    package var number: UInt32
    /// The order's own name.
    package var orderID: StartOrderID
    /// The incarnation number of the master that gave it ([ACT-1]).
    package var masterNumber: UInt32
    /// The record in which it first stood.
    package var issued: RecordVersion
    /// Why.
    package var cause: StartCause
    /// What proves that the VM runs nowhere else; empty for a first start and on the host where it
    /// ended.
    package var proofs: [CertificateReport]
    /// When, in seconds since 1970.
    package var wallSeconds: Int64
    /// Its host has reported it running.
    package var isRunning = false
    /// How the guest comes from another host; nil for a start, and once it runs.
    package var arrival: Arrival?

    /// The order with these fields.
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

/// What the last claim of a VM left behind: why it may be started again.
package struct Release: Codable, Hashable, Sendable {
    /// Why it has to be started again.
    package var cause: StartCause
    /// The host that it is free of; nil when it never had one.
    package var host: Int?
    /// The proof that the host's life is over, where that is the reason.
    package var proofs: [CertificateReport]
    /// What happened, in words.
    package var text: String

    /// The release with these fields.
    package init(cause: StartCause, host: Int?, proofs: [CertificateReport] = [], text: String) {
        self.cause = cause
        self.host = host
        self.proofs = proofs
        self.text = text
    }
}


extension StartOrder {
    /// The epoch that the daemon checks before it permits the start ([ACT-1]).
    package var permitEpoch: UInt64 { arrival?.epoch ?? orderID.epoch }
}

extension GuestSpec {
    init(_ vm: VMEntry, _ order: StartOrder, definition: String) {
        self.init(name: vm.name, memoryMiB: vm.memoryMiB, definition: definition, orderID: "\(order.orderID)", incarnation: IncarnationNumber(order.number))
    }
}
