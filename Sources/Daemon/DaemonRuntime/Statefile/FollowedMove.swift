import Config
import LinuxPlatform
import MessageAuthentication
import PoolModel
import Statefile
import StatefileLayout
import Synchronization

/// Checks this host's record of a statefile move against the configured location.
///
/// The record may be stale: the state directory may have been restored or cloned, or a new pool may have been
/// formatted at that location. The pool is at the configured statefile if it is readable and has no move note
/// that points elsewhere.
final class FollowedMove: Sendable {
    /// The timeout for the configured location, which is often gone after a move.
    private static let timeout = TimeSpan.seconds(2)

    private let answer = Mutex<Bool?>(nil)

    /// Whether the pool is at `configured`; false on timeout.
    static func isPool(at configured: StatefileSource, _ keys: LiveKeys) -> Bool {
        let question = FollowedMove()
        do throws(SystemError) {
            // Use a separate thread, because a system call on a dead path may never return.
            _ = try PlatformThread.start(name: "hf-former") { question.look(at: configured, keys) }
        } catch {
            return false
        }
        let clock = BootClock()
        let end = clock.now() + timeout
        while clock.now() < end {
            if let answer = question.answer.withLock({ $0 }) { return answer }
            clock.sleep(until: clock.now() + .milliseconds(20))
        }
        return false
    }

    private func look(at configured: StatefileSource, _ keys: LiveKeys) {
        var authenticator = HMACAuthenticator(following: keys)
        let deadline = BootClock().now() + FollowedMove.timeout
        var isHere = false
        do throws(StatefileError) {
            let use = StatefileUse(.read, .tool, timeout: FollowedMove.timeout)
            var device = try configured.device(for: use)
            _ = try device.open(until: deadline)
            let header = try device.readHeader(authenticator: &authenticator, until: deadline)
            let found = try MoveLook.read(&device, header, authenticator: &authenticator)
            isHere = found.standing == .stay && (found.note != nil || found.reading == .none)
        } catch {
            // The statefile is gone or belongs to another pool, so this host's record applies.
        }
        answer.withLock { [isHere] in $0 = isHere }
    }
}
