package import PoolModel

/// A VM to be started, as its driver needs it.
package struct GuestSpec: Hashable, Sendable {
    /// The VM's name, unique in the pool.
    package var name: String
    /// The memory it takes, in MiB.
    package var memoryMiB: Int
    /// The definition, in the driver's format.
    package var definition: String
    /// The start order, which is stored with the guest while it runs.
    package var orderID: String
    /// The host's incarnation at the start, which is stored with the guest.
    package var incarnation: IncarnationNumber
    package var uuid: String?
    /// A protected VM pauses on a disk error, unless its definition says otherwise.
    package var isProtected = false
    /// The operator has confirmed that its disks and firmware state are the right ones.
    package var isForced = false
    package var firmware = FirmwarePlan()

    /// What identifies it in calls to the driver.
    package var id: String { uuid ?? name }

    package init(
        name: String,
        memoryMiB: Int,
        definition: String,
        orderID: String,
        incarnation: IncarnationNumber
    ) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.definition = definition
        self.orderID = orderID
        self.incarnation = incarnation
    }
}
