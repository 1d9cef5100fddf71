public import LivesetEngine
import PoolModel

/// A hash of one step's orders; equal hashes mean that two engines made the same decision.
///
/// The value is the `StateCoder.hash` of the words of `Orders.encode(in:)`.
public struct OrderHash: Sendable {
    private var words: StateCoder

    /// Hashes orders in a pool of `rowCount` hosts.
    public init(rowCount: Int) { words = StateCoder(rowCount: rowCount) }

    /// The hash of `orders`.
    public mutating func of(_ orders: Orders) -> UInt64 {
        words.beginHashing()
        orders.encode(in: &words)
        return words.hash
    }
}
