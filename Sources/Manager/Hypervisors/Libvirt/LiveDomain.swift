import LinuxPlatform
import ManagerAPI
import PoolModel

/// What libvirt says about a running domain, in the three kinds of `LibvirtConnection.TextKind`.
struct DomainTexts: Equatable, Sendable {
    var state: String
    var live: String
    /// Nil for a transient domain.
    var stored: String?
    var snapshotCount = 0
}

/// Works out the definition that one run of a domain needs next time.
final class LiveDomain {
    var askedAt: MonotonicInstant
    private(set) var state: DomainXML?
    private var texts: DomainTexts?
    /// `texts` are from an early start, whose links are no part of the definition.
    private var hasLinksDown = false
    /// libvirt's stored definition when the record last agreed; a difference from it is a `virsh edit`.
    private(set) var baseline: String?
    private var answer: (recorded: String, definition: LiveDefinition)?
    /// When libvirt was last known to show the domain as `texts` do.
    private var seenAt = MonotonicInstant.distantPast
    /// Whether it was watched until its end; nil while it runs.
    private var isFinal: Bool?
    private let directory: String?
    private let fileName: String

    /// The baseline is also kept in a file, so that an edit during a restart of the manager is not missed.
    ///
    /// A domain of another host has no `directory`.
    init(uuid: String, directory: String?, now: MonotonicInstant) {
        (askedAt, self.directory, fileName) = (now, directory, uuid + ".baseline")
        baseline = directory.flatMap { try? SmallFile.read($0 + "/" + fileName) }.map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// Returns whether anything has changed.
    func take(_ texts: DomainTexts, hasLinksDown: Bool) -> Bool {
        guard texts != self.texts else { return false }
        self.hasLinksDown = hasLinksDown
        (self.texts, state, answer) = (texts, try? DomainXML(texts.state), nil)
        if baseline == nil || texts.stored == nil { keep(texts.stored ?? texts.live) }
        return true
    }

    /// A manager that has not seen the domain for longer may have missed a change.
    private static let gap = TimeSpan.seconds(4)

    /// Notes until when libvirt is known to have shown the domain; nil if it no longer does.
    func note(seenAt instant: MonotonicInstant?, now: MonotonicInstant) {
        if let instant { return (seenAt, isFinal) = (instant, nil) }
        isFinal = isFinal ?? (now - seenAt < LiveDomain.gap)
    }

    /// The definition, unless the record may be newer than what this manager has seen.
    ///
    /// Manager A hangs, a disk moves, and host B records that. The guest ends. When A goes on, it must not
    /// report the old disk as a change.
    func currentDefinition(recorded: String, now: MonotonicInstant) -> LiveDefinition? {
        if isFinal ?? (now - seenAt < LiveDomain.gap) { return definition(recorded: recorded) }
        guard let answer, answer.recorded == recorded, answer.definition != LiveDefinition() else {
            return nil
        }
        return answer.definition
    }

    func definition(recorded: String) -> LiveDefinition? {
        if let answer, answer.recorded == recorded { return answer.definition }
        guard let texts, let wanted = try? XMLTree(parsing: recorded),
            let running = try? XMLTree(parsing: texts.live)
        else { return nil }
        let former = RecordedDomain(wanted)
        var live = RecordedDomain(hasLinksDown ? running.withLinks(of: wanted) : running)
        if let state { live.addBackingImages(from: state) }
        let edit = RecordedDomain(text: texts.stored).flatMap { stored in
            RecordedDomain(text: baseline).map { (from: $0, to: stored) }
        }
        let text = former.following(live, edit: edit).text
        var definition = LiveDefinition()
        if text == recorded {
            keep(texts.stored ?? texts.live)
        } else {
            definition = LiveDefinition(text)
        }
        for disk in state?.disks ?? [] {
            guard let mirror = disk.tree["mirror"] else { continue }
            definition.doubt =
                "a block job can switch its disk from \(disk.identity ?? disk.target) to"
                + " \(DomainDisk(mirror).identity ?? "a copy") at any moment"
        }
        answer = (recorded, definition)
        return definition
    }

    var hindrance: String? {
        if state?.disks.contains(where: { $0.tree["mirror"] != nil }) == true {
            return "it has a block job; see 'virsh blockjob'"
        }
        guard let count = texts?.snapshotCount, count > 0 else { return nil }
        return "libvirt does not migrate a domain with snapshots, and it has \(count); 'virsh snapshot-delete"
            + " --metadata' forgets one and keeps its data"
    }

    private func keep(_ text: String) {
        guard text != baseline, let directory else { return }
        baseline = text
        try? WholeFile.write([Array(text.utf8)], as: fileName, in: directory)
    }
}

extension DomainXML {
    var needs: GuestNeeds {
        var needs = GuestNeeds()
        (needs.uuid, needs.memoryMiB, needs.overheadMiB) = (uuid, memoryMiB, overheadMiB)
        (needs.cpuCount, needs.cpuModel, needs.storages, needs.networks) = (
            cpuCount, cpuModel, storages + diskServers + volumes.compactMap(\.identity), networks
        )
        needs.migrationBlocker = ties.first.map { "it has a \($0)" }
        needs.firmware = firmware.isEmpty ? nil : firmware
        needs.disks = disks.reduce(into: [:]) { uses, disk in
            for base in disk.chain.dropFirst() { uses[base] = .read }
            if let identity = disk.identity {
                uses[identity] = disk.use
            }
        }
        return needs
    }
}

extension LiveDefinition {
    init(_ text: String) {
        self.init()
        (self.text, needs) = (text, try? DomainXML(text).needs)
    }
}

extension RecordedDomain {
    init?(text: String?) {
        guard let tree = text.flatMap({ try? XMLTree(parsing: $0) }) else { return nil }
        self.init(tree)
    }
}
