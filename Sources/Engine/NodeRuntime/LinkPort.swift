import Synchronization

/// The physical links below the heartbeat networks; nothing here blocks or allocates.
public protocol LinkPort: ~Copyable {
    /// Whether all links have carrier, when that is known and changed since the last call; else nil.
    mutating func observe() -> Bool?
    /// Whether every port of every network had lost its carrier at the last `observe` ([FAULT-11]).
    var areAllDown: Bool { get }
}

/// The links as an ordinary thread has last seen them.
public final class SharedLinkState: Sendable {
    fileprivate static let (isKnown, allUp, allDown): (UInt8, UInt8, UInt8) = (1, 2, 4)
    fileprivate let bits = Atomic<UInt8>(0)

    /// Creates a state in which nothing is known yet.
    public init() {}

    /// Shows whether every network has a carrier, and whether every network has lost it.
    public func show(allUp: Bool, allDown: Bool) {
        bits.store(
            Self.isKnown | (allUp ? Self.allUp : 0) | (allDown ? Self.allDown : 0),
            ordering: .releasing
        )
    }
}

/// The engine's side of a `SharedLinkState`; it sees a change at its next turn.
public struct SharedLinks: LinkPort, Sendable {
    private let links: SharedLinkState
    private var seen: UInt8 = 0

    /// Creates the port.
    public init(_ links: SharedLinkState) { self.links = links }

    /// Whether every network had lost its carrier at the last `observe`.
    public var areAllDown: Bool { seen & SharedLinkState.allDown != 0 }

    /// Whether all networks have a carrier, if the state has changed.
    public mutating func observe() -> Bool? {
        let bits = links.bits.load(ordering: .acquiring)
        return exchange(&seen, with: bits) == bits ? nil : bits & SharedLinkState.allUp != 0
    }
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
