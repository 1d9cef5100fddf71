import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel
import Synchronization

/// Everything that libvirt had running at one moment.
struct LibvirtSnapshot: Sendable {
    /// When the snapshot was requested; anything begun later may be missing.
    let begun: MonotonicInstant
    /// Until when no domain is known to have changed.
    var confirmed: MonotonicInstant
    let domains: [LibvirtDomain]
    /// By UUID.
    let texts: [String: DomainTexts]
    let stored: [String: StoredDomain]
    private let places: [String: Int]

    init(
        begun: MonotonicInstant,
        domains: [LibvirtDomain],
        texts: [String: DomainTexts],
        stored: [String: StoredDomain]
    ) {
        (self.begun, confirmed, self.domains, self.texts, self.stored) = (
            begun, begun, domains, texts, stored
        )
        places = Dictionary(zip(domains.map(\.uuid), 0...)) { first, _ in first }
    }

    /// The running and the defined domains together, by UUID.
    var known: [String: KnownDomain] {
        var known = stored.mapValues(\.domain)
        for domain in domains {
            var entry = KnownDomain(name: domain.name, uuid: domain.uuid, memoryMiB: domain.memoryMiB)
            entry.isRunning = true
            entry.isDefined = known[domain.uuid] != nil
            entry.autostarts = known[domain.uuid]?.autostarts == true
            entry.digest = known[domain.uuid]?.digest
            known[domain.uuid] = entry
        }
        return known
    }

    /// By UUID: the XML of each domain, as it runs and as it is stored.
    var descriptions: [String: [String]] {
        stored.mapValues { [$0.text] }.merging(texts.mapValues { [$0.state] }) { $0 + $1 }
    }

    func domain(_ uuid: String) -> LibvirtDomain? { places[uuid].map { domains[$0] } }
}

/// Keeps the connection to libvirt and a list of what runs, on a thread of its own.
///
/// The list is made again for each event that libvirt sends, and every ten seconds in case one was lost.
/// Snapshots, checkpoints and many edits send no event. But libvirt then replaces a file, so the times of its
/// directories are checked twice a second. `DomainCache` reads only what has changed.
final class LibvirtMonitor: Sendable {
    private struct SharedState {
        var connection: LibvirtConnection?
        var snapshot: LibvirtSnapshot?
        var endings: [String: DomainEnding.How] = [:]
        var error: String? = "it was not reached yet"
        var errorSince: MonotonicInstant
        var isTooOld = false
        /// When libvirt last answered during a list; nil between lists.
        var askedAt: MonotonicInstant?
        var hints: [String: (how: DomainEnding.How, at: MonotonicInstant)] = [:]
        var lastEndings: [String: (how: DomainEnding.How, at: Date)] = [:]
        var capabilities = HostCapabilities()
        var isClosed = false
        var diskErrors: Set<String> = []
        /// The domains whose last pause for a disk error was not for lack of space.
        var failedIO: Set<String> = []
        var definitionChanges: [String: Bool] = [:]
        var isListWanted = false
        /// The domains of the events since the last list.
        var named: Set<String> = []
    }
    private let address: LibvirtAddress
    private let changed: @Sendable () -> Void
    private let shared: Mutex<SharedState>
    private let waker: Waker
    private let clock = BootClock()

    private static let resyncInterval = TimeSpan.seconds(10)
    private static let retryInterval = TimeSpan.seconds(1)
    /// libvirtd counts as not answering if an answer takes longer than this.
    private static let silenceLimit = TimeSpan.seconds(10)
    private static let endingLimit = 1000
    /// How long after the power button a guest's shutdown counts as caused by it.
    private static let buttonLimit = TimeSpan.seconds(900)

    init(_ address: LibvirtAddress, changed: @escaping @Sendable () -> Void) throws(SystemError) {
        self.address = address
        self.changed = changed
        shared = Mutex(SharedState(errorSince: BootClock().now()))
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-virt-watch") { [self] in run() }
    }

    /// Refreshes the list at once.
    func refresh() {
        shared.withLock { $0.isListWanted = true }
        waker.wake()
    }

    func close() {
        shared.withLock { $0.isClosed = true }
        waker.wake()
    }

    /// The connection, while there is one.
    var connection: LibvirtConnection? { shared.withLock { $0.connection } }
    /// The newest list; it stays when the connection is lost.
    var snapshot: LibvirtSnapshot? { shared.withLock { $0.snapshot } }

    /// What the host had for domains when it was last asked.
    var capabilities: HostCapabilities { shared.withLock { $0.capabilities } }

    /// What is wrong with libvirt, and for how long; nil when it answers.
    func error(now: MonotonicInstant) -> (text: String, span: TimeSpan)? {
        shared.withLock { shared in
            if let text = shared.error { return (text, now - shared.errorSince) }
            guard let asked = shared.askedAt, now - asked > LibvirtMonitor.silenceLimit else { return nil }
            return ("it does not answer", now - asked)
        }
    }

    /// Whether libvirt answers, and the error is that its version is refused.
    var isTooOld: Bool { shared.withLock { $0.isTooOld } }

    /// How a domain ended, if libvirt has said so.
    func ending(of uuid: String) -> DomainEnding.How? { shared.withLock { $0.endings[uuid] } }

    /// By UUID: whether the last change since the last call has defined the domain, or undefined it.
    func consumeDefinitionChanges() -> [String: Bool] {
        shared.withLock { exchange(&$0.definitionChanges, with: [:]) }
    }

    func hadDiskErrors(_ uuid: String) -> Bool { shared.withLock { $0.diskErrors.contains(uuid) } }
    func hasFailedIO(_ uuid: String) -> Bool { shared.withLock { $0.failedIO.contains(uuid) } }

    /// Removes and returns how a domain ended, if libvirt reported it.
    func consumeEnding(_ uuid: String) -> DomainEnding.How? {
        shared.withLock { $0.endings.removeValue(forKey: uuid) }
    }

    /// How a domain last ended, if that was at or after `since`, in seconds since 1970.
    func lastEnding(of uuid: String, since: Int64) -> DomainEnding.How? {
        shared.withLock { $0.lastEndings[uuid] }.flatMap {
            $0.at.timeIntervalSince1970 >= Double(since) ? $0.how : nil
        }
    }

    // MARK: The thread

    private func run() {
        while !shared.withLock({ $0.isClosed }) {
            do throws(LibvirtError) {
                let connection = try connect()
                var surroundings = LibvirtSurroundings()
                var cache = DomainCache(connection, address) { [weak self] in self?.refresh() }
                while connection.isAlive, !shared.withLock({ $0.isClosed }) {
                    let modified = directoryTimes
                    try list(connection, &cache)
                    let capabilities = surroundings.capabilities(connection)
                    shared.withLock { $0.capabilities = capabilities }
                    var lookedAt = clock.now()
                    let due = lookedAt + LibvirtMonitor.resyncInterval
                    while clock.now() < due, connection.isAlive, directoryTimes == modified,
                        !shared.withLock({ exchange(&$0.isListWanted, with: false) })
                    {
                        shared.withLock { $0.snapshot?.confirmed = lookedAt }
                        _ = waker.wait(until: clock.now() + .milliseconds(500))
                        lookedAt = clock.now()
                    }
                }
                lose("the connection to \(address.uri) was closed")
            } catch {
                lose(error.description, isTooOld: error.kind == .tooOld)
            }
            _ = waker.wait(until: clock.now() + LibvirtMonitor.retryInterval)
        }
        shared.withLock { $0.connection = nil }
    }

    private func connect() throws(LibvirtError) -> LibvirtConnection {
        ask()
        let connection = try LibvirtConnection(uri: address.uri) { [weak self] event in self?.heard(event) }
        if let refusal = connection.libvirtVersion().flatMap(LibvirtDaemon.refusal) {
            throw LibvirtError(.tooOld, refusal)
        }
        return connection
    }

    private func ask() {
        let now = clock.now()
        shared.withLock { $0.askedAt = now }
    }

    private var directoryTimes: [Int64?] {
        [address.runDirectory.flatMap(LibvirtDirectories.time)]
            + (address.directories.map { $0.definitionTimes + $0.historyTimes } ?? [])
    }

    private func heard(_ event: DomainEvent) {
        switch event {
        case .ended(let ending):
            shared.withLock { shared in
                if shared.endings.count >= LibvirtMonitor.endingLimit { shared.endings = [:] }
                let hint = shared.hints.removeValue(forKey: ending.uuid).flatMap {
                    ending.how == .shutDown && clock.now() - $0.at < LibvirtMonitor.buttonLimit ? $0.how : nil
                }
                shared.endings[ending.uuid] = hint ?? ending.how
                if shared.lastEndings.count >= LibvirtMonitor.endingLimit { shared.lastEndings = [:] }
                shared.lastEndings[ending.uuid] = (ending.how, Date())
                shared.diskErrors.remove(ending.uuid)
                shared.failedIO.remove(ending.uuid)
            }
        case .diskError(let uuid):
            guard shared.withLock({ $0.diskErrors.insert(uuid).inserted }) else { return }
        case .diskPause(let uuid, let isFull):
            return shared.withLock {
                $0.named.insert(uuid)
                if isFull { $0.failedIO.remove(uuid) } else { $0.failedIO.insert(uuid) }
            }
        case .hint(let uuid, let how):
            return shared.withLock { shared in
                // A watchdog with the action `shutdown` presses the power button itself.
                if how == .switchedOff, let former = shared.hints[uuid], former.how == .watchdog,
                    clock.now() - former.at < .seconds(2)
                {
                    return
                }
                shared.hints[uuid] = how.map { ($0, clock.now()) }
            }
        case .undefined(let uuid): shared.withLock { $0.definitionChanges[uuid] = false }
        case .changed(let uuid): shared.withLock { _ = $0.named.insert(uuid) }
        case .defined(let uuid):
            shared.withLock {
                $0.definitionChanges[uuid] = true
                $0.named.insert(uuid)
            }
            changed()
        }
        refresh()
    }

    private func list(_ connection: LibvirtConnection, _ cache: inout DomainCache) throws(LibvirtError) {
        ask()
        let begun = clock.now()
        let (former, named) = shared.withLock { ($0.snapshot, exchange(&$0.named, with: [])) }
        let snapshot = try cache.list(named: named, begun: begun, answered: ask)
        shared.withLock { shared in
            shared.connection = connection
            shared.snapshot = snapshot
            (shared.error, shared.isTooOld) = (nil, false)
            shared.askedAt = nil
        }
        guard let former else { return changed() }
        if (snapshot.domains, snapshot.texts, snapshot.stored) != (
            former.domains, former.texts, former.stored
        ) {
            changed()
        }
    }

    private func lose(_ text: String, isTooOld: Bool = false) {
        let now = clock.now()
        shared.withLock { shared in
            if shared.error == nil { shared.errorSince = now }
            shared.connection = nil
            (shared.error, shared.isTooOld) = (text, isTooOld)
            shared.askedAt = nil
        }
    }
}
