import Config
import LinuxPlatform
import MessageAuthentication
import PoolModel
import Statefile
import StatefileLayout

/// The pool's statefile, read as a daemon with this configuration would read it; nothing is written.
struct StatefileProof {
    let header: StatefileHeader
    /// Where it was found: the pool may have moved.
    let statefile: StatefileSettings
    /// By row; nil where a slot is not valid.
    let slots: [Slot?]

    /// How often a pool may have moved since the configuration was written.
    private static let moveLimit = 8

    /// Reads the header and the slots, following any statefile moves.
    init(_ settings: DaemonSettings, keys: LiveKeys) throws(StatefileError) {
        // Ignore an unreadable move record, as the daemon does.
        var statefile = (try? settings.followingMoves())?.statefile ?? settings.statefile
        var authenticator = HMACAuthenticator(following: keys)
        for _ in 0..<StatefileProof.moveLimit {
            var device = try statefile.source.device(for: StatefileUse(.read, .tool))
            _ = try device.open(until: ToolTimeouts.deadline)
            let header = try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
            let look = try MoveLook.read(&device, header, authenticator: &authenticator)
            guard look.standing == .follow, let note = look.note,
                let address = try? StatefileAddress(note.address)
            else {
                self.header = settings.naming(header)
                self.statefile = statefile
                slots = look.slots
                return
            }
            statefile.follow(to: address)
        }
        throw .notCarried(
            .unknownAddress("moved more than \(StatefileProof.moveLimit) times"),
            path: statefile.path
        )
    }
}
