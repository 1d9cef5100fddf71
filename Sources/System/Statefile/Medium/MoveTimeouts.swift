package import PoolModel

/// How long the two sides of a move wait for each other (decision 0055).
///
/// The command times out long before the hosts do. Otherwise it could declare the new statefile after some
/// hosts had returned to the old one.
package enum MoveTimeouts {
    /// The command must declare the new statefile within this time of the announcement.
    package static let declaring = TimeSpan.seconds(45)
    /// Hosts cancel an unfinished move after this time, so that a dead command cannot block the pool.
    package static let takingBack = TimeSpan.seconds(60)
}
