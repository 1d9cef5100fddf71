/// A manager's sign of life, which says that its record area is up to date ([REC-4]).
///
/// The daemon carries it in its slot. The engine never sees it.
public struct ManagerBeat: BitwiseCopyable, Codable, Hashable, Sendable {
    /// The sequence of the area's newest head.
    public var sequence: UInt64
    /// Grows with each sign of life.
    public var count: UInt64
    /// The manager's clock, in seconds since 1970.
    public var wallSeconds: Int64

    /// Creates the beat from its fields.
    public init(sequence: UInt64, count: UInt64, wallSeconds: Int64) {
        (self.sequence, self.count, self.wallSeconds) = (sequence, count, wallSeconds)
    }
}
