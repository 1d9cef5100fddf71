import LinuxPlatform
import PoolModel

/// Block drivers that must be opened in a special way; XOSTOR serves statefiles through both.
enum BlockDriver: Sendable {
    case ordinary
    /// An NBD device needs O_SYNC. Its server can send a failed write again, to another server ([DEAD-1]).
    case nbd
    /// Only one host at a time can have a DRBD device open, so it is opened for each access.
    case drbd

    init(major: UInt32?) { self = major == 43 ? .nbd : major == 147 ? .drbd : .ordinary }

    init(of path: String) {
        let status = try? FileStatus.of(path)
        self.init(major: status?.kind == .block ? status?.device.major : nil)
    }

    /// Calls `open`, and repeats it until the deadline while another host has a DRBD device open.
    func waitForTurn(
        until deadline: MonotonicInstant,
        _ open: () throws(StatefileError) -> StatefileFile
    ) throws(StatefileError) -> StatefileFile {
        let clock = BootClock()
        while true {
            do throws(StatefileError) { return try open() } catch {
                // DRBD refuses a writer with EROFS, and a reader with EMEDIUMTYPE.
                guard self == .drbd, case .cannotOpen(let cause) = error, [30, 124].contains(cause.code),
                    clock.now() < deadline
                else { throw error }
            }
            clock.sleep(until: clock.now() + .milliseconds(10 + Int(KernelRandom.bits64() % 90)))
        }
    }
}
