import DaemonConfig
import LinuxPlatform
import MessageAuthentication
import PoolModel
import StatefileLayout
import StatefileMedium
import StatefileTransports
import Synchronization

/// Holds this host's record that its pool moved to another statefile against the place that the configuration
/// names.
///
/// The record may be older than that place: the state directory was restored from a backup or copied with a
/// disk, or a new pool was formatted there. Where the configured statefile can be read and has no note that
/// leads away from it, the pool is there.
final class FollowedMove: Sendable {
    /// How long the configured place may take: it is often gone, for that is why pools move.
    private static let patience = TimeSpan.seconds(2)

    private let answer = Mutex<Bool?>(nil)

    /// Whether the pool is at `configured`; false as well where nothing answers in time.
    static func isPool(at configured: StatefileSource, _ keys: PoolKeyPair) -> Bool {
        let question = FollowedMove()
        do throws(SystemError) {
            // On a thread of its own: a call to the kernel for a path that is gone may never return.
            _ = try PlatformThread.start(name: "hf-former") { question.look(at: configured, keys) }
        } catch {
            return false
        }
        let clock = BootClock()
        let end = clock.now() + patience
        while clock.now() < end {
            if let answer = question.answer.withLock({ $0 }) { return answer }
            clock.sleep(until: clock.now() + .milliseconds(20))
        }
        return false
    }

    private func look(at configured: StatefileSource, _ keys: PoolKeyPair) {
        var authenticator = HMACAuthenticator(current: keys.current, previous: keys.previous)
        let deadline = BootClock().now() + FollowedMove.patience
        var isHere = false
        do throws(StatefileError) {
            let use = StatefileUse(.read, .tool, patience: FollowedMove.patience)
            var device = try configured.device(for: use)
            _ = try device.open(until: deadline)
            let header = try device.readHeader(authenticator: &authenticator, until: deadline)
            let found = try MoveLook.read(&device, header, authenticator: &authenticator)
            isHere = found.standing == .stay && (found.note != nil || found.reading == .none)
        } catch {
            // Gone, or another's: then this host's record is all there is.
        }
        answer.withLock { [isHere] in $0 = isHere }
    }
}
