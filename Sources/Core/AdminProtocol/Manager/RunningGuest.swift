package import HypervisorAPI

/// A VM that runs on a host, is being started or stopped there, or may be.
package struct RunningGuest: Codable, Hashable, Sendable {
    /// The VM.
    package var name: String
    /// The order that started it.
    package var orderID: StartOrderID?
    /// How far it is.
    package var state: Guest.State
    /// The memory it takes, in MiB.
    package var memoryMiB: Int
    /// What the hypervisor calls it: `pid 4711`.
    package var detail: String
    /// For one that comes in: where its present host has to send it; nil while it is not ready.
    package var address: String?
    /// Why it cannot be handed over to another host; nil when it can.
    package var migrationBlocker: String?

    /// The guest with these fields.
    package init(name: String, orderID: StartOrderID?, state: Guest.State, memoryMiB: Int, detail: String) {
        self.name = name
        self.orderID = orderID
        self.state = state
        self.memoryMiB = memoryMiB
        self.detail = detail
    }
}

