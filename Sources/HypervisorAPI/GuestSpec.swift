public import PoolModel

/// A VM to be started, as its driver needs it.
public struct GuestSpec: Hashable, Sendable {
    /// The VM's name, unique in the pool; letters, digits, '.', '_' and '-'.
    public var name: String
    /// The memory it takes, in MiB.
    public var memoryMiB: Int
    /// The driver's own text.
    public var definition: String
    /// The order by which it is started, kept with it for as long as it runs.
    public var orderID: String
    /// The incarnation of the host in which it is started, kept with it.
    public var incarnation: IncarnationNumber

    /// The order with these fields.
    public init(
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
