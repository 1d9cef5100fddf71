public import LivesetEngine
import PoolModel

/// A hash of everything that one step ordered: two engines that give the same decided the same.
///
/// Over the words of `Orders.takeOut(in:)`; `StateCoder.hash` mixes them.
public struct OrderHash: Sendable {
    private var words: StateCoder

    /// Hashes orders in a pool of `rowCount` hosts.
    public init(rowCount: Int) { words = StateCoder(rowCount: rowCount) }

    /// The hash of `orders`.
    public mutating func of(_ orders: Orders) -> UInt64 {
        words.beginHashing()
        orders.takeOut(in: &words)
        return words.hash
    }
}
