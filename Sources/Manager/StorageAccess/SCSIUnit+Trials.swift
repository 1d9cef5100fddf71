/// The trials of `holdfast storage check-fencing`; each returns what it has shown.
///
/// They change no data. Their keys name a row that no pool has, so any start preempts one that is left.
extension SCSIUnit {
    private static func trialKey(_ number: UInt32) -> ReservationKey {
        ReservationKey(row: 255, number: number)
    }

    /// Registers a key and preempts one that nobody has, which does not disturb the unit's users.
    package func tryCommands() throws(FencingError) -> String {
        if let other = try keys().first(where: { ReservationKey(rawValue: $0) == nil }) {
            throw FencingError(
                "another program uses its reservations, with the key \(ReservationKey.text(other))"
            )
        }
        let key = SCSIUnit.trialKey(1).rawValue
        if try !change(.register, 0, key), try !change(.register, key, key) {
            return "this host is registered for a VM, so no command was tried; run the check on another host"
        }
        defer { _ = try? change(.register, key) }
        guard try !change(.preemptAndAbort, key, SCSIUnit.trialKey(2).rawValue) else {
            throw FencingError("it confirms PREEMPT AND ABORT of a key that nobody has")
        }
        return "it accepts a lasting registration, and knows PREEMPT AND ABORT"
    }

    /// Reserves the unit, and lets the connection `rival` shut this one out.
    ///
    /// Nobody else can write meanwhile.
    package func tryShutOut(by rival: SCSIUnit) throws(FencingError) -> String {
        let key = SCSIUnit.trialKey(3)
        guard try holder() == nil, try take(as: key, from: nil) else {
            throw FencingError("it is reserved, so it is in use; leave out --shut-out-as")
        }
        defer { _ = (try? release(key), try? rival.release(key.barrier)) }
        guard try mayWrite(), try !rival.mayWrite() else {
            throw FencingError("a reservation does not keep other connections from writing")
        }
        try rival.shutOut(key)
        guard try !mayWrite() else { throw FencingError("a connection that was shut out can still write") }
        return "one connection reserved it, another shut that one out, and it could write no more"
    }
}
