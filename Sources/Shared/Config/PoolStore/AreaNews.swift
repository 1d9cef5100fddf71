package import PoolModel
import Synchronization

/// Tells the other hosts at once that this host's record area has changed, and collects what they tell.
///
/// It is only a hint, and may be lost: the slots say the same a round later ([REC-4]). Nothing here blocks
/// or allocates.
package final class AreaNews: Sendable {
    let own: HostIndex
    private let isDue = Atomic<Bool>(false)
    private let changed = Atomic<UInt64>(0)
    private let arrived: @Sendable () -> Void

    /// `arrived` is called on the engine's thread when `take` has something new.
    package init(own: HostIndex, arrived: @escaping @Sendable () -> Void) {
        (self.own, self.arrived) = (own, arrived)
    }

    /// Asks for the datagrams to be sent in the engine's next turn.
    package func announce() { isDue.store(true, ordering: .releasing) }

    /// The hosts that have announced a change since the last call.
    package func consume() -> HostSet { HostSet(bits: changed.exchange(0, ordering: .acquiringAndReleasing)) }

    func consumeDue() -> Bool { isDue.exchange(false, ordering: .acquiringAndReleasing) }

    func record(row: UInt64) {
        if changed.bitwiseOr(1 << row, ordering: .acquiringAndReleasing).oldValue == 0 { arrived() }
    }
}
