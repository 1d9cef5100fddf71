package import PoolModel

/// A VM to be started, as its driver needs it.
package struct GuestSpec: Hashable, Sendable {
    /// The VM's name, unique in the pool; letters, digits, '.', '_' and '-'.
    package var name: String
    /// The memory it takes, in MiB.
    package var memoryMiB: Int
    /// The driver's own text.
    package var definition: String
    /// The order by which it is started, kept with it for as long as it runs.
    package var orderID: String
    /// The incarnation of the host in which it is started, kept with it.
    package var incarnation: IncarnationNumber

    /// The order with these fields.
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
