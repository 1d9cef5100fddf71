package import PoolModel

/// How long the two sides of a move wait for each other (docs/decisions/0055).
///
/// The command gives up long before the hosts do: else a statefile could be declared after some of them went
/// back to the former one.
package enum MovePatience {
    /// From the announcement on, the command declares the new statefile within this time, or not at all.
    package static let declaring = TimeSpan.seconds(45)
    /// After so long without an end hosts take an announced move back: whoever ordered it is gone, and the
    /// pool must not stand still for it.
    package static let takingBack = TimeSpan.seconds(60)
}
