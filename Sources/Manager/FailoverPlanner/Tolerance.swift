package import PoolModel

/// How many host failures a pool tolerates, and what one more would break.
package struct Tolerance: Hashable, Sendable {
    /// The most successive failures that the pool is known to tolerate, whichever hosts fail.
    package let failures: Int
    /// Whether every VM has a place before any failure; if not, `failures` is 0.
    package let holdsNow: Bool
    /// What breaks with one failure more; nil when no number of failures breaks anything.
    package let breach: Breach?
}

/// Why a pool cannot tolerate a number of failures.
package struct Breach: Hashable, Sendable {
    /// How many failures.
    package let failures: Int
    /// Whether this is proved; otherwise the search reached its limit and the plan counts as broken.
    package let isProven: Bool
    /// The hosts whose failures are enough to break the plan.
    ///
    /// It is empty if no failure is needed or nothing was proved. It has `failures` hosts if their
    /// simultaneous loss breaks the plan. It has more if the worst next failure depends on where earlier VMs
    /// were placed.
    package let witness: [HostIndex]
    /// The VMs without a place if the witness hosts fail together; empty if only a sequence breaks the plan.
    package let vms: [String]
    /// The VMs would have a place without the rules that keep VMs together or apart.
    package let isByRule: Bool
    /// The total missing memory if the witness hosts fail together; zero if memory is only too fragmented.
    package let missing: Int
    /// What would help, the cheapest first.
    package let remedies: [Remedy]
}

/// A change that lets the pool tolerate the failures.
package enum Remedy: Hashable, Sendable {
    /// Add this much memory to the host.
    case addMemory(Int, host: HostIndex)
    /// Stop protecting the VM.
    case unprotect(vm: String, size: Int)
}
