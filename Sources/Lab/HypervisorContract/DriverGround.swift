package import ManagerAPI

/// A driver's test environment: two hosts, sample guests and an independent check of what runs.
package protocol DriverGround: AnyObject {
    /// Creates a fresh driver for host 0 or 1; a second one for the same host models a manager restart.
    func makeDriver(host: Int) throws -> any HypervisorDriver
    /// The UUID of every sample guest.
    var uuid: String { get }
    func definition(_ sample: SampleGuest) -> String
    /// Whether the guest executes on that host at this moment, asked of the system and not of the driver.
    func isExecuting(_ name: String, host: Int) -> Bool
    /// How long a guest may take to start, stop or move here.
    var timeout: DriverTimeouts { get }
}

/// A guest that the contract needs.
package enum SampleGuest: Hashable, Sendable {
    /// The guest runs until it is asked to stop.
    case runs
    /// No driver can start it.
    case impossible
}
