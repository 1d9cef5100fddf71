package import PoolModel

/// How many host failures a pool can take, and what breaks it beyond.
package struct Tolerance: Hashable, Sendable {
    /// The most failures that the pool is known to take, one after the other, whichever hosts fail.
    package let failures: Int
    /// Whether every VM has a place as things are, with no failure at all; else `failures` is 0 and "not
    /// even now".
    package let holdsNow: Bool
    /// What breaks with one failure more; nil when no number of failures breaks anything.
    package let breach: Breach?
}

/// Why a pool cannot take a number of failures.
package struct Breach: Hashable, Sendable {
    /// How many failures.
    package let failures: Int
    /// Whether it was proved; if not, the search ended at its bound, and the pool counts as not able.
    package let isProven: Bool
    /// Hosts with whose failures alone it breaks; empty when it breaks with none, or nothing was proved.
    ///
    /// As many as `failures` when their VMs find no place even if all of them fail at once. More when
    /// whoever fails them chooses the next one by where the VMs of the former were put.
    package let witness: [HostIndex]
    /// VMs for which there is no place when the witness hosts fail at once; empty where only the order
    /// breaks it.
    package let vms: [String]
    /// How much memory is missing in total when the witness hosts fail at once; zero when there is enough,
    /// but in pieces that are too small.
    package let missing: Int
    /// What would help, the cheapest first.
    package let remedies: [Remedy]
}

/// What would let a pool take the failures that break it.
package enum Remedy: Hashable, Sendable {
    /// So much more memory on this host.
    case addMemory(Int, host: HostIndex)
    /// The VM is not protected any more.
    case unprotect(vm: String, size: Int)
}
