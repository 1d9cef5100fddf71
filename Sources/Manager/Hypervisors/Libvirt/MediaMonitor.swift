import LinuxPlatform
import ManagerAPI
import PoolModel
import Synchronization

/// Finds the media that this host cannot read, and puts back those that a start or a migration has left out.
final class MediaMonitor: Sendable {
    private struct SharedState {
        var vms: [String: TrackedVM] = [:]
        var hasChanged = false
        /// The guests that have `XMLTree.owedMedia`.
        var owed: Set<String> = []
        /// By UUID.
        var unreadable: [String: String] = [:]
        /// The media that are being read; one that hangs gets no second thread.
        var reading: Set<String> = []
        var isClosed = false
    }

    private let shared = Mutex(SharedState())
    private let waker: Waker
    private let watch: LibvirtMonitor
    private let needs: NeedMonitor

    private static let readTimeout = TimeSpan.seconds(3)
    private static let interval = TimeSpan.seconds(300)
    private static let retryInterval = TimeSpan.seconds(5)

    init(watch: LibvirtMonitor, needs: NeedMonitor) throws(SystemError) {
        self.watch = watch
        self.needs = needs
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-media") { [self] in run() }
    }

    var unreadable: [String: String]? { shared.withLock { $0.unreadable.isEmpty ? nil : $0.unreadable } }

    func track(_ vms: [String: TrackedVM]) {
        shared.withLock {
            $0.vms = vms
            $0.hasChanged = true
        }
        waker.wake()
    }

    func follow(owed: Set<String>) {
        if shared.withLock({ exchange(&$0.owed, with: owed) }) != owed { waker.wake() }
    }

    /// What a restart of the VM would boot.
    func recorded(_ uuid: String) -> XMLTree? {
        shared.withLock { $0.vms[uuid]?.definition }.flatMap { try? DomainXML($0).tree }
    }

    func close() { shared.withLock { $0.isClosed = true } }

    private func run() {
        var known: [String: (definition: String, media: [DomainDisk])] = [:]
        var answers: [String: (isReadable: Bool, until: MonotonicInstant)] = [:]
        let clock = BootClock()
        while !shared.withLock({ $0.isClosed }) {
            if let connection = watch.connection {
                let (vms, owed, hasChanged) = shared.withLock {
                    ($0.vms, $0.owed, exchange(&$0.hasChanged, with: false))
                }
                for uuid in owed { refill(uuid, connection) }
                if hasChanged {
                    known = vms.mapValues { [known] vm in
                        if let former = known[vm.uuid], former.definition == vm.definition { return former }
                        let media = (try? DomainXML(vm.definition))?.tree.optionalMedia ?? []
                        return (vm.definition, media.filter(\.isOptional))
                    }
                }
                answers = answers.filter { $0.value.until > clock.now() }
                let unreadable = known.compactMapValues { vm in
                    MediaMonitor.names(
                        of: vm.media.filter { medium in
                            if let answer = answers[medium.identity ?? ""] { return !answer.isReadable }
                            let isReadable = isReadable(medium, connection)
                            let wait = isReadable ? MediaMonitor.interval : MediaMonitor.retryInterval * 6
                            answers[medium.identity ?? ""] = (isReadable, clock.now() + wait)
                            return !isReadable
                        }
                    )
                }
                shared.withLock { $0.unreadable = unreadable }
            }
            _ = waker.wait(until: clock.now() + MediaMonitor.retryInterval)
        }
    }

    static func names(of media: [DomainDisk]) -> String? {
        media.isEmpty ? nil : String(media.compactMap(\.identity).joined(separator: ", ").prefix(300))
    }

    private func refill(_ uuid: String, _ connection: LibvirtConnection) {
        guard let recorded = recorded(uuid),
            let live = try? XMLTree(parsing: connection.text(of: uuid, .state))
        else { return }
        let missing = live.missingMedia(recorded: recorded).filter { medium in
            !isReadable(medium, connection)
                || (try? connection.updateDevice(medium.tree.document, of: uuid)) == nil
        }
        // From now on, only a person empties the other drives.
        let owed = live.owedMedia.filter { missing.map(\.target).contains($0.key) }
        if owed != live.owedMedia, (try? connection.setOwedMedia(owed, of: uuid)) != nil { watch.look() }
    }

    /// Whether the medium in a drive can be read soon.
    func isReadable(_ medium: DomainDisk, _ connection: LibvirtConnection) -> Bool {
        guard let identity = medium.identity else { return true }
        let (clock, tree, probe) = (BootClock(), medium.tree, needs.probe(connection))
        let deadline = clock.now() + MediaMonitor.readTimeout
        // Many VMs may start with one medium at once.
        while !shared.withLock({ $0.reading.insert(identity).inserted }) {
            guard clock.now() < deadline else { return false }
            clock.sleep(until: clock.now() + .milliseconds(20))
        }
        let answer = BoundedCall.within(MediaMonitor.readTimeout) { [self] in
            defer { shared.withLock { _ = $0.reading.remove(identity) } }
            return MediaMonitor.reads(DomainDisk(tree), probe)
        }
        return answer == true
    }

    private static func reads(_ medium: DomainDisk, _ probe: HostProbe) -> Bool {
        if let servers = medium.servers {
            return servers.split(separator: " or ").contains { server in
                guard let colon = server.lastIndex(of: ":"), let port = UInt16(server[colon...].dropFirst())
                else { return true }
                return TCPPort.accepts(String(server[..<colon].dropFirst("tcp:".count)), port)
            }
        }
        var path = medium.path
        if let volume = medium.volume {
            path = try? probe.connection.path(ofVolume: volume.name, in: volume.pool)
            guard path != nil else { return false }
        }
        guard let path, path.hasPrefix("/"), medium.tree.attributes["type"] != "dir" else { return true }
        let isRelabeled = medium.tree["source"]?.forbidsRelabeling != true
        guard probe.refusal(of: path, isWritten: medium.isWritable, isRelabeled: isRelabeled) == nil else {
            return false
        }
        do throws(SystemError) {
            _ = try Descriptor.open(path, .read).read(512, at: 0, path: path)
            return true
        } catch {
            // Root may be denied what the emulator's user can open.
            return error.name == "EACCES" || error.name == "EPERM"
        }
    }
}
