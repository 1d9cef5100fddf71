/// Identifies a host by its row in the host table of the statefile header.
///
/// Range: 0 ..< `HostIndex.limit`. An index names the same host for the incarnation of a pool generation.
public struct HostIndex: BitwiseCopyable, Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The maximum number of hosts in a pool.
    public static let limit = 64

    /// The row in the host table.
    public let rawValue: UInt8

    /// Creates the index of row `rawValue`; traps if the row is out of range.
    public init(_ rawValue: Int) {
        precondition(rawValue >= 0, "a host index is not negative")
        precondition(rawValue < HostIndex.limit, "a host index is below the limit of 64 hosts")
        self.rawValue = UInt8(rawValue)
    }

    /// Creates an index from untrusted input; nil if the row is out of range.
    public init?(decoding rawValue: UInt8) {
        guard rawValue < UInt8(HostIndex.limit) else { return nil }
        self.rawValue = rawValue
    }

    /// The row as an `Int`, for arithmetic.
    public var row: Int { Int(rawValue) }

    /// Lower rows first.
    public static func < (left: HostIndex, right: HostIndex) -> Bool { left.rawValue < right.rawValue }

    /// The row as traces show it: `#0`.
    public var description: String { "#\(rawValue)" }
}
