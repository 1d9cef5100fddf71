public import PoolModel

/// What a statefile's note about a move asks of whoever looks at it; the same for hosts and for the command
/// (docs/decisions/0055).
///
/// A disabled pool decides a view only with every host of the table. So once all of them have stopped for
/// one note, no later view can come, and the note cannot lose its meaning any more: whoever finds this may
/// leave for good.
public enum MoveStanding: Equatable, Sendable {
    /// The pool is here: there is no note, or a later view was decided since.
    case stay
    /// Use this statefile no more, say so in the own slot, and look again. These hosts have not said it yet.
    case stop(missing: HostSet)
    /// Everybody has stopped and the other statefile holds everything: go there.
    case follow

    /// What `note` asks, where `newest` is the newest decided view and `slots` are those of the whole host
    /// table, nil where a slot is not valid.
    public init(_ note: MoveNote?, newest: View, slots: [Slot?]) {
        guard let note, note.epoch == newest.epoch, newest.state == .disabled else {
            self = .stay
            return
        }
        var missing = HostSet()
        for (row, slot) in slots.enumerated() where slot?.incarnation.nonce != note.id {
            missing.insert(HostIndex(row))
        }
        self = missing.isEmpty && note.step == .moved ? .follow : .stop(missing: missing)
    }
}
