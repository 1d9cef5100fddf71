import LibvirtClient
import Synchronization

/// What libvirt answered to orders that nobody waited for; taken by the manager's loop.
final class Answers: Sendable {
    enum Answer: Sendable {
        /// To the making of a domain.
        case made(Result<LibvirtDomain, LibvirtError>)
        /// To letting it go; nil when it did.
        case released(LibvirtError?)
        /// To handing it over; nil when it is gone.
        case migratedOut(LibvirtError?)
    }
    struct Letter: Sendable {
        let name: String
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
