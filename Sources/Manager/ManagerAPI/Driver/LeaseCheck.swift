package import PoolModel

/// The last check before a guest runs ([ACT-1]).
package enum LeaseCheck {
    /// Asks for the permit and then reads the clock, because the answer can be late.
    ///
    /// Throws `notPermitted` when the daemon refuses or the lease has ended.
    package static func require(
        for name: String,
        _ permit: () throws(StartRefusal) -> MonotonicInstant,
        now: () -> MonotonicInstant
    ) throws(HypervisorError) {
        let lease: MonotonicInstant
        do throws(StartRefusal) { lease = try permit() } catch { throw .notPermitted(error.description) }
        let now = now()
        guard now < lease else {
            throw .notPermitted("the lease of this host ended \(now - lease) before '\(name)' could run")
        }
    }
}
