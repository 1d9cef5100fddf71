package import HypervisorAPI

/// Where a driver is tested: two hosts, guests to start, and a look past the driver at what really runs.
package protocol DriverGround: AnyObject {
    /// A driver of host 0 or 1 that has not looked around yet; a second one for the same host stands for the
    /// next run of its manager.
    func makeDriver(host: Int) throws -> any HypervisorDriver
    /// The definition of such a guest; nil when this driver cannot have one, and its clauses are passed over.
    func definition(_ sample: SampleGuest) -> String?
    /// Whether the guest executes on that host at this moment, asked of the system and not of the driver.
    func isExecuting(_ name: String, host: Int) -> Bool
    /// How long a guest may take to start, stop or move here.
    var patience: Patience { get }
}

/// A guest that the contract needs.
package enum SampleGuest: Hashable, Sendable {
    /// Runs until it is asked to stop.
    case runs
    /// Shuts itself down soon.
    case shutsDown
    /// Crashes soon.
    case crashes
    /// No driver can start it.
    case impossible
}
