import ByteFormat
import Config
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolModel
import Statefile
import StatefileLayout
import Synchronization

/// The statefile's header and the related facts that the engine needs.
struct HeaderFound: Sendable {
    let header: StatefileHeader
    let facts: DeviceFacts
    /// Where the statefile was found: the pool may have moved.
    let statefile: StatefileSettings
    /// Whether to enable high availability because the statefile comes from a recovery.
    let switchesOn: Bool
}

/// Retries reading the header until it succeeds.
///
/// A host without its statefile stays up and reports that ([JOIN-2]). The reads run on a separate thread,
/// because the storage may hang.
final class HeaderReading: Sendable {
    /// What the reading thread found so far.
    enum Outcome: Sendable {
        /// The header is not read yet, for this reason.
        case waiting(String)
        /// This host waits for a new statefile, or is no longer in the pool; the text says so.
        case stopped(String)
        /// A newer pool configuration was fetched.
        case reconfigured
        case found(HeaderFound)
    }

    /// The reason shown until the first attempt ends.
    static let notYet = "the statefile was not read yet"

    private let outcome = Mutex<Outcome>(.waiting(HeaderReading.notYet))
    private let waker: any LoopWaker

    /// A reading that wakes `waker` at each change.
    init(waker: any LoopWaker) { self.waker = waker }

    var current: Outcome { outcome.withLock { $0 } }

    /// The delay before a retry.
    static let pause = TimeSpan.seconds(1)

    /// Starts the thread; it ends once the header was read.
    func start(_ search: StatefileSearch, keys: LiveKeys) throws(SystemError) {
        _ = try PlatformThread.start(name: "hf-header") {
            var search = search
            var authenticator = HMACAuthenticator(following: keys)
            while true {
                do throws(StatefileError) {
                    switch try search.look(&authenticator) {
                    case .found(let found): return self.report(.found(found))
                    case .reconfigured: return self.report(.reconfigured)
                    case .stopped(let words):
                        self.report(.stopped(words))
                    }
                } catch {
                    self.report(.waiting(error.description))
                }
                BootClock().sleep(until: BootClock().now() + HeaderReading.pause)
            }
        }
    }

    private func report(_ news: Outcome) {
        outcome.withLock { $0 = news }
        waker.wake()
    }
}
