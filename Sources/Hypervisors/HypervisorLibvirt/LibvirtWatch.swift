import HypervisorAPI
import LibvirtClient
import LinuxPlatform
import PoolModel
import Synchronization

/// Everything that libvirt had running at one moment.
struct Sight: Sendable {
    /// When it was asked for: what was begun later may be missing.
    let begun: MonotonicInstant
    let domains: [LibvirtDomain]

    func domain(_ uuid: String) -> LibvirtDomain? { domains.first { $0.uuid == uuid } }
}

/// Keeps the connection to libvirt and a list of what runs, on a thread of its own.
///
/// The list is made again for each event that libvirt sends, and every ten seconds in case one was lost.
final class LibvirtWatch: Sendable {
    private struct SharedState {
        var connection: LibvirtConnection?
        var sight: Sight?
        var endings: [String: DomainEnding.How] = [:]
        var trouble: String? = "it was not reached yet"
        var troubleSince: MonotonicInstant
        /// When a call was begun that has not ended; nil between calls.
        var askedAt: MonotonicInstant?
        var guarded: Set<String> = []
        var sentences: [String] = []
        var capabilities = HostCapabilities()
        var isClosed = false
    }
    private let uri: String
    private let shared: Mutex<SharedState>
    private let waker: Waker
    private let clock = BootClock()

    private static let resyncInterval = TimeSpan.seconds(10)
    private static let retryInterval = TimeSpan.seconds(1)
    /// A libvirtd that takes longer for an answer counts as one that does not answer.
    private static let silenceLimit = TimeSpan.seconds(10)
    private static let endingLimit = 1000

    init(uri: String) throws(SystemError) {
        self.uri = uri
        shared = Mutex(SharedState(troubleSince: BootClock().now()))
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-virt-watch") { [self] in run() }
    }

    /// Refreshes the list at once.
    func look() { waker.wake() }

    func close() {
        shared.withLock { $0.isClosed = true }
        waker.wake()
    }

    /// The connection, while there is one.
    var connection: LibvirtConnection? { shared.withLock { $0.connection } }
    /// The newest list; it stays when the connection is lost.
    var sight: Sight? { shared.withLock { $0.sight } }

    /// What the host had for domains when it was last asked.
    var capabilities: HostCapabilities { shared.withLock { $0.capabilities } }

    /// What is wrong with libvirt, and for how long; nil when it answers.
    func trouble(now: MonotonicInstant) -> (text: String, span: TimeSpan)? {
        shared.withLock { shared in
            if let text = shared.trouble { return (text, now - shared.troubleSince) }
            guard let asked = shared.askedAt, now - asked > LibvirtWatch.silenceLimit else { return nil }
            return ("it does not answer", now - asked)
        }
    }

    /// Whether libvirt has said how a domain ended.
    func knowsEnding(_ uuid: String) -> Bool { shared.withLock { $0.endings[uuid] != nil } }

    /// Removes and returns how a domain ended, if libvirt reported it.
    func takeEnding(_ uuid: String) -> DomainEnding.How? {
        shared.withLock { $0.endings.removeValue(forKey: uuid) }
    }

    /// Sentences for the log since the last call.
    func takeSentences() -> [String] {
        shared.withLock { shared in
            defer { shared.sentences = [] }
            return shared.sentences
        }
    }

    /// The VMs that libvirt must never start by itself.
    func guardNames(_ names: Set<String>) {
        let isNew = shared.withLock { shared in
            defer { shared.guarded = names }
            return shared.guarded != names
        }
        if isNew { look() }
    }

    // MARK: The thread

    private func run() {
        while !shared.withLock({ $0.isClosed }) {
            do throws(LibvirtError) {
                let connection = try connect()
                var surroundings = LibvirtSurroundings()
                while connection.isAlive, !shared.withLock({ $0.isClosed }) {
                    try list(connection)
                    let capabilities = surroundings.capabilities(connection)
                    shared.withLock { $0.capabilities = capabilities }
                    _ = waker.wait(until: clock.now() + LibvirtWatch.resyncInterval)
                }
                lose("the connection to \(uri) was closed")
            } catch {
                lose(error.description)
            }
            _ = waker.wait(until: clock.now() + LibvirtWatch.retryInterval)
        }
        shared.withLock { $0.connection = nil }
    }

    private func connect() throws(LibvirtError) -> LibvirtConnection {
        ask()
        return try LibvirtConnection(uri: uri) { [weak self] ending in self?.heard(ending) }
    }

    private func ask() {
        let now = clock.now()
        shared.withLock { $0.askedAt = now }
    }

    private func heard(_ ending: DomainEnding?) {
        if let ending {
            shared.withLock { shared in
                if shared.endings.count >= LibvirtWatch.endingLimit { shared.endings = [:] }
                shared.endings[ending.uuid] = ending.how
            }
        }
        waker.wake()
    }

    private func list(_ connection: LibvirtConnection) throws(LibvirtError) {
        ask()
        let begun = clock.now()
        let sight = Sight(begun: begun, domains: try connection.domains())
        shared.withLock { shared in
            (shared.connection, shared.sight, shared.trouble, shared.askedAt) = (connection, sight, nil, nil)
        }
        try forbidAutostart(connection)
    }

    /// A host that comes back after its VMs were started elsewhere must not start them by itself.
    private func forbidAutostart(_ connection: LibvirtConnection) throws(LibvirtError) {
        let guarded = shared.withLock { $0.guarded }
        guard !guarded.isEmpty else { return }
        for domain in try connection.autostarted() where guarded.contains(domain.name) {
            try connection.forbidAutostart(domain.uuid)
            shared.withLock {
                $0.sentences.append(
                    "libvirt would have started '\(domain.name)' by itself when this host boots, perhaps as a second "
                        + "one: its autostart is switched off; only the pool starts it now"
                )
            }
        }
    }

    private func lose(_ text: String) {
        let now = clock.now()
        shared.withLock { shared in
            if shared.trouble == nil { shared.troubleSince = now }
            (shared.connection, shared.trouble, shared.askedAt) = (nil, text, nil)
        }
    }
}
