import ManagerAPI
import Synchronization

/// The results of asynchronous libvirt calls, which the manager's loop collects.
final class Answers: Sendable {
    enum Answer: Sendable {
        /// The result of creating a domain; after a broken connection, a failure is not certain.
        case made(Result<LibvirtDomain, HypervisorError>, isCertain: Bool)
        /// The result of resuming the domain; nil on success.
        case released(LibvirtError?)
        /// The result of migrating the domain; nil on success.
        case migratedOut(LibvirtError?)
        case unpaused
        case guestAgent(GuestAgentAnswer)
    }
    struct Letter: Sendable {
        let uuid: String
        let orderID: String
        let answer: Answer
    }
    private let letters = Mutex<[Letter]>([])

    func put(_ letter: Letter) { letters.withLock { $0.append(letter) } }

    func consumeAll() -> [Letter] {
        letters.withLock { letters in
            defer { letters = [] }
            return letters
        }
    }
}
