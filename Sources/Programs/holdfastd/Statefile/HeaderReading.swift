import ByteFormat
import DaemonConfig
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolModel
import StatefileLayout
import StatefileMedium
import Synchronization

/// What the statefile's header gave, with what the engine is told for it.
struct HeaderFound: Sendable {
    let header: StatefileHeader
    let facts: DeviceFacts
    /// Where it was found: the pool may have moved.
    let statefile: StatefileSettings
    /// High availability was on before the pool moved, or was about to: it is to be on again.
    let switchesOn: Bool
}

/// Reads the header, again and again until it is there: a host without its statefile stays up and says so
/// ([JOIN-2]).
///
/// On a thread of its own, for the storage may hang.
final class HeaderReading: Sendable {
    /// What the reading thread found so far.
    enum Outcome: Sendable {
        /// Not yet, for this reason.
        case waiting(String)
        /// The pool moves to another statefile, and this host stands by; how far that is.
        case moving(String)
        /// The header.
        case found(HeaderFound)
    }

    /// What is said before the first try has ended.
    static let notYet = "the statefile was not read yet"

    private let outcome = Mutex<Outcome>(.waiting(HeaderReading.notYet))
    private let waker: any LoopWaker

    /// A reading that wakes `waker` at each change.
    init(waker: any LoopWaker) { self.waker = waker }

    /// What is known now.
    var current: Outcome { outcome.withLock { $0 } }

    /// How long after a failure the next try comes.
    static let pause = TimeSpan.seconds(1)
    /// How long after a look at a pool that moves the next one comes.
    static let movePause = TimeSpan.milliseconds(200)

    /// Starts the thread; it ends once the header was read.
    func start(_ search: StatefileSearch, keys: PoolKeyPair) throws(SystemError) {
        _ = try PlatformThread.start(name: "hf-header") {
            var search = search
            var authenticator = HMACAuthenticator(current: keys.current, previous: keys.previous)
            while true {
                var pause = HeaderReading.pause
                do throws(StatefileError) {
                    switch try search.look(&authenticator) {
                    case .found(let found): return self.tell(.found(found))
                    case .followed: continue
                    case .stopped(let words):
                        pause = HeaderReading.movePause
                        self.tell(.moving(words))
                    }
                } catch {
                    self.tell(.waiting(error.description))
                }
                BootClock().sleep(until: BootClock().now() + pause)
            }
        }
    }

    private func tell(_ news: Outcome) {
        outcome.withLock { $0 = news }
        waker.wake()
    }
}

/// The pool's keys as the authenticator takes them.
struct PoolKeyPair: Sendable {
    let current: PoolKey
    let previous: PoolKey?

    /// The pair of a key file; nil when a key has not 32 bytes, which the file's reader has checked.
    init?(_ keys: PoolKeys) {
        guard let current = PoolKey(keys.current) else { return nil }
        self.current = current
        previous = keys.previous.flatMap { PoolKey($0) }
    }
}
