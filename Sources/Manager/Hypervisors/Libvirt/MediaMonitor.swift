import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Finds the media that this host cannot read, and puts back those that a start or a migration has left out.
final class MediaMonitor: Sendable {
    private enum Subject: Hashable {
        /// Reads the definitions, which takes too long for the manager's loop.
        case definitions
        case medium(identity: String)
        case refill(uuid: String)
    }

    private struct SharedState {
        var vms: [String: TrackedVM] = [:]
        /// By UUID: the optional media of the VMs that have any.
        var media: [String: [DomainDisk]] = [:]
        /// By UUID: the definition that `media` was read from.
        var read: [String: String] = [:]
        /// The guests that have `XMLTree.owedMedia`.
        var owed: Set<String> = []
        /// The media that are being read; one that hangs gets no second thread.
        var reading: Set<String> = []
    }

    private let shared = Mutex(SharedState())
    /// A finding means that the medium is unreadable.
    private let prober = Prober<Subject, Bool>(name: "hf-media")
    private let monitor: LibvirtMonitor
    private let needs: NeedMonitor

    private static let readTimeout = TimeSpan.seconds(3)

    init(monitor: LibvirtMonitor, needs: NeedMonitor) {
        self.monitor = monitor
        self.needs = needs
        trackSubjects()
        prober.start { [self] subjects, report in
            guard let connection = monitor.connection else { return }
            for subject in subjects {
                switch subject {
                case .definitions:
                    readDefinitions()
                    report(subject, nil, nil)
                case .refill(let uuid):
                    refill(uuid, connection)
                    report(subject, nil, .seconds(5))
                case .medium(let identity):
                    let medium = shared.withLock { $0.media }.values.joined().first {
                        $0.identity == identity
                    }
                    let fails = medium.map { !isReadable($0, connection) } == true
                    report(subject, fails ? true : nil, .seconds(fails ? 30 : 300))
                }
            }
        }
    }

    /// By UUID: the media without which this host would start a VM.
    var unreadable: [String: String]? {
        let findings = prober.poll().findings
        guard !findings.isEmpty else { return nil }
        return shared.withLock { $0.media }.compactMapValues { media in
            MediaMonitor.names(of: media.filter { findings[.medium(identity: $0.identity ?? "")] != nil })
        }
    }

    func track(_ vms: [String: TrackedVM]) {
        shared.withLock { $0.vms = vms }
        prober.hurry([.definitions])
    }

    func track(owed: Set<String>) {
        if shared.withLock({ exchange(&$0.owed, with: owed) }) != owed { trackSubjects() }
    }

    /// What a restart of the VM would boot.
    func recorded(_ uuid: String) -> XMLTree? {
        shared.withLock { $0.vms[uuid]?.definition }.flatMap { try? DomainXML($0).tree }
    }

    func close() { prober.close() }

    private func readDefinitions() {
        var (vms, media, read) = shared.withLock { ($0.vms, $0.media, $0.read) }
        media = media.filter { vms[$0.key] != nil }
        for vm in vms.values where read[vm.uuid] != vm.definition {
            let found = (try? DomainXML(vm.definition))?.tree.optionalMedia.filter(\.isOptional) ?? []
            media[vm.uuid] = found.isEmpty ? nil : found
        }
        shared.withLock { [media, vms] in
            $0.media = media
            $0.read = vms.mapValues(\.definition)
        }
        trackSubjects()
    }

    /// Tracks all subjects in one lane, which is enough because each read has its own time limit.
    private func trackSubjects() {
        shared.withLock { shared in
            let media = shared.media.values.joined().compactMap(\.identity).map {
                Subject.medium(identity: $0)
            }
            let subjects = media + shared.owed.map { .refill(uuid: $0) } + [.definitions]
            prober.track(Dictionary(subjects.map { ($0, "") }) { $1 })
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
        // Drop the refilled drives from the note; if one is empty later, a person has emptied it.
        let owed = live.owedMedia.filter { missing.map(\.target).contains($0.key) }
        if owed != live.owedMedia, (try? connection.setOwedMedia(owed, of: uuid)) != nil { monitor.refresh() }
    }

    /// Whether the medium in a drive can be read soon.
    func isReadable(_ medium: DomainDisk, _ connection: LibvirtConnection) -> Bool {
        guard let identity = medium.identity else { return true }
        let (clock, tree, probe) = (BootClock(), medium.tree, needs.probe(connection))
        let deadline = clock.now() + MediaMonitor.readTimeout
        // Wait for another read of this medium; many VMs may start with it at once.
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
        if let servers = medium.servers { return DiskPlace(servers)?.probe() == nil }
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
            // Count a denial as readable: root may be denied what the emulator's user can open.
            return error.name == "EACCES" || error.name == "EPERM"
        }
    }
}
