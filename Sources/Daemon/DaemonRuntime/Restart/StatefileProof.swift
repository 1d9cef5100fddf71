import Config
import LinuxPlatform
import MessageAuthentication
import PoolModel
import Statefile
import StatefileLayout

/// The pool's statefile, read as a daemon with this configuration would read it; nothing is written.
struct StatefileProof {
    let header: StatefileHeader
    /// Where the statefile was found: the pool may have moved.
    let statefile: StatefileSettings
    /// The hosts' slots by row; nil where a slot is not valid.
    let slots: [Slot?]

    /// Reads the header and the slots.
    init(_ settings: DaemonSettings, keys: LiveKeys) throws(StatefileError) {
        // Ignore an unreadable move record, as the daemon does.
        statefile = (try? settings.followingMoves())?.statefile ?? settings.statefile
        var authenticator = HMACAuthenticator(following: keys)
        var device = try statefile.source.device(for: StatefileUse(.read, .tool))
        _ = try device.open(until: ToolTimeouts.deadline)
        let header = try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
        self.header = settings.naming(header)
        slots = try StatefileSnapshot.read(&device, header, authenticator: &authenticator).slots
    }
}
