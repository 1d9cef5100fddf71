package import ByteFormat
package import PoolModel
package import StatefileLayout

/// The newest view and the slots of a statefile, as a tool reads them.
package struct StatefileSnapshot: Sendable {
    /// The newest decided view.
    package let newest: View
    /// The hosts' slots by row; nil if a slot is not valid.
    package let slots: [Slot?]

    /// Reads from the open device that holds the statefile of `header`.
    package static func read<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        _ device: inout Device,
        _ header: StatefileHeader,
        authenticator: inout Authenticator
    ) throws(StatefileError) -> StatefileSnapshot {
        let slots = try StatefileDump.slots(of: header, in: &device, authenticator: &authenticator)
        let ballots = try StatefileDump.ballots(of: header, in: &device, authenticator: &authenticator)
        let views = ballots.compactMap { $0.record?.decided }
        return StatefileSnapshot(
            newest: views.max { $0.epoch < $1.epoch } ?? .zero,
            slots: slots.map(\.slot)
        )
    }
}
