package import DaemonAPI

/// The kind of event in a line of the restart history.
package enum HistoryEntryKind: String, Codable, Sendable, CaseIterable {
    /// A host was ordered to start the VM.
    case ordered
    /// The VM's host reported it running, which completes a restart.
    case running
    /// The host that ran the VM, or was to start it, is certified dead.
    case hostLost = "host-lost"
    /// The VM ended by itself.
    case ended
    /// The VM's start failed.
    case failed
    /// An order of an earlier epoch lapsed.
    case lapsed
    /// The VM was stopped on request.
    case stopped
    /// A host runs the VM although the record did not know.
    case found
    /// The VM is not protected and stays off after the loss of its host.
    case leftOff = "left-off"
    /// The VM is to move to another host.
    case moving
    /// The source host has completed the migration.
    case moved
    /// The VM was not moved, or not yet.
    case moveFailed = "move-failed"
    /// Somebody saved the VM or migrated it manually; the pool treats it as off until it runs again.
    case saved
    /// An operator registered, changed, started, stopped or removed it.
    case request
}

/// One line of the restart history.
package struct HistoryEntry: Codable, Hashable, Sendable {
    /// Counts the lines ever written, so that a reader sees gaps.
    package var number: UInt64
    /// When, in seconds since 1970.
    package var wallSeconds: Int64
    package var vm: String
    package var kind: HistoryEntryKind
    package var host: Int?
    package var orderID: StartOrderID?
    /// The certificates behind the entry.
    package var proofs: [CertificateReport]
    package var text: String
    /// In a `running` line after the loss of a host: how long each phase took, if the master saw them all.
    package var failover: FailoverTimes?
    /// The name of the event that every member raises for this line; nil if there is none.
    package var event: String?

    package init(
        number: UInt64,
        wallSeconds: Int64,
        vm: String,
        kind: HistoryEntryKind,
        host: Int?,
        orderID: StartOrderID?,
        proofs: [CertificateReport],
        text: String
    ) {
        self.number = number
        self.wallSeconds = wallSeconds
        self.vm = vm
        self.kind = kind
        self.host = host
        self.orderID = orderID
        self.proofs = proofs
        self.text = text
    }
}
