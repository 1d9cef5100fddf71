import ManagerAPI
import Synchronization

/// The results of asynchronous libvirt calls, which the manager's loop collects.
final class Answers: Sendable {
    enum Answer: Sendable {
        /// The result of creating a domain.
        case made(Result<LibvirtDomain, HypervisorError>)
        /// The result of resuming the domain; nil on success.
        case released(LibvirtError?)
        /// The result of migrating the domain; nil on success.
        case migratedOut(LibvirtError?)
        case unpaused
        /// Whether the guest agent has answered.
        case guestAgent(Bool)
    }
    struct Letter: Sendable {
        let uuid: String
        let orderID: String
        let answer: Answer
    }
    private let letters = Mutex<[Letter]>([])

    func put(_ letter: Letter) { letters.withLock { $0.append(letter) } }

    func takeAll() -> [Letter] {
        letters.withLock { letters in
            defer { letters = [] }
            return letters
        }
    }
}
