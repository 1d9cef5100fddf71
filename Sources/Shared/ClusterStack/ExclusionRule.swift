package import PoolModel

/// Decides whether a disarmed host may tell the pool that it is gone ([XAPI-4]).
package enum ExclusionRule: Sendable {
    case leave
    /// The coordinator would start this host's VMs a second time.
    case guestsMayRun
    /// Another XAPI would become the coordinator beside this one.
    case stillCoordinator

    /// `xapiMayAct` is false while the host shuts down, or before XAPI has joined.
    package init(own: HostIndex, view: View, mayRunGuests: Bool, xapiMayAct: Bool) {
        self = mayRunGuests ? .guestsMayRun : xapiMayAct && view.master == own ? .stillCoordinator : .leave
    }
}

extension Slot {
    /// This slot as the tombstone of a host that has left ([DEAD-2]).
    package var excluded: Slot {
        var slot = self
        (slot.phase, slot.hasGuests, slot.requests, slot.ballotInstance) = (
            .left, false, PoolRequests(), .zero
        )
        slot.sequence += 1
        return slot
    }
}
