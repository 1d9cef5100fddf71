public import PoolModel

/// What a move note requires of its reader, whether a host or the command (decision 0055).
///
/// A disabled pool needs every host of the table to decide a view. Once all hosts have stopped for the same
/// note, no later view can make it void. A reader that sees this may leave the statefile permanently.
public enum MoveStanding: Equatable, Sendable {
    /// The pool is here: there is no note, or a later view was decided since.
    case stay
    /// Stop using this statefile, confirm that in this host's slot, and check again.
    ///
    /// The hosts in `missing` have not confirmed yet.
    case stop(missing: HostSet)
    /// Switch to the new statefile: all hosts have stopped, and it holds everything.
    case follow

    /// Evaluates `note`.
    ///
    /// `newest` is the newest decided view. `slots` has one entry per host, nil for an invalid slot.
    public init(_ note: MoveNote?, newest: View, slots: [Slot?]) {
        guard let note, note.epoch == newest.epoch, newest.state == .disabled else {
            self = .stay
            return
        }
        var missing = HostSet()
        for (row, slot) in slots.enumerated() where slot?.incarnation.nonce != note.id {
            missing.insert(HostIndex(row))
        }
        missing = missing.subtracting(newest.vacant)
        self = missing.isEmpty && note.step == .moved ? .follow : .stop(missing: missing)
    }
}
