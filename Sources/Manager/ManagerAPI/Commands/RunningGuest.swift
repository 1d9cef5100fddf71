/// A VM that runs on a host, is starting or stopping there, or may be running there.
package struct RunningGuest: Codable, Hashable, Sendable {
    package var name: String
    /// The order that started the guest.
    package var orderID: StartOrderID?
    package var state: Guest.State
    /// The memory the guest takes, in MiB.
    package var memoryMiB: Int
    /// What the hypervisor calls the guest: `pid 4711`.
    package var detail: String
    /// The address to which the source sends an incoming guest; nil until it is ready.
    package var address: String?
    /// Why the guest cannot migrate to another host; nil when it can.
    package var migrationBlocker: MigrationObstacle?
    /// Nil while libvirt does not answer, if its files give only the guest's name.
    package var uuid: String?
    package var pause: Guest.Pause?
    package var migration: Guest.Migration?
    /// Why the guest does not serve, although it exists; the text continues a sentence about the VM.
    package var error: String?
    /// The guest's emulator has ended, but its last writes may not have; nil if not.
    package var hasLateWrites: Bool?
    /// The guest's readiness check has not passed yet, so later restart groups wait.
    package var awaitsReadiness: Bool?
    /// Why the guest cannot work, although it exists; nil if it can.
    package var stall: VMOutage.Cause?
    /// The guest has `guest-heartbeat`, and its agent should have answered by now; nil for false.
    package var lacksAgent: Bool?
    package var cephClients: [CephClients]?

    /// What identifies the guest in calls to the driver.
    package var id: String { uuid ?? name }

    package init(name: String, orderID: StartOrderID?, state: Guest.State, memoryMiB: Int, detail: String) {
        self.name = name
        self.orderID = orderID
        self.state = state
        self.memoryMiB = memoryMiB
        self.detail = detail
    }
}
