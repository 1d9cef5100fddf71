/// What a host signs with, and what it accepts.
package struct KeySet: Sendable {
    /// The key to sign with.
    package let current: PoolKey
    /// A second key that is accepted during a rotation.
    package let previous: PoolKey?
    /// Digests of records that are accepted although their key is retired ([CONF-4]).
    package let kept: Set<UInt128>

    /// Creates the set; nil if a key is not 32 bytes long or is all zeros.
    package init?(current: [UInt8], previous: [UInt8]?, kept: Set<UInt128> = []) {
        guard let first = PoolKey(current) else { return nil }
        (self.current, self.previous, self.kept) = (first, previous.flatMap { PoolKey($0) }, kept)
        if previous != nil, self.previous == nil { return nil }
    }
}
