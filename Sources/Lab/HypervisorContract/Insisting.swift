package import ManagerAPI
package import PoolModel

/// Test helpers that retry a slow operation, as the manager does.
extension HypervisorDriver {
    /// Starts a guest, and asks again while the driver only prepares it.
    package func begin(
        _ order: GuestSpec,
        timeout: DriverTimeouts,
        permit: () throws(StartRefusal) -> MonotonicInstant = { .distantFuture },
        between: () -> Void = {}
    ) throws(HypervisorError) {
        try insist(on: order.name, timeout: timeout, between: between) { () throws(HypervisorError) in
            try start(order, permit: permit)
        }
    }

    /// Repeats `prepareIncoming` while the driver checks the disks, as the manager does.
    package func awaitIncoming(_ order: GuestSpec, timeout: DriverTimeouts) throws(HypervisorError) {
        try insist(on: order.name, timeout: timeout) { () throws(HypervisorError) in
            try prepareIncoming(order)
        }
    }

    /// Tries until the call succeeds, fails for good, or the guest runs; `between` is called after each try
    /// that only needed time.
    package func insist(
        on name: String,
        timeout: DriverTimeouts,
        between: () -> Void = {},
        _ attempt: () throws(HypervisorError) -> Void
    ) throws(HypervisorError) {
        var failure: HypervisorError?
        _ = timeout.wait {
            failure = nil
            do throws(HypervisorError) {
                try attempt()
                return true
            } catch {
                failure = error
                guard case .preparing = error else { return true }
            }
            between()
            _ = ended()
            // The guest may have started after the driver stopped waiting. The manager would not retry then.
            guard guests().contains(where: { $0.name == name && $0.state == .running }) else { return false }
            failure = nil
            return true
        }
        if let failure { throw failure }
    }
}
