package import ByteFormat
package import PoolModel
package import StatefileLayout

/// What a statefile says at one moment of a move of its pool.
package struct MoveLook: Sendable {
    /// What stands where a note would.
    package let reading: MoveNoteReading
    /// The newest decided view.
    package let newest: View
    /// By row; nil where a slot is not valid.
    package let slots: [Slot?]

    /// The note; nil where there is none, or none that is valid.
    package var note: MoveNote? {
        if case .note(let note) = reading { note } else { nil }
    }

    /// What the note asks.
    package var standing: MoveStanding { MoveStanding(note, newest: newest, slots: slots) }

    /// Looks at the open device that holds the statefile of `header`.
    ///
    /// The note is read first: what it asks holds for what is read after it.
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
            until: ToolPatience.deadline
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
