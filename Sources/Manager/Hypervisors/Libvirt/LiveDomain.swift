import ManagerAPI

/// What libvirt says about a running domain, in two kinds of `LibvirtConnection.TextKind`.
struct DomainTexts: Equatable, Sendable {
    var state: String
    var live: String
    /// Nil unless this host has looked at the emulator.
    var open: OpenDisks?
}

/// What libvirt stores of a domain.
struct StoredDomain: Equatable, Sendable {
    var domain: KnownDomain
    var text = ""
    var history = DomainHistory()
    var hasManagedSave = false
}

/// Works out the definition that the pool record needs of one domain.
final class LiveDomain {
    private struct Inputs: Equatable {
        var query: DefinitionQuery
        var texts: DomainTexts?
        var stored: StoredDomain?
    }

    /// The newest state in which the domain was seen running.
    private(set) var state: DomainXML?
    /// Whether `state` has `XMLTree.owedMedia`.
    private(set) var owesMedia = false
    private(set) var hasHTFlag: Bool?
    private(set) var hasVirtioDevice = false
    /// The media that the pool has left out, as of the last `definition`.
    private(set) var missingMedia: String?
    private var texts: DomainTexts?
    private var last: (inputs: Inputs, answer: LiveDefinition?)?

    /// Takes what runs now; returns whether that is a new state.
    func update(_ texts: DomainTexts?) -> Bool {
        guard texts != self.texts else { return false }
        self.texts = texts
        guard let texts else { return false }
        state = try? DomainXML(texts.state)
        owesMedia = state?.tree.owedMedia.isEmpty == false
        hasHTFlag = state?.tree.hasHTFlag
        hasVirtioDevice = state?.tree.hasVirtioDevice == true
        return true
    }

    func definition(_ query: DefinitionQuery, stored: StoredDomain?) -> LiveDefinition? {
        let inputs = Inputs(query: query, texts: texts, stored: query.isHome ? stored : nil)
        if let last, last.inputs == inputs { return last.answer }
        last = (inputs, work(out: inputs))
        return last?.answer
    }

    private func work(out inputs: Inputs) -> LiveDefinition? {
        let former = RecordedDomain(text: inputs.query.former)
        missingMedia = former.flatMap {
            MediaMonitor.names(of: state?.tree.missingMedia(recorded: $0.next) ?? [])
        }
        if texts == nil { missingMedia = nil }
        let live = texts.flatMap { try? XMLTree(parsing: $0.live) }?.withoutTransientOverlays(state: state)
        var result = former ?? live.flatMap { RecordedDomain(text: $0.document) }
        if let stored = inputs.stored {
            result = RecordedDomain(text: stored.text)
            // Restore the recorded name if the pool added the UUID only because the name was taken here.
            if stored.domain.name.hasSuffix(stored.domain.uuid), let name = former?.stored["name"]?.text {
                result?.rename(to: name)
            }
            if inputs.query.isDesiredOn, result?.stored == former?.stored {
                result = former
            }
            if inputs.query.keepsHistory, let former {
                result?.copyHistory(of: former)
            } else {
                result?.set(stored.history)
            }
        } else if texts == nil {
            return nil
        }
        var holds: [Hold] = []
        if texts != nil {
            guard let live else { return nil }
            result?.update(
                live.withMedia(of: former?.next),
                state: state,
                isStoredCurrent: inputs.stored != nil,
                former: former
            )
            for disk in state?.disks ?? [] {
                guard let mirror = disk.tree["mirror"] else { continue }
                holds.add(.blockJob(from: disk.name ?? disk.target, to: DomainDisk(mirror).name ?? "a copy"))
            }
            // Hold only for network disks; a start finds the overlays of a file or device by itself.
            for (disk, overlay) in (texts?.open?.overlays ?? [:]).sorted(by: <) where disk.contains("://") {
                holds.add(.blockJob(from: disk, to: overlay))
            }
        }
        guard let result else { return nil }
        let text = result == former ? inputs.query.former : result.text
        var definition = LiveDefinition(text: text, needs: try? DomainXML(text).needs)
        definition.holds = holds
        definition.hasUnstoredDisks = result.hasUnstoredDisks
        if texts != nil, let state {
            let listed = Set(state.disks.filter { $0.isWritable && !$0.isRemovable }.compactMap(\.name))
            definition.openDisks = listed
            definition.emulatorDisks = texts?.open?.written(listed: listed)
        }
        return definition
    }

    var migrationObstacle: MigrationObstacle? {
        state?.disks.contains { $0.tree["mirror"] != nil } == true
            ? .blockJob : texts?.open?.migrationObstacle
    }
}

extension DomainXML {
    var needs: GuestNeeds {
        var needs = GuestNeeds()
        needs.name = name
        needs.uuid = uuid
        needs.memoryMiB = memoryMiB
        needs.overheadMiB = overheadMiB
        needs.cpuModel = cpuModel
        needs.storages = storages + diskServers + volumes.compactMap(\.identity)
        needs.networks = networks
        needs.segments = segments == needs.networks ? nil : segments
        func list(_ items: [String]) -> [String]? { items.isEmpty ? nil : items }
        needs.devices = list(ties.map(\.description))
        needs.migrationBlocker =
            needs.devices?.first.map { .passedThrough(device: $0) }
            ?? unknownState.map { .unknownState(place: $0) }
        needs.counted = countedNeeds
        needs.sharedData = list(sharedData)
        needs.claims = list(claims)
        needs.notChecked = list(notChecked)
        needs.secrets = list(secrets)
        needs.macAddresses = list(macAddresses)
        needs.firmware = list(firmware)
        needs.gateBypass = gateBypass ?? ""
        needs.disks = disks.reduce(into: [:]) { uses, disk in
            for base in disk.chain.dropFirst() { uses[base] = .read }
            if let name = disk.name { uses[name] = disk.use }
        }
        // Keep the disks that the guest still has, so that no other VM may write them yet.
        needs.disks?.merge(leavingDisks.map { ($0, .read) }) { own, _ in own }
        return needs
    }
}
