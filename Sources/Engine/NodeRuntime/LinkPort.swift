/// The physical links below the heartbeat networks; nothing here blocks or allocates.
public protocol LinkPort: ~Copyable {
    /// Whether all links have carrier, when that is known and changed since the last call; else nil.
    mutating func observe() -> Bool?
    /// Whether every port of every network had lost its carrier at the last `observe` ([FAULT-11]).
    var areAllDown: Bool { get }
}

/// The links of a host without configured physical ports; they always count as healthy.
public struct NoLinks: LinkPort, Sendable {
    private var isReported = false

    /// Always false.
    public var areAllDown: Bool { false }

    /// Creates the port.
    public init() {}

    /// Returns true on the first call and nil afterwards.
    public mutating func observe() -> Bool? {
        if isReported { return nil }
        isReported = true
        return true
    }
}
