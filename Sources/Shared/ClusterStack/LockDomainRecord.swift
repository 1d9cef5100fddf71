/// Which of a host's Xen domains the pool's database certainly knows ([XAPI-3]).
///
/// A failing XAPI can start a VM and never record it. The next coordinator would start that VM again.
package struct LockDomainRecord: Equatable, Sendable {
    /// The domains at the last good health check.
    package var seen: Set<String>
    /// The domains that XAPI had a whole interval to record.
    package var recorded: Set<String>

    package init(seen: Set<String> = [], recorded: Set<String> = []) {
        (self.seen, self.recorded) = (seen, recorded)
    }

    /// Notes a good health check; `canRecord` means that the coordinator could record a VM at that time.
    package mutating func xapiAnswered(domains: Set<String>, canRecord: Bool) {
        recorded = domains.intersection(canRecord ? seen : recorded)
        seen = canRecord ? domains : recorded
    }

    /// The domains that may be missing from the database.
    package func unknown(among domains: Set<String>) -> [String] { domains.subtracting(recorded).sorted() }
}
