package import ByteFormat
package import PoolModel
package import StatefileLayout

/// A snapshot of the statefile's information about a move.
package struct MoveLook: Sendable {
    /// The content of the move note's sector.
    package let reading: MoveNoteReading
    /// The newest decided view.
    package let newest: View
    /// By row; nil if a slot is not valid.
    package let slots: [Slot?]

    /// The note; nil if it is missing or invalid.
    package var note: MoveNote? {
        if case .note(let note) = reading { note } else { nil }
    }

    /// The state of the move.
    package var standing: MoveStanding { MoveStanding(note, newest: newest, slots: slots) }

    /// Reads from the open device that holds the statefile of `header`.
    ///
    /// The note is read first, so it applies to everything read after it.
    package static func read<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        _ device: inout Device,
        _ header: StatefileHeader,
        authenticator: inout Authenticator
    ) throws(StatefileError) -> MoveLook {
        let reading = try device.readMoveNote(
            of: header,
            authenticator: &authenticator,
            until: ToolTimeouts.deadline
        )
        let slots = try StatefileDump.slots(of: header, in: &device, authenticator: &authenticator)
        let ballots = try StatefileDump.ballots(of: header, in: &device, authenticator: &authenticator)
        let views = ballots.compactMap { $0.record?.decided }
        return MoveLook(
            reading: reading,
            newest: views.max { $0.epoch < $1.epoch } ?? .zero,
            slots: slots.map(\.slot)
        )
    }
}
