package import PoolModel

/// A VM to be started, as its driver needs it.
package struct GuestSpec: Hashable, Sendable {
    /// The VM's name, unique in the pool.
    package var name: String
    package var uuid: String
    /// The memory the VM takes, in MiB.
    package var memoryMiB: Int
    /// The definition, in the driver's format.
    package var definition: String
    /// The start order, which is stored with the guest while it runs.
    package var orderID: String
    /// The host's incarnation at the start, which is stored with the guest.
    package var incarnation: IncarnationNumber
    /// A protected VM pauses on a disk error, unless its definition says otherwise.
    package var isProtected = false
    package var overrides = StartOverrides()
    package var firmware = FirmwarePlan()
    /// This host's address for each of `GuestNeeds.devices` that the operator has mapped.
    package var deviceMap: [String: String] = [:]
    /// The VM last ran on another host, or may have.
    package var hasChangedHost = false
    package var formerClients = FormerClients()

    package init(
        name: String,
        uuid: String,
        memoryMiB: Int,
        definition: String,
        orderID: String,
        incarnation: IncarnationNumber
    ) {
        self.name = name
        self.uuid = uuid
        self.memoryMiB = memoryMiB
        self.definition = definition
        self.orderID = orderID
        self.incarnation = incarnation
    }
}

/// The safeguards that an operator overrules for one start.
package struct StartOverrides: Codable, Hashable, Sendable {
    /// The VM runs nowhere, and the disks in its definition are the right ones.
    package var trustsRecord: Bool
    /// The VM may start with old or empty UEFI variables and TPM state.
    package var acceptsStaleFirmware: Bool
    /// The disks from which the VM may boot although it was seen to leave them.
    package var oldDisks: [String]?

    package init(trustsRecord: Bool = false, acceptsStaleFirmware: Bool = false) {
        self.trustsRecord = trustsRecord
        self.acceptsStaleFirmware = acceptsStaleFirmware
    }
}
