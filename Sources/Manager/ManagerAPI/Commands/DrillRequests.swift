package import DaemonAPI

/// `drill-send`: asks the manager of the order's host to hand it to its daemon.
package struct DrillSendCommand: AdminCommand {
    /// The host answers when it refuses, or when the drill is over.
    package typealias Reply = RequestStatus
    /// The command name on the wire.
    package static let name = "drill-send"
    package var order: DrillOrder

    package init(_ order: DrillOrder) { self.order = order }
}

/// `drill-note`: asks the master to write a line about a drill to the ledger.
package struct DrillNoteCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    /// The command name on the wire.
    package static let name = "drill-note"
    package var text: String
    /// The operator, for the ledger.
    package var by: String?

    package init(_ text: String, by: String?) { (self.text, self.by) = (text, by) }
}
